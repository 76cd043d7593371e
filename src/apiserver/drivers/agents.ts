/** Connection pools for the API server's outgoing requests. A pool lives as long as its endpoint object. */
import { type ClientRequestArgs, Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import type { Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { NetworkAddress } from '../ports/outbound.js'

/** Opens a TCP connection, for clusters whose pods the host cannot reach directly. */
export type Dial = (address: NetworkAddress) => Promise<Socket>

export interface Agents {
  readonly plain: HttpAgent
  secure(endpoint: RemoteEndpoint): HttpAgent
}

export function createAgents(dial?: Dial): Agents {
  const agents = new WeakMap<RemoteEndpoint, HttpAgent>()
  return {
    plain: withDial(new HttpAgent({ keepAlive: true }), dial),
    secure(endpoint) {
      const agent = agents.get(endpoint) ?? withDial(tlsAgent(endpoint), dial)
      agents.set(endpoint, agent)
      return agent
    },
  }
}

function tlsAgent({ ca, certificate: cert, key, serverName: servername, insecure }: RemoteEndpoint): HttpsAgent {
  return new HttpsAgent({
    keepAlive: true,
    // As in Go, any certificate of the bundle is a trust anchor. envtest's caBundle is the serving certificate itself.
    ...(ca === undefined ? {} : { ca, allowPartialTrustChain: true }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(servername === undefined ? {} : { servername }),
    ...(insecure ? { rejectUnauthorized: false } : {}),
  })
}

function withDial(agent: HttpAgent, dial: Dial | undefined): HttpAgent {
  if (!dial) return agent
  async function connect(options: ClientRequestArgs, open: Dial): Promise<Socket> {
    const socket = await open({ host: options.host ?? '', port: Number(options.port) })
    try {
      return agent instanceof HttpsAgent ? connectTls({ ...(options as ConnectionOptions), socket }) : socket
    } catch (error) {
      socket.destroy()
      throw error
    }
  }
  return Object.assign(agent, {
    createConnection(options: ClientRequestArgs, done: (error: Error | null, socket?: Socket) => void): void {
      connect(options, dial).then(
        (socket) =>
          done(
            null,
            socket.on('error', () => {}),
          ),
        done,
      )
    },
  })
}
