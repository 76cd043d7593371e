/** Creates and deletes an owner's pods and records the events (pkg/controller/controller_utils.go RealPodControl). */

import { assert } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, keyOf } from '../../client/resources.js'
import { isNamespaceTerminating } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'
import { createDependent, deleteDependent, firstError, slowStart } from './dependents.js'

/**
 * Creates `count` pods in slow-start batches and returns the first error. A terminating namespace is not an error, because it needs no
 * pods.
 */
export async function createPods(
  kit: ControllerKit,
  pods: Informer<Pod>,
  owner: ApiObject,
  count: number,
  podOf: (ordinal: number) => Pod,
): Promise<unknown> {
  const { error } = await slowStart(count, async (ordinal) => {
    try {
      const pod = await createDependent(kit, keyOf(owner), pods, podOf(ordinal))
      kit.events.event(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${pod.metadata.name}`)
    } catch (failure) {
      if (!isNamespaceTerminating(failure)) kit.events.event(owner, 'Warning', 'FailedCreate', `Error creating: ${messageOf(failure)}`)
      throw failure
    }
  })
  return isNamespaceTerminating(error) ? undefined : error
}

/** Deletes pods concurrently and returns the first error. */
export async function deletePods(kit: ControllerKit, pods: Informer<Pod>, owner: ApiObject, surplus: readonly Pod[]): Promise<unknown> {
  assert(
    surplus.every((pod) => pod.metadata.uid),
    'a pod is deleted by its UID, which spares a successor of the same name',
  )
  const results = await Promise.allSettled(
    surplus.map(async (pod) => {
      try {
        if (await deleteDependent(kit, keyOf(owner), pods, pod))
          kit.events.event(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`)
      } catch (error) {
        kit.events.event(owner, 'Warning', 'FailedDelete', `Error deleting: ${messageOf(error)}`)
        throw error
      }
    }),
  )
  return firstError(results)
}
