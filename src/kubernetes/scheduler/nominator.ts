/**
 * Tracks which waiting pods are nominated to which node (backend/queue/nominator.go). Preemption has freed resources for them there, which
 * pods of lower priority must not take. A nomination applies immediately, before it is written to the pod's status.
 */

import type { PodInfo } from '../api/scheduling/pod-info.js'
import type { Pod } from '../api/types/core-v1.js'

export interface Nomination {
  readonly pod: PodInfo
  readonly node: string
}

export interface Nominator {
  /** Nominates `pod` to `node`. '' clears the nomination. */
  nominate(pod: PodInfo, node: string): void
  /** Records a new version of a pod. Its status wins, unless a nomination made here has not been written yet. */
  update(old: Pod | undefined, pod: PodInfo): void
  forget(uid: string): void
  nodeOf(uid: string): string | undefined
  on(node: string): readonly PodInfo[]
  /** Returns the nominations of pods with required anti-affinity. */
  withAntiAffinity(): Iterable<Nomination>
}

const none: readonly PodInfo[] = []

/** `onWithdrawn` is called when nominate() or update() takes a pod from its node, which frees the room that was kept there. */
export function createNominator(onWithdrawn: (pod: PodInfo) => void = () => {}): Nominator {
  const byUid = new Map<string, Nomination>()
  const byNode = new Map<string, Map<string, PodInfo>>()
  const withAntiAffinity = new Map<string, Nomination>()
  function forget(uid: string): void {
    const known = byUid.get(uid)
    if (!known) return
    byUid.delete(uid)
    withAntiAffinity.delete(uid)
    const pods = byNode.get(known.node)
    pods?.delete(uid)
    if (pods?.size === 0) byNode.delete(known.node)
  }
  function add(pod: PodInfo, node: string): void {
    byUid.set(pod.uid, { pod, node })
    if (pod.requiredAntiAffinity.length > 0) withAntiAffinity.set(pod.uid, { pod, node })
    const pods = byNode.get(node)
    if (pods) pods.set(pod.uid, pod)
    else byNode.set(node, new Map([[pod.uid, pod]]))
  }
  function nominate(pod: PodInfo, node: string): void {
    const before = byUid.get(pod.uid)
    forget(pod.uid)
    if (node !== '') add(pod, node)
    if (before && before.node !== node) onWithdrawn(before.pod)
  }
  return {
    nominate,
    update(old, pod) {
      const stated = pod.pod.status?.nominatedNodeName ?? ''
      const isUnset = stated === '' && (old?.status?.nominatedNodeName ?? '') === ''
      nominate(pod, isUnset ? (byUid.get(pod.uid)?.node ?? '') : stated)
    },
    forget,
    nodeOf: (uid) => byUid.get(uid)?.node,
    on: (node) => (byNode.size === 0 ? none : [...(byNode.get(node)?.values() ?? [])]),
    withAntiAffinity: () => withAntiAffinity.values(),
  }
}
