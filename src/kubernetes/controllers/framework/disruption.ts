/**
 * Sets the DisruptionTarget condition on a pod before a controller deletes it, which shows Jobs and users that the pod did not fail on its
 * own.
 */

import { formatTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import { pods } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'
import { podCondition } from './pods.js'

export interface Disruption {
  readonly reason: string
  readonly message: string
}

/**
 * Patches the condition if `disruption` is given, and the phase if `phase` is given, which is for pods whose kubelet will not report it. A
 * deleted pod is ignored, and the patch carries the UID so that it cannot change another pod with the same name.
 */
export async function markDisruptionTarget(
  { client, now }: Pick<ControllerKit, 'client' | 'now'>,
  pod: Pod,
  disruption: Disruption | undefined,
  phase?: 'Failed',
): Promise<void> {
  const { name, namespace, uid, generation: observedGeneration } = pod.metadata
  const earlier = podCondition(pod, 'DisruptionTarget')
  // As upstream, a new generation alone is no reason to write the condition again.
  const isMarked = earlier?.status === 'True' && earlier.reason === disruption?.reason && earlier.message === disruption?.message
  if (isMarked && !phase) return
  const condition = disruption && {
    type: 'DisruptionTarget',
    status: 'True',
    ...disruption,
    observedGeneration,
    lastTransitionTime: (earlier?.status === 'True' && earlier.lastTransitionTime) || formatTime(now()),
  }
  const status = { ...(phase ? { phase, observedGeneration } : {}), ...(condition ? { conditions: [condition] } : {}) }
  try {
    await client.patch(
      pods,
      name,
      'strategic',
      { metadata: { uid }, status },
      { subresource: 'status', ...(namespace ? { namespace } : {}) },
    )
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
