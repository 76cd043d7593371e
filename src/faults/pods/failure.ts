/** Applies pod-failure through the pod's kubelet, which counts the hits. */
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { sendCommands } from '../commands.js'
import type { AppliedEffect, FaultTarget } from '../fault-target.js'

export async function failPod({ faults }: FaultTarget, { spec, metadata: { uid = '' } }: Pod, faultId: string): Promise<AppliedEffect> {
  const kubelet = `kubelet-${spec?.nodeName}`
  const id = `${faultId}/${uid}`
  const sent = await sendCommands(faults, id, [{ actor: kubelet, spec: { id, layer: 'pod', type: 'failure', uid } }])
  return { measure: async () => ({ hits: await sent.measure() }), heal: async () => ({ hits: await sent.heal() }) }
}
