/** Pod predicates that several invariants share. */
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'

/** Reports whether the pod is neither terminal nor terminating. */
export function isActive(pod: Pod): boolean {
  return !isPodTerminal(pod) && pod.metadata.deletionTimestamp === undefined
}

export function isReady({ status }: Pod): boolean {
  return status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false
}

export function hasRunningContainer({ status }: Pod): boolean {
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
  return all.some(({ state }) => state?.running !== undefined)
}
