/**
 * Handles port forwarding to a Pod (kubelet/pkg/cri/streaming/portforward). Each TCP connection uses a data stream and an error stream.
 * They run over SPDY/3.1, directly or tunneled in a WebSocket, or over numbered WebSocket channels.
 */

import { ApiError, badRequest } from '../api/meta/status.js'
import { messageOf } from '../base/errors.js'
import { ByteQueue } from '../http/byte-queue.js'
import { runChannels } from '../http/channels.js'
import type { HttpRequest, HttpResponse, MessageSocket } from '../http/listener.js'
import { offeredProtocols } from '../http/negotiate.js'
import { type SpdyStream, serveSpdy } from '../http/spdy.js'
import { acceptSpdy, requestsSpdy, tunnel } from '../http/upgrade.js'
import type { Backend } from './backend.js'
import type { PodName } from './protocol.js'

export const spdyProtocol = 'portforward.k8s.io'
export const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io'
const channelProtocols = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io', '']

/** One stream to the client. */
interface Output {
  send(bytes: Uint8Array): Promise<void>
  end(): Promise<void>
}

/** Forwards one connection. `received` is the client's input, `data` gets the Pod's output, and `error` gets error messages. */
type Forward = (port: number, received: AsyncIterable<Uint8Array>, data: Output, error: Output) => Promise<void>

const encoder = new TextEncoder()

/** Each of `portLists` is comma-separated. They are used only with numbered channels. Throws ApiError 400 or 403. */
export function servePortForward(
  { kubelet, compression }: Backend,
  pod: PodName,
  portLists: readonly string[],
  incoming: HttpRequest,
): HttpResponse {
  const whenGone = afterAbort(incoming.signal)
  const forward: Forward = (port, received, data, error) =>
    forwardConnection(kubelet, { ...pod, port }, { received, data, error }, whenGone)
  if (requestsSpdy(incoming)) return acceptSpdy(incoming, [spdyProtocol], (duplex) => serveSpdy(duplex, compression, pairs(forward)))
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

/** Calls `action` when the client disconnects. Returns a function that cancels this. */
type WhenGone = (action: () => void) => () => void

/** Uses a single abort listener, because a client may forward any number of connections. */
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

/** Copies data between the client and a Pod's port until either side ends. */
async function forwardConnection(
  kubelet: Backend['kubelet'],
  to: PodName & { readonly port: number },
  { received, data, error }: { readonly received: AsyncIterable<Uint8Array>; readonly data: Output; readonly error: Output },
  whenGone: WhenGone,
): Promise<void> {
  try {
    const stream = kubelet.stream('dial', { ...to, localhost: true })
    const sending = (async () => {
      try {
        for await (const bytes of received) await stream.send({ bytes })
        stream.end()
        // Close on disconnect only from here on, so that the Pod first gets everything that the client sent.
        void stream.closed.then(whenGone(() => stream.close()))
      } catch {
        // Report no error, because kubectl stops all forwarding when one connection reports one.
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

/** Pairs a connection's two streams by their request ID. The client opens the error stream first. */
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

/** Port i uses channel 2i for data and 2i + 1 for errors. Each channel starts with the port as a little-endian uint16. */
async function runNumbered(socket: MessageSocket, ports: readonly number[], forward: Forward): Promise<void> {
  await runChannels(socket, {
    async run(io) {
      const queues = ports.map(() => new ByteQueue())
      // These channels have no half-close, so the end of the pod's side ends the connection.
      const output = (channel: number): Output => ({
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
      await Promise.all(ports.map((port, i) => forward(port, queues[i] as ByteQueue, output(2 * i), output(2 * i + 1))))
    },
  })
}
