/** Records the states that each pod and node goes through in a rehearsal. The checks, the stories and the charts read this history. */

import { zoneLabel } from '../../base/cluster-names.js'
import { type ClusterState, describeObject, uidOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { isReady } from '../../faults/verdicts/invariants/kubernetes/pods.js'
import { restartsOf } from '../../faults/verdicts/invariants/pod-health.js'
import { findCondition } from '../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Node, Pod } from '../../kubernetes/api/types/core-v1.js'
import type { NodeState, PodState, PodTimeline } from './types.js'

export interface TrackedPod {
  pod: KubeObject & Pod
  /** Its topmost controller when it was created, or the pod itself. */
  readonly owner: KubeObject
  /** The name of that owner, such as 'Deployment default/web'. */
  readonly workload: string
  state: PodState
  readonly states: { readonly atMs: number; readonly state: PodState }[]
  /** The reason of its DisruptionTarget condition. */
  disruption?: string | undefined
  /** The restart count at the time when the pod's node stopped. Until the count changes, its Ready condition is out of date. */
  staleRestarts?: number | undefined
}

interface TrackedNode {
  readonly name: string
  zone: string
  isCordoned: boolean
  isStopped: boolean
  readonly states: { readonly atMs: number; readonly state: NodeState }[]
}

export const nodeOf = ({ pod }: TrackedPod): string => pod.spec?.nodeName ?? ''

export const wasPreempted = ({ disruption }: TrackedPod): boolean => disruption === 'PreemptionByScheduler'

export class PodTracker {
  /** Every pod of the run, including the deleted ones. */
  readonly all: TrackedPod[] = []
  readonly nodes = new Map<string, TrackedNode>()
  readonly #present = new Map<string, TrackedPod>()
  readonly #now: () => number
  readonly #onChange: (pod: TrackedPod) => void

  constructor(now: () => number, onChange: (pod: TrackedPod) => void) {
    this.#now = now
    this.#onChange = onChange
  }

  /** Returns the pods that exist now, of one workload or of all. */
  present(workload?: string): TrackedPod[] {
    return [...this.#present.values()].filter((one) => workload === undefined || one.workload === workload)
  }

  /** When a pod was first observed. For one that has not been observed yet, that is now. */
  createdMs({ metadata }: Pod): number {
    return this.#present.get(metadata.uid ?? '')?.states[0]?.atMs ?? this.#now()
  }

  observePod(pod: KubeObject & Pod, isDeleted: boolean, cluster: ClusterState): TrackedPod {
    let tracked = this.#present.get(uidOf(pod))
    if (!tracked) {
      const owner = topOwnerOf(pod, cluster)
      tracked = { pod, owner, workload: describeObject(owner), state: 'pending', states: [] }
      this.#present.set(uidOf(pod), tracked)
      this.all.push(tracked)
    }
    tracked.pod = isDeleted ? trimmed(pod) : pod
    tracked.disruption ??= findCondition(pod.status?.conditions, 'DisruptionTarget')?.reason
    if (restartsOf(pod) !== tracked.staleRestarts) tracked.staleRestarts = undefined
    if (isDeleted) this.#present.delete(uidOf(pod))
    this.#enter(tracked, isDeleted ? 'gone' : this.#stateOf(tracked))
    return tracked
  }

  observeNode({ metadata: { name, labels }, spec }: Node): void {
    this.#changeNode(name, { zone: labels?.[zoneLabel] ?? '', isCordoned: spec?.unschedulable === true })
  }

  /** Records that a node has stopped or started. Its pods count as down at once, although the API shows that most of a minute later. */
  setStopped(node: string, isStopped: boolean): void {
    this.#changeNode(node, { isStopped })
    for (const tracked of this.present().filter((one) => nodeOf(one) === node)) {
      if (tracked.state === 'ready') tracked.staleRestarts = restartsOf(tracked.pod)
      this.#enter(tracked, this.#stateOf(tracked))
    }
  }

  timeline(): Pick<PodTimeline, 'nodes' | 'pods'> {
    return {
      nodes: [...this.nodes.values()]
        .map(({ name, zone, states }) => ({ name, zone, states }))
        .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
      pods: this.all.map((one) => ({ name: one.pod.metadata.name, workload: one.workload, node: nodeOf(one), states: one.states })),
    }
  }

  #changeNode(name: string, change: Partial<TrackedNode>): void {
    const node: TrackedNode = { name, zone: '', isCordoned: false, isStopped: false, states: [], ...this.nodes.get(name), ...change }
    this.nodes.set(name, node)
    const state = nodeStateOf(node)
    if (node.states.at(-1)?.state !== state) node.states.push({ atMs: this.#now(), state })
  }

  #stateOf({ pod, state, staleRestarts }: TrackedPod): PodState {
    if (isPodTerminal(pod)) return state === 'terminating' ? state : 'finished'
    if (this.nodes.get(pod.spec?.nodeName ?? '')?.isStopped) return 'down'
    if (pod.metadata.deletionTimestamp) return 'terminating'
    if (!pod.spec?.nodeName) return 'pending'
    return isReady(pod) && staleRestarts === undefined ? 'ready' : 'starting'
  }

  #enter(tracked: TrackedPod, state: PodState): void {
    if (tracked.states.at(-1)?.state === state) return
    tracked.state = state
    tracked.states.push({ atMs: this.#now(), state })
    this.#onChange(tracked)
  }
}

function nodeStateOf({ isStopped, isCordoned }: TrackedNode): NodeState {
  if (isStopped) return 'stopped'
  return isCordoned ? 'cordoned' : 'ready'
}

/** Keeps only the fields that are read after a pod's deletion, because a large run has thousands of deleted pods. */
function trimmed(pod: KubeObject & Pod): KubeObject & Pod {
  const { name, namespace, labels } = pod.metadata
  const spec = { containers: [], nodeName: pod.spec?.nodeName, priority: pod.spec?.priority }
  return { ...pod, metadata: { name, namespace, labels }, spec, status: { reason: pod.status?.reason } }
}

/** Follows the controller references to their end, such as from a pod through its ReplicaSet to the Deployment. */
export function topOwnerOf(object: KubeObject, cluster: ClusterState): KubeObject {
  const owner = cluster.byUid(controllerOf(object)?.uid ?? '')
  return owner ? topOwnerOf(owner, cluster) : object
}
