/** Writes an HttpResponse to the client. Buffered bodies are gzipped if the client accepts it, and streams respect backpressure. */

import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { Feed, later, over } from '../../../base/feed.js'
import type { HttpRequest, HttpResponse } from '../listener.js'
import { gzipMembers } from './gzip-members.js'
import type { Headers, ResponseWriter } from './response-writer.js'

/** Only larger bodies are compressed (apiserver writers.go defaultGzipThresholdBytes). */
const gzipFromBytes = 128 * 1024
const gzipLevel = 1
/** A watch with a backlog yields to other requests after this many chunks. */
const chunksPerTurn = 16
const pack = promisify(gzip)

/** The number of responses that this thread is streaming. */
let openStreams = 0

/** Writes any response but an upgrade. A stream runs until it ends, the client disconnects or `closing` is aborted. */
export async function sendResponse(
  incoming: HttpRequest,
  writer: ResponseWriter,
  response: HttpResponse,
  closing: AbortSignal,
): Promise<void> {
  switch (response.type) {
    case 'whole':
      return shouldCompress(incoming, response) ? sendCompressed(writer, response) : sendWhole(writer, response)
    case 'stream': {
      const output = response.isCompressible && listsGzip(incoming) ? compressing(writer) : writer
      const sending =
        response.chunks instanceof Feed
          ? sendFeed(incoming, output, { ...response, chunks: response.chunks }, closing)
          : sendStream(incoming, output, response, closing)
      openStreams++
      return sending.finally(() => openStreams--)
    }
    case 'cut':
      return writer.cut()
    default:
      writer.whole(400, { 'content-type': 'text/plain' }, 'Upgrade request required\n')
  }
}

type Whole = Extract<HttpResponse, { type: 'whole' }>

/** Writes a buffered response as it is. */
export const sendWhole = (writer: ResponseWriter, { status, headers, body }: Whole): void => end(writer, status, headers, body)

const shouldCompress = (incoming: HttpRequest, { headers, body }: Whole): boolean =>
  Buffer.byteLength(body) > gzipFromBytes && listsGzip(incoming) && !('content-encoding' in headers)

async function sendCompressed(writer: ResponseWriter, { status, headers, body }: Whole): Promise<void> {
  const packed = await pack(body, { level: gzipLevel })
  if (writer.isGone) return
  end(writer, status, gzipHeaders(headers), packed)
}

function gzipHeaders(headers: Headers): Headers {
  return { ...headers, 'content-encoding': 'gzip', vary: [headers['vary'] ?? [], 'Accept-Encoding'].flat().join(', ') }
}

/** As upstream, an entry with a weight, such as `gzip;q=0`, does not count. */
const listsGzip = ({ headers }: HttpRequest): boolean =>
  headers['accept-encoding']?.split(',').some((one) => one.trim() === 'gzip') === true

type StreamWriter = Pick<ResponseWriter, 'begin' | 'write' | 'finish' | 'cut'>

function compressing(writer: StreamWriter): StreamWriter {
  return {
    begin: (status, headers) => writer.begin(status, gzipHeaders(headers)),
    // Compression blocks the thread, so other requests get a turn after each large chunk.
    write: (chunk) =>
      writer.write(gzipMembers(chunk)) ?? (chunk.length > gzipFromBytes ? new Promise<void>((resolve) => deferSend(resolve)) : undefined),
    finish: () => writer.finish(),
    cut: () => writer.cut(),
  }
}

function end(writer: ResponseWriter, status: number, headers: Headers, body: string | Uint8Array): void {
  const hasBody = status !== 204 && status !== 304
  writer.whole(status, hasBody ? { ...headers, 'content-length': String(Buffer.byteLength(body)) } : headers, body)
}

/** Like sendStream(), but sends available chunks synchronously, without a promise for each. */
function sendFeed(
  incoming: HttpRequest,
  writer: StreamWriter,
  { status, headers, chunks, isResumable }: Extract<HttpResponse, { type: 'stream' }> & { readonly chunks: Feed<string | Uint8Array> },
  closing: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    let isOver = false
    const end = (how: 'finish' | 'cut'): void => {
      isOver = true
      closing.removeEventListener('abort', wake)
      incoming.signal.removeEventListener('abort', wake)
      chunks.close()
      if (how === 'cut') incoming.abort()
      writer[how]()
      resolve()
    }
    const send = (): void => {
      if (isOver) return
      try {
        for (let sent = 0; ; sent++) {
          if (sent === chunksPerTurn) return wake()
          if (closing.aborted) return end(isResumable ? 'finish' : 'cut')
          if (incoming.signal.aborted) return end('cut')
          const next = chunks.take(wake)
          if (next === later) return
          if (next === over) return end('finish')
          const room = writer.write(next)
          if (room) {
            void room.then(send)
            return
          }
        }
      } catch {
        // The head has been sent, so breaking the connection is the only way to signal the error.
        end('cut')
      }
    }
    const wake = (): void => deferSend(send)
    closing.addEventListener('abort', wake, { once: true })
    incoming.signal.addEventListener('abort', wake, { once: true })
    writer.begin(status, headers)
    send()
  })
}

/** The watches woken in this tick. They send in one setImmediate, so that events that arrived together share a chunk. */
const woken: (() => void)[] = []

function deferSend(send: () => void): void {
  if (woken.push(send) > 1) return
  setImmediate(() => {
    for (const one of woken.splice(0)) one()
  })
}

/** See Listening. The woken watches write in the next turn, and node:http2 passes their frames to the socket early in the turn after it. */
export async function afterStreams(): Promise<void> {
  if (openStreams > 0) await new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
}

async function sendStream(
  incoming: HttpRequest,
  writer: StreamWriter,
  { status, headers, chunks, isResumable }: Extract<HttpResponse, { type: 'stream' }>,
  closing: AbortSignal,
): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]()
  writer.begin(status, headers)
  let leave = (): void => {}
  const end = (): void => leave()
  incoming.signal.addEventListener('abort', end, { once: true })
  closing.addEventListener('abort', end, { once: true })
  // A new promise for each wait. Racing against one long-lived promise would leak a reaction per chunk.
  const orGone = <T>(work: Promise<T>): Promise<T | 'gone'> =>
    new Promise((resolve, reject) => {
      leave = () => resolve('gone')
      work.then(resolve, reject)
    })
  try {
    while (!incoming.signal.aborted && !closing.aborted) {
      const next = await orGone(iterator.next())
      if (next === 'gone') break
      if (next.done) {
        closing.removeEventListener('abort', end)
        return writer.finish()
      }
      const room = writer.write(next.value)
      if (room) await orGone(room)
    }
  } catch {
    // The head has been sent, so breaking the connection is the only way to signal the error.
  }
  closing.removeEventListener('abort', end)
  incoming.abort()
  // The abort signal releases a generator that is waiting for its source, so there is no need to await it.
  abandon(iterator)
  if (closing.aborted && isResumable) writer.finish()
  else writer.cut()
}

/** Releases the stream of a response that will not be sent. */
export function discard(response: HttpResponse): void {
  if (response.type !== 'stream') return
  if (response.chunks instanceof Feed) response.chunks.close()
  else abandon(response.chunks[Symbol.asyncIterator]())
}

function abandon(iterator: AsyncIterator<unknown>): void {
  Promise.resolve(iterator.return?.()).catch(() => {})
}
