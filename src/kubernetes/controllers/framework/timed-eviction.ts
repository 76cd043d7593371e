/** Evicts pods at a deadline that can change. The node taint and device taint eviction controllers share it. */
import type { Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import type { ControllerKit } from './controller.js'
import { deleteDependent } from './dependents.js'
import { type Disruption, markDisruptionTarget } from './disruption.js'

export interface TimedEviction {
  readonly eventReason: string
  /** Returns the event messages for the pod with this key. */
  readonly messages: (key: string) => { readonly marked: string; readonly cancelled: string }
  /** The DisruptionTarget condition to set before the deletion. */
  readonly disruption: Disruption
  /** Whether a pending eviction is also reported as cancelled when someone else deletes the pod. */
  readonly reportsDeleted?: boolean
}

/**
 * Returns a function to call whenever a pod's deadline may have changed. It deletes the pod once `at` (milliseconds since the epoch) has
 * passed. An undefined `at` cancels the eviction.
 */
export function createTimedEviction(
  pods: Informer<Pod>,
  { eventReason, messages, disruption, reportsDeleted }: TimedEviction,
): (kit: ControllerKit, key: string, at: number | undefined) => Promise<{ readonly requeueAfterMs: number } | undefined> {
  /** The pods with a pending eviction, by key. */
  const marked = new Map<string, Pod>()
  return async (kit, key, at) => {
    const pod = pods.cache.get(key)
    if (!pod || at === undefined) {
      const spared = marked.get(key)
      marked.delete(key)
      if (spared && (reportsDeleted || (pod && !pod.metadata.deletionTimestamp)))
        kit.events.event(spared, 'Normal', eventReason, messages(key).cancelled)
      if (!pod) kit.writes.forget(key)
      return undefined
    }
    const left = at - kit.now()
    if (left > 0) {
      marked.set(key, pod)
      return { requeueAfterMs: left }
    }
    marked.delete(key)
    kit.events.event(pod, 'Normal', eventReason, messages(key).marked)
    await markDisruptionTarget(kit, pod, disruption)
    await deleteDependent(kit, key, pods, pod)
    return undefined
  }
}
