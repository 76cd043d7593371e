/** The invariants that only the scenario `everything` checks, since they need its commit log. docs/reference/invariants.md lists them. */

const concepts = 'Kubernetes API concepts, resource versions'

export const commitLogInvariants = [
  {
    name: 'ListMatchesStore',
    description: "A list, over all its pages, is the store's state at its resourceVersion, and is as recent as its request demands.",
    source: concepts,
  },
  {
    name: 'WatchMatchesStore',
    description:
      "Each event of a watch is the store's next change that its selectors match. A bookmark skips no such change, and is not older than the watch.",
    source: concepts,
  },
  {
    name: 'InformerMatchesStore',
    description: "An informer's cache, its indexes and the calls of its handlers agree with the store at the informer's resourceVersion.",
    source: 'client-go, tools/cache/shared_informer.go',
  },
  {
    name: 'AllocationsMatchServices',
    description: 'A cluster address or a node port is reserved for a Service if and only if that Service alone uses it.',
    source: 'Kubernetes docs, "Service ClusterIP allocation"',
  },
  {
    name: 'ResponseIsJustified',
    description:
      'A refusal has a reason in the stored objects and changes nothing. A success has no such reason, and has the requested effect.',
    source: 'Kubernetes API conventions, "HTTP Status codes"',
  },
  {
    name: 'DesiredStateReached',
    description:
      'Unless something may block it, each generated object reaches the state that its spec and the objects around it ask for, within the time limit.',
    source: 'Kubernetes docs, "Controllers", and the pages of each kind',
  },
  {
    name: 'NoStrayValues',
    description: 'No stored object, Event or response has the text of a missing value, such as "undefined" or "NaN".',
    source: 'Kubernetes API conventions, on human-readable messages',
  },
  {
    name: 'LeaseLastsItsTtl',
    description: "A key with one of the store's leases is not deleted before the TTL has passed since the last renewal.",
    source: 'etcd API guarantees, lease APIs',
  },
  {
    name: 'RaftFollowsItsRules',
    description:
      'Each step of a bare Raft node is safe, and has the effects that the protocol requires. After the faults, a majority elects a leader, which then serves without any timeout.',
    source: 'Ongaro, "Consensus: Bridging Theory and Practice"',
  },
  {
    name: 'QueueMatchesModel',
    description: 'A work queue hands out each key when it is due, to one worker at a time, and reports its delays and their causes.',
    source: 'client-go, util/workqueue',
  },
] as const

export type CommitLogInvariant = (typeof commitLogInvariants)[number]['name']
