/**
 * Handles port forwarding to a Pod (kubelet/pkg/cri/streaming/portforward). Each TCP connection uses a data stream and an error stream.
 * They run over SPDY/3.1, directly or tunneled in a WebSocket, or over numbered WebSocket channels.
 */

import { CodedError, messageOf } from '../../base/errors.js'
import type { Stream } from '../../kernel/stream.js'
import { ApiError, badRequest } from '../api/meta/status.js'
import { ByteQueue } from '../http/byte-queue.js'
import { runChannels } from '../http/channels.js'
import type { ByteDuplex, HttpRequest, HttpResponse, MessageSocket } from '../http/listener.js'
import { offeredProtocols } from '../http/negotiate.js'
import { type SpdyStream, serveSpdy } from '../http/spdy.js'
import { acceptSpdy, requestsSpdy, tunnel } from '../http/upgrade.js'
import { type Backend, chunksOf } from './backend.js'
import type { PodName } from './protocol.js'

export const spdyProtocol = 'portforward.k8s.io'
export const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io'
const channelProtocols = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io', '']

/** One stream to the client. */
interface Output {
  send(bytes: Uint8Array): Promise<void>
  end(): Promise<void>
}

/** The client's side of one connection. `received` is its input, `data` gets the Pod's output, and `error` gets error messages. */
interface ClientSide {
  readonly received: AsyncIterable<Uint8Array>
  readonly data: Output
  readonly error: Output
}

const encoder = new TextEncoder()

/** Each of `portLists` is comma-separated. They are used only with numbered channels. Throws ApiError 400 or 403. */
export function servePortForward(
  { kubelet, compression }: Backend,
  pod: PodName,
  portLists: readonly string[],
  incoming: HttpRequest,
): HttpResponse {
  const connections = new Connections(kubelet, pod, incoming.signal)
  const runSpdy = async (duplex: ByteDuplex): Promise<void> => {
    await serveSpdy(duplex, compression, pairs(connections))
    await connections.close()
  }
  if (requestsSpdy(incoming)) return acceptSpdy(incoming, [spdyProtocol], runSpdy)
  if (incoming.upgrade !== 'websocket') throw badRequest('Upgrade request required')
  const offered = offeredProtocols(incoming.headers)
  if (offered.includes(tunnelProtocol))
    return {
      type: 'websocket',
      protocol: tunnelProtocol,
      headers: {},
      run: (socket) => runSpdy(tunnel(socket)),
    }
  const protocol = offered.length === 0 ? '' : offered.find((one) => channelProtocols.includes(one))
  if (protocol === undefined)
    throw new ApiError(403, 'Forbidden', `unable to negotiate a subprotocol: client offers [${offered.join(' ')}]`)
  const ports = portsOf(portLists)
  return { type: 'websocket', protocol, headers: {}, run: (socket) => runNumbered(socket, ports, connections) }
}

type Chunk = { readonly bytes: Uint8Array }

/** The connections of one client. */
class Connections {
  readonly #kubelet: Backend['kubelet']
  readonly #pod: PodName
  readonly #signal: AbortSignal
  readonly #open = new Set<Stream<Chunk, Chunk>>()
  readonly #uploads = new Map<Stream<Chunk, Chunk>, Promise<void>>()

  constructor(kubelet: Backend['kubelet'], pod: PodName, signal: AbortSignal) {
    this.#kubelet = kubelet
    this.#pod = pod
    this.#signal = signal
    // A single listener, because a client may forward any number of connections. An upload that is complete is still delivered.
    signal.addEventListener('abort', () => {
      for (const stream of this.#uploads.keys()) stream.close(new CodedError('Cancelled', 'the client disconnected'))
      for (const stream of this.#open) stream.close()
    })
  }

  /** Copies data between the client and a Pod's port until both have ended. */
  async forward(port: number, { received, data, error }: ClientSide): Promise<void> {
    try {
      this.#signal.throwIfAborted()
      const stream = this.#kubelet.stream('dial', { ...this.#pod, port, localhost: true })
      const sending = upload(received, stream).then(() => void this.#uploads.delete(stream))
      this.#uploads.set(stream, sending)
      this.#open.add(stream)
      void stream.closed.then(() => this.#open.delete(stream))
      // Output for a client that has closed is discarded, so that its input is still delivered.
      for await (const { bytes } of stream) await data.send(bytes).catch(() => {})
      await data.end().catch(() => {})
      await Promise.race([sending, stream.closed])
    } catch (problem) {
      await error.send(encoder.encode(`error forwarding port ${port} to pod ${this.#pod.pod}: ${messageOf(problem)}`)).catch(() => {})
      await data.end().catch(() => {})
    }
    await error.end().catch(() => {})
  }

  /** Call it when the client has closed. Each connection closes once the kubelet has all its input. */
  async close(): Promise<void> {
    await Promise.all([...this.#open].map((stream) => Promise.resolve(this.#uploads.get(stream)).then(() => stream.close())))
  }
}

async function upload(received: AsyncIterable<Uint8Array>, stream: Stream<Chunk, Chunk>): Promise<void> {
  try {
    for await (const message of received) for (const bytes of chunksOf(message)) await stream.send({ bytes })
    stream.end()
  } catch {
    // Report no error, because kubectl stops all forwarding when one connection reports one.
    stream.close()
  }
}

/** Pairs a connection's two streams by their request ID. The client opens the error stream first. */
function pairs(connections: Connections): (stream: SpdyStream) => void {
  const waiting = new Map<string, SpdyStream>()
  return (stream) => {
    const id = stream.headers.get('requestid') ?? String(stream.headers.get('streamtype') === 'data' ? stream.id - 2 : stream.id)
    const other = waiting.get(id)
    if (!other) {
      waiting.set(id, stream)
      return
    }
    waiting.delete(id)
    const [data, error] = stream.headers.get('streamtype') === 'data' ? [stream, other] : [other, stream]
    void connections.forward(Number(data.headers.get('port')), { received: data.received, data, error })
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
async function runNumbered(socket: MessageSocket, ports: readonly number[], connections: Connections): Promise<void> {
  await runChannels(socket, {
    async run(io) {
      const queues = ports.map(() => new ByteQueue())
      // These channels have no half-close, so the end of the pod's side ends the connection.
      const output = (channel: number): Output => ({
        send: (bytes) => io.send(channel, bytes),
        end: async () => queues[channel >> 1]?.end(),
      })
      for (const [i, port] of ports.entries())
        for (const channel of [2 * i, 2 * i + 1]) await io.send(channel, new Uint8Array([port & 255, port >> 8])).catch(() => {})
      const distribute = async (): Promise<void> => {
        for await (const received of io.receive) if (received.type === 'data') await queues[received.channel / 2]?.put(received.bytes)
        for (const queue of queues) queue.end()
        await connections.close()
      }
      distribute().catch((error: unknown) => {
        for (const queue of queues) queue.end(error)
      })
      await Promise.all(
        ports.map((port, i) =>
          connections.forward(port, { received: queues[i] as ByteQueue, data: output(2 * i), error: output(2 * i + 1) }),
        ),
      )
    },
  })
}
