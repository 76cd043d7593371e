/** A pure function that selects the pods to garbage-collect (pkg/controller/podgc). */
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { taintKeys } from '../framework/taints.js'

export interface Sweep {
  readonly pods: readonly Pod[]
  readonly nodeOf: (name: string) => Node | undefined
  /** Nodes whose quarantine has ended and that the API server does not have. */
  readonly lostNodes: ReadonlySet<string>
  /** The most terminated pods to keep (--terminated-pod-gc-threshold). 0 or less keeps all. */
  readonly endedMax: number
}

/** Returns the pods to force-delete, each once. `lost` marks a pod whose node no longer exists. */
export function podsToCollect({ pods, nodeOf, lostNodes, endedMax }: Sweep): { readonly pod: Pod; readonly lost: boolean }[] {
  const ended = pods.filter(isPodTerminal)
  const excess = new Set(endedMax > 0 && ended.length > endedMax ? ended.sort(byEvictionAndAge).slice(0, ended.length - endedMax) : [])
  return pods.flatMap((pod) => {
    const node = pod.spec?.nodeName ?? ''
    const lost = lostNodes.has(node)
    const stuck = pod.metadata.deletionTimestamp !== undefined && (node === '' || isOutOfService(nodeOf(node)))
    return excess.has(pod) || lost || stuck ? [{ pod, lost }] : []
  })
}

/** Reports whether the node has the out-of-service taint and is not ready. */
function isOutOfService(node: Node | undefined): boolean {
  return Boolean(node && !isReady(node) && node.spec?.taints?.some(({ key }) => key === taintKeys.outOfService))
}

function isReady({ status }: Node): boolean {
  return Boolean(status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'))
}

/** Sorts evicted pods first, then the oldest. */
function byEvictionAndAge(a: Pod, b: Pod): number {
  const evicted = ({ status }: Pod) => (status?.phase === 'Failed' && status.reason === 'Evicted' ? 0 : 1)
  const text = ({ metadata }: Pod) => `${metadata.creationTimestamp ?? ''} ${metadata.name}`
  return evicted(a) - evicted(b) || (text(a) < text(b) ? -1 : 1)
}
