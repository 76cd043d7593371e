/**
 * pods/portforward: TCP connections to a pod's ports, as pairs of streams (data and error) over SPDY/3.1, bare or inside a
 * WebSocket, or as numbered channels of a WebSocket (kubelet/pkg/cri/streaming/portforward).
 */

import { ApiError, badRequest } from '../api/meta/status.js'
import { messageOf } from '../base/errors.js'
import { ByteQueue } from '../http/byte-queue.js'
import { runChannels } from '../http/channels.js'
import type { Incoming, MessageSocket, Reply } from '../http/listener.js'
import { offeredProtocols } from '../http/negotiate.js'
import { type SpdyStream, serveSpdy } from '../http/spdy.js'
import { asksForSpdy, spdyReply, tunnel } from '../http/upgrade.js'
import type { Backend } from './backend.js'
import type { PodName } from './protocol.js'

export const spdyProtocol = 'portforward.k8s.io'
export const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io'
const channelProtocols = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io', '']

/** One direction to the client. */
interface Outlet {
  send(bytes: Uint8Array): Promise<void>
  end(): Promise<void>
}

/** One forwarded connection: the client's bytes, and where the pod's bytes and what goes wrong are told. */
type Forward = (port: number, received: AsyncIterable<Uint8Array>, data: Outlet, error: Outlet) => Promise<void>

const encoder = new TextEncoder()

/** `portLists` are comma-separated, and used only with numbered channels. Throws ApiError 400 and 403. */
export function portForwardReply({ kubelet, compression }: Backend, pod: PodName, portLists: readonly string[], incoming: Incoming): Reply {
  const whenGone = afterAbort(incoming.signal)
  const forward: Forward = (port, received, data, error) => carry(kubelet, { ...pod, port }, { received, data, error }, whenGone)
  if (asksForSpdy(incoming)) return spdyReply(incoming, [spdyProtocol], (duplex) => serveSpdy(duplex, compression, pairs(forward)))
  if (incoming.upgrade !== 'websocket') throw badRequest('Upgrade request required')
  const offered = offeredProtocols(incoming.headers)
  if (offered.includes(tunnelProtocol))
    return {
      type: 'websocket',
      protocol: tunnelProtocol,
      headers: {},
      run: (socket) => serveSpdy(tunnel(socket), compression, pairs(forward)),
    }
  const protocol = offered.length === 0 ? '' : offered.find((one) => channelProtocols.includes(one))
  if (protocol === undefined)
    throw new ApiError(403, 'Forbidden', `unable to negotiate a subprotocol: client offers [${offered.join(' ')}]`)
  const ports = portsOf(portLists)
  return { type: 'websocket', protocol, headers: {}, run: (socket) => runNumbered(socket, ports, forward) }
}

/** Calls `action` once the client is gone. The result cancels that. */
type WhenGone = (action: () => void) => () => void

/** Shares one listener, because a client forwards any number of connections. */
function afterAbort(signal: AbortSignal): WhenGone {
  const actions = new Set<() => void>()
  signal.addEventListener('abort', () => {
    for (const action of actions) action()
  })
  return (action) => {
    if (signal.aborted) action()
    else actions.add(action)
    return () => void actions.delete(action)
  }
}

/** Carries bytes between a client and a port of the pod until either has ended. */
async function carry(
  kubelet: Backend['kubelet'],
  to: PodName & { readonly port: number },
  { received, data, error }: { readonly received: AsyncIterable<Uint8Array>; readonly data: Outlet; readonly error: Outlet },
  whenGone: WhenGone,
): Promise<void> {
  try {
    const stream = kubelet.stream('dial', { ...to, localhost: true })
    const sending = (async () => {
      try {
        for await (const bytes of received) await stream.send({ bytes })
        stream.end()
        // Not earlier, so that the pod gets everything that the client sent.
        void stream.closed.then(whenGone(() => stream.close()))
      } catch {
        // No error: kubectl stops forwarding altogether when one connection reports one.
        stream.close()
      }
    })()
    for await (const { bytes } of stream) await data.send(bytes)
    await data.end()
    await Promise.race([sending, stream.closed])
    await error.end()
    return
  } catch (problem) {
    await error.send(encoder.encode(`error forwarding port ${to.port} to pod ${to.pod}: ${messageOf(problem)}`)).catch(() => {})
  }
  await data.end().catch(() => {})
  await error.end().catch(() => {})
}

/** Joins a connection's two streams by their request id; the error stream comes first. */
function pairs(forward: Forward): (stream: SpdyStream) => void {
  const waiting = new Map<string, SpdyStream>()
  return (stream) => {
    const id = stream.headers.get('requestid') ?? String(stream.headers.get('streamtype') === 'data' ? stream.id - 2 : stream.id)
    const other = waiting.get(id)
    if (!other) return void waiting.set(id, stream)
    waiting.delete(id)
    const [data, error] = stream.headers.get('streamtype') === 'data' ? [stream, other] : [other, stream]
    void forward(Number(data.headers.get('port')), data.received, data, error)
  }
}

/** Throws ApiError 400. */
export function portsOf(lists: readonly string[]): number[] {
  const texts = lists.flatMap((text) => text.split(','))
  if (texts.length === 0) throw badRequest('query parameter "port" is required')
  return texts.map((text) => {
    const port = Number(text)
    if (!Number.isInteger(port) || port < 1 || port > 65_535) throw badRequest(`unable to parse ${JSON.stringify(text)} as a port`)
    return port
  })
}

/** Two channels a port: 2i for data, 2i + 1 for its error; each begins with the port in two bytes, low one first. */
async function runNumbered(socket: MessageSocket, ports: readonly number[], forward: Forward): Promise<void> {
  await runChannels(socket, {
    async run(io) {
      const queues = ports.map(() => new ByteQueue())
      // These channels have no half-close, so the end of the pod's side ends the connection.
      const outlet = (channel: number): Outlet => ({
        send: (bytes) => io.send(channel, bytes),
        end: async () => queues[channel >> 1]?.end(),
      })
      for (const [i, port] of ports.entries())
        for (const channel of [2 * i, 2 * i + 1]) await io.send(channel, new Uint8Array([port & 255, port >> 8]))
      const distribute = async (): Promise<void> => {
        for await (const received of io.receive) if (received.type === 'data') await queues[received.channel / 2]?.put(received.bytes)
        for (const queue of queues) queue.end()
      }
      distribute().catch((error: unknown) => {
        for (const queue of queues) queue.end(error)
      })
      await Promise.all(ports.map((port, i) => forward(port, queues[i] as ByteQueue, outlet(2 * i), outlet(2 * i + 1))))
    },
  })
}
