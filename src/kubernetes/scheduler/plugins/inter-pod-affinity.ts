import type { NodeView } from '../../api/scheduling/node-info.js'
import { type AffinityTerm, meetsAll, type PodInfo, podInfoOf } from '../../api/scheduling/pod-info.js'
import type { Node } from '../../api/types/core-v1.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { ClusterEvent } from '../framework/events.js'
import { type Handle, type Plugin, type PluginFactory, type Snapshot, scoreMax } from '../framework/plugin.js'
import { type Status, skip, success, unresolvable, unschedulable } from '../framework/status.js'

const affinityMismatch = unresolvable("node(s) didn't match pod affinity rules")
const antiAffinityMismatch = unschedulable("node(s) didn't match pod anti-affinity rules")
const existingAntiAffinityMismatch = unschedulable("node(s) didn't satisfy existing pods anti-affinity rules")
/** Amounts by topology key and value. */
type Domains = Map<string, Map<string, number>>

interface Counts {
  /** Existing pods that match all of the incoming pod's required affinity terms. */
  readonly affinity: Domains
  /** Existing pods that match one of the incoming pod's anti-affinity terms. */
  readonly antiAffinity: Domains
  /** Existing and nominated pods with an anti-affinity term that matches the incoming pod. */
  readonly existing: Domains
}

const counts: StateKey<Counts> = {
  name: 'InterPodAffinity/PreFilter',
  clone: ({ affinity, antiAffinity, existing }) => ({
    affinity: copyOf(affinity),
    antiAffinity: copyOf(antiAffinity),
    existing: copyOf(existing),
  }),
}
const scores: StateKey<Domains> = { name: 'InterPodAffinity/PreScore' }

export const interPodAffinity: PluginFactory = (handle) => {
  const count = (into: Counts, pod: PodInfo, other: PodInfo, node: NodeView, amount: number) => {
    const labels = handle.namespaceLabels(other.namespace)
    if (meetsAll(pod.requiredAffinity, other, labels)) for (const term of pod.requiredAffinity) add(into.affinity, node, term, amount)
    for (const term of pod.requiredAntiAffinity) if (term.matches(other, labels)) add(into.antiAffinity, node, term, amount)
    if (other.requiredAntiAffinity.length > 0) countRepulsion(into, pod, other, node, amount)
  }
  const countRepulsion = (into: Counts, pod: PodInfo, other: PodInfo, node: NodeView, amount: number): void => {
    const own = handle.namespaceLabels(pod.namespace)
    for (const term of other.requiredAntiAffinity) if (term.matches(pod, own)) add(into.existing, node, term, amount)
  }
  const plugin: Plugin = {
    name: 'InterPodAffinity',
    events: [
      { type: 'AssignedPod', actions: ['Add', 'UpdateLabel', 'Delete'], hint: (pod, event) => podMayHelp(handle, pod, event) },
      { type: 'UnscheduledPod', actions: ['UpdateLabel'] },
      { type: 'Node', actions: ['Add', 'UpdateLabel', 'UpdateTaint'], hint: (pod, event) => nodeMayHelp(pod, event) },
      { type: 'Namespace', actions: ['Add', 'UpdateLabel'] },
    ],
    preFilter(state, pod, snapshot) {
      const computed: Counts = { affinity: new Map(), antiAffinity: new Map(), existing: new Map() }
      const hasTerms = pod.requiredAffinity.length + pod.requiredAntiAffinity.length > 0
      for (const node of hasTerms ? snapshot.nodes : snapshot.nodesWithRequiredAntiAffinity())
        for (const others of node.equivalentPods.values()) count(computed, pod, others.pod, node, others.count)
      // Without this, the replacements of a preemptor's victims would enter its domain, and be preempted in turn.
      for (const { pod: nominee, node: name } of handle.nominatedWithAntiAffinity()) {
        const node = snapshot.get(name)
        if (node && nominee.uid !== pod.uid && nominee.priority >= pod.priority) countRepulsion(computed, pod, nominee, node, 1)
      }
      if (!hasTerms && computed.existing.size === 0) return { status: skip }
      state.write(counts, computed)
      return { status: success }
    },
    addPod(state, pod, other, node) {
      const into = state.read(counts)
      if (into) count(into, pod, other, node, 1)
    },
    removePod(state, pod, other, node) {
      const into = state.read(counts)
      if (into) count(into, pod, other, node, -1)
    },
    filter(state, pod, { labels }) {
      const computed = state.read(counts)
      return computed ? checkNode(computed, pod, labels, handle) : success
    },
    preScore(state, pod) {
      const computed = preferences(handle, pod)
      if (computed.size === 0) return skip
      state.write(scores, computed)
      return success
    },
    score(state, _pod, { labels }) {
      let sum = 0
      for (const [key, values] of state.read(scores) ?? []) if (labels[key] !== undefined) sum += values.get(labels[key]) ?? 0
      return sum
    },
    normalizeScores(_state, _pod, list) {
      const all = list.map(({ score }) => score)
      const least = Math.min(...all)
      const range = Math.max(...all) - least
      for (const one of list) one.score = range === 0 ? 0 : Math.trunc(scoreMax * ((one.score - least) / range))
    },
  }
  return plugin
}

