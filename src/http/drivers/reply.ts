/** Replies to bytes: whole bodies compressed when asked for, streams under backpressure. */
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { Feed, later, over } from '../../base/feed.js'
import type { Incoming, Reply } from '../listener.js'
import type { Headers, Outlet } from './outlet.js'

/** Bodies over this many bytes are compressed for who asks for it (apiserver writers.go defaultGzipThresholdBytes). */
const gzipFromBytes = 128 * 1024
const gzipLevel = 1
/** A watch with a backlog yields to other requests after this many chunks. */
const chunksPerTurn = 16
const pack = promisify(gzip)

/** Writes a reply that is no upgrade; a stream until it ends, the client is gone or the server is `closing`. */
export async function sendReply(incoming: Incoming, outlet: Outlet, reply: Reply, closing: AbortSignal): Promise<void> {
  switch (reply.type) {
    case 'whole':
      return isPacked(incoming, reply) ? sendPacked(outlet, reply) : end(outlet, reply.status, reply.headers, reply.body)
    case 'stream':
      return reply.chunks instanceof Feed
        ? sendFeed(incoming, outlet, { ...reply, chunks: reply.chunks }, closing)
        : sendStream(incoming, outlet, reply, closing)
    case 'cut':
      return outlet.cut()
    default:
      outlet.whole(400, { 'content-type': 'text/plain' }, 'Upgrade request required\n')
  }
}

type Whole = Extract<Reply, { type: 'whole' }>

const isPacked = ({ headers: asked }: Incoming, { headers, body }: Whole): boolean =>
  Buffer.byteLength(body) > gzipFromBytes && asked['accept-encoding']?.includes('gzip') === true && !('content-encoding' in headers)

async function sendPacked(outlet: Outlet, { status, headers, body }: Whole): Promise<void> {
  const packed = await pack(body, { level: gzipLevel })
  if (outlet.isGone) return
  const vary = [headers['vary'] ?? [], 'Accept-Encoding'].flat().join(', ')
  end(outlet, status, { ...headers, 'content-encoding': 'gzip', vary }, packed)
}

function end(outlet: Outlet, status: number, headers: Headers, body: string | Uint8Array): void {
  const hasBody = status !== 204 && status !== 304
  outlet.whole(status, hasBody ? { ...headers, 'content-length': String(Buffer.byteLength(body)) } : headers, body)
}

/** As sendStream(), without a promise where there is something to send. */
function sendFeed(
  incoming: Incoming,
  outlet: Outlet,
  { status, headers, chunks, isResumable }: Extract<Reply, { type: 'stream' }> & { readonly chunks: Feed<string | Uint8Array> },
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
      outlet[how]()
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
          const room = outlet.write(next)
          if (room) return void room.then(send)
        }
      } catch {
        // The head is out already: a cut connection is the only way to say that something is wrong.
        end('cut')
      }
    }
    const wake = (): void => together(send)
    closing.addEventListener('abort', wake, { once: true })
    incoming.signal.addEventListener('abort', wake, { once: true })
    outlet.begin(status, headers)
    send()
  })
}

/** Those who are woken in one turn: what they send goes out after the answer to the write that all of them are told of. */
const woken: (() => void)[] = []

function together(send: () => void): void {
  if (woken.push(send) > 1) return
  setImmediate(() => {
    for (const one of woken.splice(0)) one()
  })
}

async function sendStream(
  incoming: Incoming,
  outlet: Outlet,
  { status, headers, chunks, isResumable }: Extract<Reply, { type: 'stream' }>,
  closing: AbortSignal,
): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]()
  outlet.begin(status, headers)
  let leave = (): void => {}
  const end = (): void => leave()
  incoming.signal.addEventListener('abort', end, { once: true })
  closing.addEventListener('abort', end, { once: true })
  // One promise for each wait, and none that lives as long as the connection and collects reactions.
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
        return outlet.finish()
      }
      const room = outlet.write(next.value)
      if (room) await orGone(room)
    }
  } catch {
    // The head is out already: a cut connection is the only way to say that something is wrong.
  }
  closing.removeEventListener('abort', end)
  incoming.abort()
  // A generator that waits for its source is freed by the signal; nobody waits for it here.
  abandon(iterator)
  if (closing.aborted && isResumable) outlet.finish()
  else outlet.cut()
}

/** Lets go of an answer that nobody waits for any more. */
export function discard(reply: Reply): void {
  if (reply.type !== 'stream') return
  if (reply.chunks instanceof Feed) reply.chunks.close()
  else abandon(reply.chunks[Symbol.asyncIterator]())
}

function abandon(iterator: AsyncIterator<unknown>): void {
  Promise.resolve(iterator.return?.()).catch(() => {})
}
