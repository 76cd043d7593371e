/** Runs a ChannelSession over SPDY/3.1. The client opens one stream per channel and names it in the streamType header. */

import { ByteQueue } from './byte-queue.js'
import type { ChannelSession } from './channels.js'
import type { CreateHeaderCompression, HttpRequest, HttpResponse } from './listener.js'
import { type SpdyStream, serveSpdy } from './spdy.js'
import { acceptSpdy } from './upgrade.js'

/** v5 is for WebSockets only. */
const protocols = ['v4.channel.k8s.io', 'v3.channel.k8s.io', 'v2.channel.k8s.io', 'channel.k8s.io']
const channels = ['stdin', 'stdout', 'stderr', 'error', 'resize']

type Received =
  { readonly type: 'data'; readonly channel: number; readonly bytes: Uint8Array } | { readonly type: 'close'; readonly channel: number }

/** The session starts when the client has opened a stream of each of `streamTypes`. */
export function acceptSpdyChannels(
  session: ChannelSession,
  streamTypes: readonly string[],
  incoming: HttpRequest,
  compression: CreateHeaderCompression,
): HttpResponse {
  return acceptSpdy(incoming, protocols, async (duplex, protocol) => {
    // Protocols before v3 have no resize stream.
    const expected = streamTypes.filter((name) => name !== 'resize' || protocol === 'v4.channel.k8s.io' || protocol === 'v3.channel.k8s.io')
    const streams = new Map<string, SpdyStream>()
    let running: Promise<void> | undefined
    const served: Promise<void> = serveSpdy(duplex, compression, (stream) => {
      streams.set(stream.headers.get('streamtype') ?? '', stream)
      if (running || !expected.every((name) => streams.has(name))) return
      running = runSession(session, streams, protocol, served).then(
        () => duplex.end(),
        () => duplex.destroy(),
      )
    })
    await served
    await running
  })
}

/** `served` settles when the connection has ended. */
async function runSession(
  session: ChannelSession,
  streams: ReadonlyMap<string, SpdyStream>,
  protocol: string,
  served: Promise<void>,
): Promise<void> {
  const merged = new Merged()
  const take = (name: string): Promise<void> | undefined => {
    const stream = streams.get(name)
    return stream && merged.take(channels.indexOf(name), stream.received)
  }
  const stdin = take('stdin')
  // The client has left when it resets a stream or ends the connection. Its stdin may still be queued then.
  void Promise.all([stdin, take('resize'), untilEnd(streams.get('error')?.received), served])
    .catch(() => stdin?.catch(() => {}))
    .then(() => merged.end())
  await session.run({
    protocol,
    send: async (channel, bytes) => {
      if (bytes.length > 0) await streams.get(channels[channel] ?? '')?.send(bytes)
    },
    receive: merged,
  })
  for (const stream of streams.values()) await stream.end()
}

async function untilEnd(received: AsyncIterable<Uint8Array> | undefined): Promise<void> {
  for await (const _bytes of received ?? []);
}

/** Merges the input of several channels in arrival order. */
class Merged implements AsyncIterable<Received> {
  readonly #order: Received[] = []
  readonly #bell = new ByteQueue()

  async take(channel: number, received: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const bytes of received) await this.#push({ type: 'data', channel, bytes }, bytes)
    await this.#push({ type: 'close', channel }, new Uint8Array(1))
  }

  end(): void {
    this.#bell.end()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Received> {
    for await (const _bytes of this.#bell) {
      const next = this.#order.shift()
      if (next) yield next
    }
  }

  #push(received: Received, weight: Uint8Array): Promise<void> {
    if (!this.#bell.isEnded) this.#order.push(received)
    return this.#bell.put(weight)
  }
}
