/**
 * The Forwarder port as a userspace proxy: one listener for each address in the table, and one outgoing connection for each accepted one.
 * It needs no root and works on every OS, at the cost of two copies through this thread. The client's source address is preserved if it is
 * a loopback address, as all addresses of this network are.
 */

import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { resetSocket } from '../../../../base/tcp-reset.js'
import type { Balancer } from '../balancer.js'
import { type Forward, forwardKey, type Target } from '../forward.js'
import type { Forwarder, ForwardProblem } from '../forwarder.js'
import type { Address } from '../protocol.js'
import { openPortMap, type PortMap } from './port-map.js'
import { splice } from './relay.js'

const connectTimeoutMs = 5_000
const attemptsMax = 3
const udpIdleMs = 60_000
/** The maximum number of UDP clients per address. Datagrams from further clients are dropped, as with a full conntrack table. */
const udpClientsMax = 4_096

interface Listener {
  forward: Forward
  readonly boundPort: () => number
  update(): void
  close(): Promise<void>
}

export interface UserspaceOptions {
  /** A monotonic clock in milliseconds. */
  readonly now: () => number
  /** Directory of the port map, on hosts that need one. */
  readonly portMap?: string | undefined
}

interface Routing {
  readonly balancer: Balancer
  readonly now: () => number
  readonly ports: PortMap
}

export function createUserspaceForwarder({ now, portMap }: UserspaceOptions): Forwarder {
  const ports = openPortMap(portMap)
  const unmap = new WeakMap<Listener, () => void>()
  const listeners = new Map<string, Listener>()
  const connections = new Set<Socket>()
  let applying: Promise<unknown> = Promise.resolve()

  async function applyNow(table: readonly Forward[], balancer: Balancer): Promise<ForwardProblem[]> {
    const wanted = new Map(table.map((forward) => [forwardKey(forward), forward]))
    await Promise.all(
      [...listeners]
        .filter(([key]) => !wanted.has(key))
        .map(async ([key, listener]) => {
          listeners.delete(key)
          unmap.get(listener)?.()
          await listener.close()
        }),
    )
    const problems: ForwardProblem[] = []
    await Promise.all(
      [...wanted].map(async ([key, forward]) => {
        const known = listeners.get(key)
        if (known) {
          known.forward = forward
          return known.update()
        }
        try {
          const routing = { balancer, now, ports }
          const listener = await (forward.protocol === 'TCP' ? listenTcp(forward, routing, connections) : listenUdp(forward, routing))
          listeners.set(key, listener)
          unmap.set(listener, ports.record(forward.protocol, addressOf(forward), listener.boundPort()))
        } catch (error) {
          const { code = 'Unknown', message } = error as NodeJS.ErrnoException
          problems.push({ forward, code, message })
        }
      }),
    )
    return problems
  }
  return {
    apply(table, balancer) {
      const result = applying.then(() => applyNow(table, balancer))
      applying = result.catch(() => {})
      return result
    },
    inspect: () => ({ listening: listeners.size, connections: connections.size }),
    async close() {
      await applying
      for (const listener of listeners.values()) await listener.close()
      listeners.clear()
      for (const connection of connections) connection.destroy()
    },
  }
}

const addressOf = ({ ip, port }: Target | Forward): Address => ({ host: ip, port })

async function listenTcp(forward: Forward, routing: Routing, connections: Set<Socket>): Promise<Listener> {
  const listener: Listener = {
    forward,
    boundPort: () => (server.address() as AddressInfo).port,
    update() {},
    // Open connections continue, so this does not wait for the 'close' event.
    close: async () => void server.close(),
  }
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) => {
    connections.add(client)
    client.once('close', () => connections.delete(client)).on('error', () => client.destroy())
    void serveTcp(client, listener, routing)
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen({ ...routing.ports.bindAddress(addressOf(forward)), exclusive: true }, () => {
      server.off('error', reject)
      server.on('error', () => {})
      resolve()
    })
  })
  return listener
}

/** Connects to an endpoint, trying others on failure, and splices it to the client. */
async function serveTcp(client: Socket, listener: Listener, { balancer, now, ports }: Routing): Promise<void> {
  const clientIp = client.remoteAddress ?? ''
  const failed = new Set<Target>()
  for (let attempt = 0; attempt < attemptsMax && !client.destroyed; attempt++) {
    const target = balancer.pick(listener.forward, clientIp, now(), failed)
    if (!target) break
    const to = ports.resolve('TCP', addressOf(target))
    if (isLoop(listener.forward, to)) break
    try {
      return splice(client, await dial(to, clientIp))
    } catch {
      failed.add(target)
    }
  }
  resetSocket(client)
}

function dial({ host: ip, port }: Address, clientIp: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const keepsSource = clientIp.startsWith('127.') && ip.startsWith('127.')
    const socket = connect({ host: ip, port, allowHalfOpen: true, noDelay: true, ...(keepsSource ? { localAddress: clientIp } : {}) })
    const timer = setTimeout(() => socket.destroy(new Error('timeout')), connectTimeoutMs)
    socket.once('connect', () => {
      clearTimeout(timer)
      socket.off('error', reject)
      resolve(socket)
    })
    socket.once('error', (error) => {
      clearTimeout(timer)
      reject(error)
    })
  })
}

/** With a port map, a pod that is not listening yet resolves to the same port of 127.0.0.1, which may be the forward itself. */
const isLoop = (forward: Forward, { host, port }: Address): boolean => forward.ip === host && forward.port === port

interface UdpClient {
  readonly socket: UdpSocket
  readonly target: Target
  lastAt: number
}

async function listenUdp(forward: Forward, { balancer, now, ports }: Routing): Promise<Listener> {
  const server = createSocket('udp4')
  const clients = new Map<string, UdpClient>()
  const drop = (key: string) => {
    clients.get(key)?.socket.close()
    clients.delete(key)
  }
  const sweep = setInterval(() => {
    for (const [key, { lastAt }] of clients) if (now() - lastAt > udpIdleMs) drop(key)
  }, udpIdleMs / 4).unref()
  const listener: Listener = {
    forward,
    boundPort: () => server.address().port,
    /** Drops clients whose endpoint is gone, so that their next datagram picks a new one. Upstream clears conntrack entries for this. */
    update() {
      for (const [key, { target }] of clients)
        if (!listener.forward.targets.some(({ ip, port }) => ip === target.ip && port === target.port)) drop(key)
    },
    close() {
      clearInterval(sweep)
      for (const key of [...clients.keys()]) drop(key)
      return new Promise((resolve) => server.close(() => resolve()))
    },
  }
  server.on('message', (message, from) => {
    const key = `${from.address}:${from.port}`
    let client = clients.get(key)
    if (!client) {
      const target = clients.size < udpClientsMax ? balancer.pick(listener.forward, from.address, now()) : undefined
      if (!target) return
      const socket = createSocket('udp4')
      client = { socket, target, lastAt: now() }
      clients.set(key, client)
      socket.on('message', (answer) => server.send(answer, from.port, from.address))
      socket.on('error', () => drop(key))
      if (from.address.startsWith('127.') && target.ip.startsWith('127.')) socket.bind(0, from.address)
    }
    client.lastAt = now()
    const to = ports.resolve('UDP', addressOf(client.target))
    if (!isLoop(forward, to)) client.socket.send(message, to.port, to.host, () => {})
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    const { host, port } = ports.bindAddress(addressOf(forward))
    server.bind({ address: host, port, exclusive: true }, () => {
      server.off('error', reject)
      server.on('error', () => {})
      resolve()
    })
  })
  return listener
}
