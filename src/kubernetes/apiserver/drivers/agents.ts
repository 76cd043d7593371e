/** Connection pools for the API server's outgoing requests. A pool lives as long as its endpoint object. */
import type { Agent } from 'node:http'
import { createPlainAgent, createTlsAgent, type Dial } from '../../../base/pki/drivers/http-agents.js'
import type { RemoteEndpoint } from '../authn/protocol.js'

export interface Agents {
  readonly plain: Agent
  secure(endpoint: RemoteEndpoint): Agent
}

/** `dialUntrusted` connects to the endpoints with `hasUntrustedAddress`. */
export function createAgents(dial: Dial, dialUntrusted: Dial = dial): Agents {
  const agents = new WeakMap<RemoteEndpoint, Agent>()
  return {
    plain: createPlainAgent(dial),
    secure(endpoint) {
      const agent = agents.get(endpoint) ?? createTlsAgent(endpoint, endpoint.hasUntrustedAddress ? dialUntrusted : dial)
      agents.set(endpoint, agent)
      return agent
    },
  }
}
