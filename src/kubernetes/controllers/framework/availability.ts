/** Times what a workload's controller does when a pod's minReadySeconds have passed, and names its cause. */
import type { Pod } from '../../api/types/core-v1.js'
import { dueTo, versionOf } from '../../client/causes.js'
import { type ApiObject, pods as podsResource } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'
import { availableInMs, podCondition } from './pods.js'

interface Workload extends ApiObject {
  readonly spec?: { readonly minReadySeconds?: number | undefined } | undefined
  readonly status?: { readonly observedGeneration?: number | bigint | undefined } | undefined
}

/** If more pods are available than the status has `counted`, returns a kit whose writes follow from the readiness of the newest. */
export function dueToAvailability(
  kit: ControllerKit,
  { metadata, spec, status }: Workload,
  pods: readonly Pod[],
  counted = 0,
): ControllerKit {
  const seconds = spec?.minReadySeconds
  if (!seconds || status?.observedGeneration !== metadata.generation) return kit
  const now = kit.now()
  const available = pods.filter((pod) => !pod.metadata.deletionTimestamp && availableInMs(pod, seconds, now) === 0)
  if (available.length <= Math.max(0, counted)) return kit
  const readyAt = (pod: Pod): string => podCondition(pod, 'Ready')?.lastTransitionTime ?? ''
  const newest = available.reduce((a, b) => (readyAt(b) > readyAt(a) ? b : a))
  return dueTo(kit, versionOf(podsResource, newest), ['status.conditions[Ready].status'], 'minReadySeconds had passed')
}

/** Fails a reconcile, but still repeats it after `afterMs`. The retry may be due long after a deadline, or a pod's availability. */
export function failKeepingTimer({ queue }: ControllerKit, key: string, failure: unknown, afterMs: number | undefined): never {
  if (afterMs !== undefined) queue.addAfter(key, Math.max(1, afterMs))
  throw failure
}