function checkNode(
  { affinity, antiAffinity, existing }: Counts,
  pod: PodInfo,
  labels: Readonly<Record<string, string>>,
  handle: Handle,
): Status {
  if (!meetsAffinity(affinity, pod, labels, handle)) return affinityMismatch
  if (pod.requiredAntiAffinity.some(({ topologyKey: key }) => labels[key] !== undefined && at(antiAffinity, key, labels[key]) > 0))
    return antiAffinityMismatch
  for (const [key, values] of existing)
    if (labels[key] !== undefined && (values.get(labels[key]) ?? 0) > 0) return existingAntiAffinityMismatch
  return success
}

function meetsAffinity(affinity: Domains, pod: PodInfo, labels: Readonly<Record<string, string>>, handle: Handle): boolean {
  const { requiredAffinity: terms } = pod
  if (terms.some(({ topologyKey: key }) => labels[key] === undefined)) return false
  if (terms.every(({ topologyKey: key }) => at(affinity, key, labels[key]) > 0)) return true
  // Allow the first pod of a set that has affinity to itself, or none of them could ever be scheduled.
  return affinity.size === 0 && meetsAll(terms, pod, handle.namespaceLabels(pod.namespace))
}

/** Computes each domain's score from the incoming pod's preferred terms and from existing pods' terms that match it. */
function preferences(handle: Handle, pod: PodInfo): Domains {
  const computed: Domains = new Map()
  const snapshot: Snapshot = handle.snapshot()
  const hasTerms = pod.preferredAffinity.length + pod.preferredAntiAffinity.length > 0
  const { hardPodAffinityWeight = 1, ignorePreferredTermsOfExistingPods } = handle.args?.InterPodAffinity ?? {}
  if (ignorePreferredTermsOfExistingPods && !hasTerms) return computed
  const own = handle.namespaceLabels(pod.namespace)
  for (const node of hasTerms ? snapshot.nodes : snapshot.nodesWithAffinity())
    for (const { pod: other, count } of node.equivalentPods.values()) {
      const labels = hasTerms ? handle.namespaceLabels(other.namespace) : undefined
      for (const term of pod.preferredAffinity) if (term.matches(other, labels)) add(computed, node, term, term.weight * count)
      for (const term of pod.preferredAntiAffinity) if (term.matches(other, labels)) add(computed, node, term, -term.weight * count)
      for (const term of other.requiredAffinity) if (term.matches(pod, own)) add(computed, node, term, hardPodAffinityWeight * count)
      for (const term of other.preferredAffinity) if (term.matches(pod, own)) add(computed, node, term, term.weight * count)
      for (const term of other.preferredAntiAffinity) if (term.matches(pod, own)) add(computed, node, term, -term.weight * count)
    }
  return computed
}

function add(domains: Domains, { labels }: NodeView, { topologyKey }: AffinityTerm, amount: number): void {
  const value = labels[topologyKey]
  if (value === undefined) return
  let values = domains.get(topologyKey)
  if (!values) domains.set(topologyKey, (values = new Map()))
  const sum = (values.get(value) ?? 0) + amount
  if (sum !== 0) values.set(value, sum)
  else values.delete(value)
  if (values.size === 0) domains.delete(topologyKey)
}

function at(domains: Domains, key: string, value: string | undefined): number {
  return value === undefined ? 0 : (domains.get(key)?.get(value) ?? 0)
}

function copyOf(domains: Domains): Domains {
  return new Map([...domains].map(([key, values]) => [key, new Map(values)]))
}

/** The queueing hint for pod events: a pod started to match the affinity terms, or stopped conflicting through anti-affinity. */
function podMayHelp(handle: Handle, pod: PodInfo, event: ClusterEvent): boolean {
  if (event.type !== 'AssignedPod') return false
  const own = handle.namespaceLabels(pod.namespace)
  const near = (other: PodInfo | undefined) =>
    other !== undefined && meetsAll(pod.requiredAffinity, other, handle.namespaceLabels(other.namespace))
  const apart = (other: PodInfo | undefined) =>
    other !== undefined &&
    (pod.requiredAntiAffinity.some((term) => term.matches(other, handle.namespaceLabels(other.namespace))) ||
      other.requiredAntiAffinity.some((term) => term.matches(pod, own)))
  const old = event.old && podInfoOf(event.old)
  const now = event.pod && podInfoOf(event.pod)
  // A pod with affinity to itself can be scheduled anywhere once the last matching pod is gone.
  return (near(now) !== near(old) && (near(now) || near(pod))) || (apart(old) && !apart(now))
}

/** The queueing hint for node events: the node joined or left a domain that the pod's terms use. */
function nodeMayHelp(pod: PodInfo, event: ClusterEvent): boolean {
  if (event.type !== 'Node' || !event.node) return false
  const labels = (node: Node | undefined) => node?.metadata.labels ?? {}
  const before = labels(event.old)
  const now = labels(event.node)
  if (pod.requiredAffinity.some(({ topologyKey: key }) => Object.hasOwn(now, key) && (!event.old || now[key] !== before[key]))) return true
  if (pod.requiredAntiAffinity.some(({ topologyKey: key }) => !event.old || now[key] !== before[key])) return true
  // Existing pods' anti-affinity may have rejected the pod, and any new node or domain may be free of those pods.
  return pod.requiredAffinity.length === 0
}
