/** Each controller caches its own copy of a pod, so one that reads little of a pod should keep little. */
import type { Pod } from '../../api/types/core-v1.js'

/** Keeps the pod's identity, node and phase, and the named conditions. Write such a pod back only with a patch. */
export function trimPod(pod: Pod, ...conditionTypes: string[]): void {
  const { name, namespace, uid, resourceVersion, generation, creationTimestamp, deletionTimestamp } = pod.metadata
  const { phase, reason, conditions } = pod.status ?? {}
  pod.metadata = { name, namespace, uid, resourceVersion, generation, creationTimestamp, deletionTimestamp }
  pod.spec = { containers: [], nodeName: pod.spec?.nodeName }
  pod.status = {
    phase,
    reason,
    conditions: conditionTypes.length > 0 ? conditions?.filter(({ type }) => conditionTypes.includes(type)) : undefined,
  }
}
