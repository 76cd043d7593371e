/** A Node stream as a ByteDuplex. */
import type { Duplex } from 'node:stream'
import type { ByteDuplex } from '../listener.js'

export function duplexOf(socket: Duplex): ByteDuplex {
  // A close follows, and who writes is told.
  socket.on('error', () => {})
  return {
    write: (bytes) => new Promise((resolve, reject) => void socket.write(bytes, (error) => (error ? reject(error) : resolve()))),
    received: receivedFrom(
      (push, end) => {
        socket.on('data', push)
        socket.on('end', end)
        socket.on('close', end)
      },
      () => socket.pause(),
      () => socket.resume(),
    ),
    end: () => void socket.end(),
    destroy: () => void socket.destroy(),
  }
}

/** Chunks waiting to be read before the source is paused. */
const unreadChunksMax = 64

/** What a source pushes, as an iterable that pauses it while the reader is behind. */
export function receivedFrom(
  start: (push: (bytes: Uint8Array) => void, end: () => void) => void,
  pause: () => void,
  resume: () => void,
): AsyncIterable<Uint8Array> {
  const unread: Uint8Array[] = []
  let ended = false
  let paused = false
  let wake: (() => void) | undefined
  start(
    (bytes) => {
      unread.push(bytes)
      if (unread.length >= unreadChunksMax && !paused) {
        paused = true
        pause()
      }
      wake?.()
    },
    () => {
      ended = true
      wake?.()
    },
  )
  return {
    async *[Symbol.asyncIterator]() {
      for (;;) {
        const bytes = unread.shift()
        if (bytes) {
          if (paused && unread.length === 0) {
            paused = false
            resume()
          }
          yield bytes
        } else if (ended) return
        else await new Promise<void>((resolve) => (wake = resolve))
      }
    },
  }
}
