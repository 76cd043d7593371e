/** What the `cluster` actor serves to API servers for the pods that stand for actors (api/pods/actor-pods.ts). */
import type { Protocol } from '../../../kernel/protocol.js'
import type { KubeletApiProtocol } from '../../kubelet-api/protocol.js'

export interface ActorPodsProtocol extends Protocol {
  calls: {
    /** Kills the actors that `subject` names, so that they restart. Their pods are not Ready from the response until they run again. */
    restart: { params: { readonly subject: string }; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: {
    /** Streams an actor's log. It has the form of the kubelet's `logs` stream, with the actor's name as `container`. */
    logs: KubeletApiProtocol['streams']['logs']
  }
}
