/** Adapts a Node stream to ByteDuplex. */
import type { Duplex } from 'node:stream'
import { CodedError } from '../../base/errors.js'
import { wasReset } from '../../base/tcp-reset.js'
import type { ByteDuplex } from '../listener.js'

export function duplexOf(socket: Duplex): ByteDuplex {
  // The reader learns of an error from the 'close' that follows, and a writer from its callback.
  socket.on('error', () => {})
  return {
    write: (bytes) => new Promise((resolve, reject) => void socket.write(bytes, (error) => (error ? reject(error) : resolve()))),
    received: receivedFrom(
      (push, end) => {
        socket.on('data', push)
        socket.on('end', () => wasReset(socket) || end())
        socket.on('close', () => end(new CodedError('RequestFailed', `the connection broke: ${socket.errored?.message ?? 'closed'}`)))
      },
      () => socket.pause(),
      () => socket.resume(),
    ),
    end: () => void socket.end(),
    destroy: () => void socket.destroy(),
  }
}

/** The number of unread chunks at which the source is paused. */
const unreadChunksMax = 64

/**
 * Turns a push source into an async iterable that pauses the source while the reader is behind. Only the first end() counts. Once the
 * reader has stopped, input is dropped, because a paused socket would never see its peer close.
 */
export function receivedFrom(
  start: (push: (bytes: Uint8Array) => void, end: (error?: Error) => void) => void,
  pause: () => void,
  resume: () => void,
): AsyncIterable<Uint8Array> {
  const unread: Uint8Array[] = []
  let ended: { readonly error: Error | undefined } | undefined
  let paused = false
  let wake: (() => void) | undefined
  start(
    (bytes) => {
      if (ended) return
      unread.push(bytes)
      if (unread.length >= unreadChunksMax && !paused) {
        paused = true
        pause()
      }
      wake?.()
    },
    (error) => {
      ended ??= { error }
      wake?.()
    },
  )
  return {
    async *[Symbol.asyncIterator]() {
      try {
        for (;;) {
          const bytes = unread.shift()
          if (bytes) {
            if (paused && unread.length === 0) {
              paused = false
              resume()
            }
            yield bytes
          } else if (ended?.error) throw ended.error
          else if (ended) return
          else await new Promise<void>((resolve) => (wake = resolve))
        }
      } finally {
        ended ??= { error: undefined }
        unread.length = 0
        resume()
      }
    },
  }
}
