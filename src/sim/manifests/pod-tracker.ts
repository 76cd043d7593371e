/** Follows every pod and node of a rehearsal through its states. */
import { findCondition } from '../../api/meta/conditions.js'
import type { KubeObject } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { zoneLabel } from '../../base/cluster-names.js'
import { type ClusterState, describeObject, uidOf } from '../../checks/invariants/cluster-state.js'
import { isReady, isTerminal } from '../../checks/invariants/kubernetes/pods.js'
import { restartsOf } from '../../checks/invariants/pod-health.js'
import type { NodeState, PodState, PodTimeline } from './types.js'

export interface TrackedPod {
  pod: KubeObject & Pod
  /** Its topmost controller when it was created, or the pod itself. */
  readonly owner: KubeObject
  readonly workload: string
  state: PodState
  readonly states: { readonly atMs: number; readonly state: PodState }[]
  /** The reason of its DisruptionTarget condition. */
  disruption?: string | undefined
  /** Its restart count when its node stopped, until its status shows that. */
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
  readonly all: TrackedPod[] = []
  readonly nodes = new Map<string, TrackedNode>()
  readonly #present = new Map<string, TrackedPod>()
  readonly #now: () => number
  readonly #onChange: (pod: TrackedPod) => void

  constructor(now: () => number, onChange: (pod: TrackedPod) => void) {
    this.#now = now
    this.#onChange = onChange
  }

  present(workload?: string): TrackedPod[] {
    return [...this.#present.values()].filter((one) => workload === undefined || one.workload === workload)
  }

  /** A pod that has not been observed yet is new. */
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
    // A large run has thousands of past pods, and needs little of them.
    const { name, namespace, labels } = pod.metadata
    const spec = { containers: [], nodeName: pod.spec?.nodeName, priority: pod.spec?.priority }
    tracked.pod = isDeleted ? { ...pod, metadata: { name, namespace, labels }, spec, status: { reason: pod.status?.reason } } : pod
    tracked.disruption ??= findCondition(pod.status?.conditions, 'DisruptionTarget')?.reason
    if (restartsOf(pod) !== tracked.staleRestarts) tracked.staleRestarts = undefined
    if (isDeleted) this.#present.delete(uidOf(pod))
    this.#enter(tracked, isDeleted ? 'gone' : this.#stateOf(tracked))
    return tracked
  }

  observeNode({ metadata: { name, labels }, spec }: Node): void {
    this.#changeNode(name, { zone: labels?.[zoneLabel] ?? '', isCordoned: spec?.unschedulable === true })
  }

  /** The API shows a stopped node's pods as ready for most of a minute. Their clients know better. */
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
    const state = node.isStopped ? 'stopped' : node.isCordoned ? 'cordoned' : 'ready'
    if (node.states.at(-1)?.state !== state) node.states.push({ atMs: this.#now(), state })
  }

  #stateOf({ pod, state, staleRestarts }: TrackedPod): PodState {
    if (isTerminal(pod)) return state === 'terminating' ? state : 'finished'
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

export function topOwnerOf(object: KubeObject, cluster: ClusterState): KubeObject {
  const owner = cluster.byUid(controllerOf(object)?.uid ?? '')
  return owner ? topOwnerOf(owner, cluster) : object
}
