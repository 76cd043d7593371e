/** A kubelet's messages: those of its API, and fault injection. */
import type { KubeletApiProtocol } from '../../kubelet-api/protocol.js'

export type { NodeAnswer } from '../../kubelet-api/protocol.js'

export interface KubeletProtocol extends KubeletApiProtocol {
  calls: KubeletApiProtocol['calls'] & {
    /** Fault injection: kills those of the containers that are running. */
    killContainers: { params: { readonly ids: readonly string[] }; result: { readonly killed: number } }
    /** Kills all containers without reporting it, as a power cut would. The caller then stops the kubelet. */
    powerOff: { params: Record<never, never>; result: Record<never, never> }
  }
}
