/** What is said of a pod before a controller takes it away: by its condition DisruptionTarget Jobs and people tell that it did not fail by itself. */
import type { Pod } from '../../api/types/core-v1.js'
import { pods } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { formatTime } from '../../client/time.js'
import type { ControllerKit } from './controller.js'

export interface Disruption {
  readonly reason: string
  readonly message: string
}

/**
 * Writes the condition, where there is a disruption, and the phase, where one is given: for pods whose kubelet will not tell it any more.
 * A pod that is gone by now, or is another one, is left alone.
 */
export async function announceDisruption(
  { client, now }: Pick<ControllerKit, 'client' | 'now'>,
  pod: Pod,
  disruption: Disruption | undefined,
  phase?: 'Failed',
): Promise<void> {
  const { name, namespace, uid, generation: observedGeneration } = pod.metadata
  const condition = disruption && {
    type: 'DisruptionTarget',
    status: 'True',
    ...disruption,
    observedGeneration,
    lastTransitionTime: formatTime(now()),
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
