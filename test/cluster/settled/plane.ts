/** Adapts a simulated cluster to Plane, the interface through which the generated sequences of test/oracle/controllers use a cluster. */

import { epochMs } from '../../../src/cluster/sim/timeline.js'
import type { Context } from '../../../src/kernel/context.js'
import { createActorTransport } from '../../../src/kubernetes/client/transport-actor.js'
import { heartbeatMs, Plane } from '../../oracle/controllers/plane.js'
import type { Send } from '../../oracle/servers.js'

function senderOf(context: Context): Send {
  const transport = createActorTransport(context)
  return async (method, path, body, headers) => {
    const encoded = body && { body: new TextEncoder().encode(typeof body === 'string' ? body : JSON.stringify(body)) }
    const response = await transport.request({ method, path, headers, ...encoded })
    const text = new TextDecoder().decode(response.body)
    return { ...response, text, body: text.startsWith('{') ? JSON.parse(text) : undefined }
  }
}

/** This plane opens no watches. The caller must pass the store's changes to observe(). */
export class SimulatedPlane extends Plane {
  override readonly epochMs = epochMs
  readonly #context: Context

  constructor(context: Context) {
    super(senderOf(context), () => Promise.reject(new Error('a simulated plane opens no watches')))
    this.#context = context
  }

  override now(): number {
    return this.#context.clock.now()
  }

  override async start(): Promise<void> {
    this.#context.clock.every(heartbeatMs, () => {
      for (const node of this.liveNodes) this.#context.spawn('heartbeat', () => this.heartbeat(node))
    })
  }
}
