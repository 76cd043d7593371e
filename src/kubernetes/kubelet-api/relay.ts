/** Passes an upgraded connection to the next server as bytes: from the API server to a kubelet, or from a kubelet to a CRI runtime. */
import { badRequest } from '../api/meta/status.js'
import type { ByteDuplex, HttpRequest, HttpResponse } from '../http/listener.js'
import { offeredProtocols, splitList } from '../http/negotiate.js'
import { splice, tunnel } from '../http/upgrade.js'
import { spdyProtocol, tunnelProtocol } from './port-forward.js'
import type { ExecParams } from './protocol.js'

type Headers = Record<string, string | readonly string[]>

export interface RelayedRequest {
  readonly method: string
  readonly headers: Headers
  /** Also closes the upgraded connection. */
  readonly signal: AbortSignal
}

export interface Upgraded {
  readonly headers: Headers
  readonly connection: ByteDuplex
}

/** Sends the handshake to the next server. Rejects with an ApiError. */
export type Upgrade = (request: RelayedRequest) => Promise<Upgraded>

/** Only these are passed on, so that a node never sees a user's credentials. */
const requestHeaders = ['accept', 'accept-encoding', 'content-type', 'range', 'user-agent', 'sec-websocket-key', 'sec-websocket-version']
const v4 = 'v4.channel.k8s.io'
const v5 = 'v5.channel.k8s.io'

export async function relayExec(upgrade: Upgrade, { stdin }: ExecParams, incoming: HttpRequest): Promise<HttpResponse> {
  if (!incoming.upgrade) throw badRequest('Upgrade request required')
  // Many servers lack v5, which differs from v4 only in closing stdin. With stdin they refuse, and kubectl retries with SPDY.
  if (stdin || offeredProtocols(incoming.headers).join() !== v5) return passThrough(await upgrade(relayedRequest(incoming)))
  const { headers, connection } = await upgrade(relayedRequest(incoming, [v5, v4]))
  return passThrough({ headers: { ...headers, 'sec-websocket-protocol': v5 }, connection })
}

export async function relayPortForward(upgrade: Upgrade, incoming: HttpRequest): Promise<HttpResponse> {
  if (!incoming.upgrade) throw badRequest('Upgrade request required')
  if (incoming.upgrade !== 'websocket' || !offeredProtocols(incoming.headers).includes(tunnelProtocol))
    return passThrough(await upgrade(relayedRequest(incoming)))
  // The WebSocket carries SPDY, which every server accepts unwrapped.
  const headers = { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': spdyProtocol }
  const { connection } = await upgrade({ method: 'POST', headers, signal: incoming.signal })
  return { type: 'websocket', protocol: tunnelProtocol, headers: {}, run: (socket) => splice(tunnel(socket), connection) }
}

export function relayedRequest(incoming: HttpRequest, protocols = offeredProtocols(incoming.headers)): RelayedRequest {
  const headers = pickHeaders(incoming.headers, requestHeaders)
  if (incoming.upgrade) {
    headers['connection'] = 'Upgrade'
    headers['upgrade'] = incoming.headers['upgrade'] ?? ''
    headers['x-stream-protocol-version'] = splitList(incoming.headers['x-stream-protocol-version'])
    if (protocols.length > 0) headers['sec-websocket-protocol'] = protocols.join(', ')
  }
  return { method: incoming.method, headers, signal: incoming.signal }
}

export function pickHeaders(headers: Headers, names: readonly string[]): Headers {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => names.includes(name)))
}

export function passThrough({ headers, connection }: Upgraded): HttpResponse {
  return { type: 'raw', headers: { ...headers }, run: (client) => splice(client, connection) }
}
