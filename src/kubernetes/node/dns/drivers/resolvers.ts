/** Queries other DNS servers, one after another until one responds. */
import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { connectNetwork, dialPodNetwork } from '../../network/drivers/client.js'
import { contains, ipv4Range } from '../../network/ipam.js'
import { parseResolvConf } from '../../network/resolv-conf.js'
import type { DnsConfig } from '../config.js'
import type { Upstream } from '../sockets.js'
import { frameOf, readFrames } from './frames.js'

const port = 53
const responseTimeoutMs = 2_000

type Server = Exclude<Upstream, 'host'>

export interface ResolversOptions {
  /** The host's resolvers. Defaults to those currently in /etc/resolv.conf. */
  readonly servers?: readonly Server[] | undefined
  /** Servers that are never queried, namely this one. */
  readonly except: readonly Server[]
  readonly podNetwork?: DnsConfig['podNetwork']
}

/** Returns the first response to a query, or undefined if no server responds. The caller must give the query a fresh ID. */
export async function queryResolvers(
  message: Uint8Array,
  protocol: 'udp' | 'tcp',
  upstreams: readonly Upstream[],
  { servers, except, podNetwork }: ResolversOptions,
): Promise<Uint8Array | undefined> {
  for (const upstream of upstreams)
    for (const server of upstream === 'host' ? (servers ?? (await hostResolvers())) : [upstream]) {
      if (except.some(({ ip, port }) => ip === server.ip && port === server.port)) continue
      const isInside = upstream !== 'host' && podNetwork?.ranges.some((range) => contains(ipv4Range(range), server.ip))
      const response = await (podNetwork && isInside
        ? queryInCluster(message, protocol, server, podNetwork.socket).catch(() => undefined)
        : protocol === 'udp'
          ? queryByUdp(message, server)
          : queryByTcp(message, connect(server.port, server.ip)))
      if (response) return response
    }
  return undefined
}

/** Reads the file each time, because the resolvers change when the host moves to another network. */
async function hostResolvers(): Promise<Server[]> {
  return parseResolvConf(await readFile('/etc/resolv.conf', 'utf8').catch(() => '')).nameservers.map((ip) => ({ ip, port }))
}

async function queryInCluster(
  message: Uint8Array,
  protocol: 'udp' | 'tcp',
  { ip: host, port }: Server,
  socket: string,
): Promise<Uint8Array | undefined> {
  if (protocol === 'tcp') return queryByTcp(message, await dialPodNetwork(socket, { host, port }, AbortSignal.timeout(responseTimeoutMs)))
  const datagram = Buffer.from(message).toString('base64')
  const response = Buffer.from(
    await connectNetwork(socket).query('exchange', { host, port, datagram, timeoutMs: responseTimeoutMs }),
    'base64',
  )
  return isResponseTo(message, response) ? response : undefined
}

const isResponseTo = (message: Uint8Array, response: Uint8Array): boolean =>
  response.length >= 12 && response[0] === message[0] && response[1] === message[1] && ((response[2] ?? 0) & 0x80) !== 0

function queryByUdp(message: Uint8Array, server: Server): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(server.ip.includes(':') ? 'udp6' : 'udp4')
    let hasEnded = false
    const end = (response?: Uint8Array) => {
      if (hasEnded) return
      hasEnded = true
      clearTimeout(timer)
      socket.removeAllListeners('message').close()
      resolve(response)
    }
    const timer = setTimeout(end, responseTimeoutMs)
    socket.on('error', () => end())
    // A connected socket receives only from this server, and reports a closed port at once. Without a route, connect() emits 'error'.
    socket.once('connect', () => socket.send(message, (error) => error && end()))
    socket.connect(server.port, server.ip)
    socket.on('message', (response) => {
      if (isResponseTo(message, response)) end(response)
    })
  })
}

function queryByTcp(message: Uint8Array, socket: Socket): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    socket.setTimeout(responseTimeoutMs)
    const end = (response?: Uint8Array) => {
      socket.destroy()
      resolve(response)
    }
    readFrames(socket, (response) => {
      if (isResponseTo(message, response)) end(response)
    })
    socket
      .on('timeout', () => end())
      .on('error', () => end())
      .on('close', () => resolve(undefined))
    socket.write(frameOf(message))
  })
}
