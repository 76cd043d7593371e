/** What the `cluster` actor serves to API servers for the pods that stand for actors (api/pods/actor-pods.ts). */
import type { Protocol } from '../../kernel/protocol.js'
import type { KubeletApiProtocol } from '../../kubelet-api/protocol.js'

export interface ActorPodsProtocol extends Protocol {
  calls: {
    /** Kills the actors of this subject. Their pods are not Ready from the response until the actors run again. */
    restart: { params: { readonly subject: string }; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: {
    /** As a kubelet's, with the pod's actor as `container`. */
    logs: KubeletApiProtocol['streams']['logs']
  }
}
