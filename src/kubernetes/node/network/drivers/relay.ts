/** Copies TCP connections and UDP datagrams between the host's network namespace and the cluster's. */

import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, isIPv6, type Socket } from 'node:net'
import { keepAlive } from '../../../../base/keep-alive.js'
import { resetSocket, wasReset } from '../../../../base/tcp-reset.js'
import type { Address } from '../protocol.js'
import type { NamespaceSockets } from './namespace-sockets.js'

export interface Sockets extends Pick<NamespaceSockets, 'listen' | 'bindUdp'> {
  /** Only the host's sockets can choose their `source` address. */
  connect(address: Address, source?: string): Promise<Socket>
}

export interface RelayTarget {
  readonly sockets: Sockets
  readonly address: Address
  readonly source?: string
}

/** Where a relay leads for this client at the moment. Undefined refuses the client. */
export type Destination = (client: Address) => RelayTarget | undefined | Promise<RelayTarget | undefined>

export interface Relay {
  close(): void
}

interface BoundRelay extends Relay {
  readonly port: number
}

/** The namespace of this process. */
export const hostSockets: Sockets = {
  async connect({ host, port }, source) {
    const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, ...(source ? { localAddress: source } : {}) })
    await once(socket, 'connect')
    return socket
  },
  async listen({ host, port }) {
    const server = createServer().listen({ host, port, ipv6Only: isIPv6(host) })
    await once(server, 'listening')
    return server.on('error', () => {})
  },
  async bindUdp({ host, port }) {
    const socket = createSocket(isIPv6(host) ? { type: 'udp6', ipv6Only: true } : { type: 'udp4' }).bind(port, host)
    await once(socket, 'listening').catch((error) => {
      socket.close()
      throw error
    })
    return socket.on('error', () => {})
  },
}

/** A peer that sends nothing may have ended its side before anyone reads. */
export function afterEnd(socket: Socket, action: () => void): void {
  if (socket.readableEnded) action()
  else socket.once('end', action)
}

/** Joins two connections. A half-close or a reset passes through, and data already read is delivered before the other side closes. */
export function splice(a: Socket, b: Socket): void {
  const copy = (from: Socket, to: Socket) => {
    if (from.destroyed) {
      to.destroy()
      return
    }
    let isComplete = false
    from.on('error', () => {}).once('close', () => (isComplete ? to.destroySoon() : resetSocket(to)))
    afterEnd(from, () => {
      isComplete = !wasReset(from)
      if (isComplete) to.end()
    })
    // Keep-alive also finds a peer whose network namespace is gone.
    keepAlive(from).pipe(to, { end: false })
  }
  copy(a, b)
  copy(b, a)
}

export async function relayTcp(from: Sockets, at: Address, destination: Destination): Promise<BoundRelay> {
  const server = await from.listen(at)
  server.on('connection', async (client) => {
    client.allowHalfOpen = true
    client.setNoDelay(true)
    client.on('error', () => {})
    try {
      const to = await destination({ host: client.remoteAddress ?? '', port: client.remotePort ?? 0 })
      if (to) splice(client, await to.sockets.connect(to.address, to.source))
      else resetSocket(client)
    } catch {
      resetSocket(client)
    }
  })
  return { port: (server.address() as AddressInfo).port, close: () => void server.close() }
}

const udpIdleMs = 60_000
/** Clients of one UDP port. A further client displaces the oldest. */
const udpFlowsMax = 1_024

interface Flow {
  readonly socket: Promise<UdpSocket>
  readonly idle: NodeJS.Timeout
  unanswered: number
}

/** With `oneReply`, as for DNS, a flow ends as soon as each of its datagrams has a reply. */
export async function relayUdp(from: Sockets, at: Address, destination: Destination, { oneReply = false } = {}): Promise<BoundRelay> {
  const server = await from.bindUdp(at)
  const flows = new Map<string, Flow>()
  let isClosed = false
  function drop(key: string): void {
    const flow = flows.get(key)
    flows.delete(key)
    clearTimeout(flow?.idle)
    flow?.socket.then((socket) => socket.close()).catch(() => {})
  }
  function start(key: string, client: RemoteInfo, { sockets, address, source }: RelayTarget): Flow {
    if (flows.size >= udpFlowsMax) drop(flows.keys().next().value as string)
    const reply = (message: Buffer) => {
      if (flows.get(key) !== flow) return
      server.send(message, client.port, client.address, () => {})
      flow.idle.refresh()
      if (--flow.unanswered === 0 && oneReply) drop(key)
    }
    const bound = sockets.bindUdp({ host: source ?? (address.host.startsWith('127.') ? '127.0.0.1' : '0.0.0.0'), port: 0 })
    const idle = setTimeout(drop, udpIdleMs, key).unref()
    const flow: Flow = { socket: bound.then((socket) => socket.on('message', reply)), idle, unanswered: 0 }
    flows.set(key, flow)
    return flow
  }
  server.on('message', async (message, client) => {
    // Source port 0 is legal, but sending to it throws.
    if (client.port === 0) return
    const key = `${client.address}:${client.port}`
    const to = await Promise.resolve(destination({ host: client.address, port: client.port })).catch(() => undefined)
    if (!to || isClosed) return
    const flow = flows.get(key) ?? start(key, client, to)
    flow.unanswered++
    flow.idle.refresh()
    flow.socket.then((socket) => socket.send(message, to.address.port, to.address.host, () => {})).catch(() => drop(key))
  })
  return {
    port: server.address().port,
    close() {
      isClosed = true
      for (const key of flows.keys()) drop(key)
      server.close()
    },
  }
}
