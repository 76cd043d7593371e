/** Applies pod-failure through the pod's kubelet, which counts the hits. */
import type { Pod } from '../../api/types/core-v1.js'
import type { AppliedEffect, FaultTarget } from '../fault-target.js'

export async function failPod({ faults }: FaultTarget, { spec, metadata: { uid = '' } }: Pod, faultId: string): Promise<AppliedEffect> {
  const [kubelet, id] = [`kubelet-${spec?.nodeName}`, `${faultId}/${uid}`]
  let hits = 0
  const listening = faults.onFaultHit((hit) => {
    if (hit.id === id) hits = Math.max(hits, hit.count)
  })
  await faults.fault(kubelet, { id, layer: 'pod', type: 'failure', uid }).catch((error: unknown) => {
    listening.cancel()
    throw error
  })
  return {
    measure: async () => ({ hits }),
    heal: async () => ({ hits: Math.max(await faults.heal(kubelet, id).finally(() => listening.cancel()), hits) }),
  }
}
