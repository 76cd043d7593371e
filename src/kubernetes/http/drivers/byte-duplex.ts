/** Adapts a Node stream to ByteDuplex. */
import type { Duplex } from 'node:stream'
import { CodedError } from '../../../base/errors.js'
import { lingerMs } from '../../../base/linger.js'
import { wasReset } from '../../../base/tcp-reset.js'
import type { ByteDuplex } from '../listener.js'

export function duplexOf(socket: Duplex): ByteDuplex {
  // The reader learns of an error from the 'close' that follows, and a writer from its callback.
  socket.on('error', () => {})
  let written = 0
  return {
    write: (bytes) =>
      new Promise((resolve, reject) => {
        // A write after the end would destroy the socket, with the data that it still holds.
        if (!socket.writable) return reject(new CodedError('RequestFailed', 'the connection is closed'))
        written += bytes.length
        socket.write(bytes, (error) => (error ? reject(error) : resolve()))
      }),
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
    close() {
      if (socket.destroyed) return
      const timer = setTimeout(() => socket.destroy(), lingerMs(written)).unref()
      socket.end().once('close', () => clearTimeout(timer))
    },
    destroy: () => void socket.destroy(),
  }
}

/** The source is paused at either limit. */
const unreadChunksMax = 64
const unreadBytesMax = 4 * 1024 * 1024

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
  let unreadBytes = 0
  let paused = false
  let wake: (() => void) | undefined
  start(
    (bytes) => {
      if (ended) return
      unread.push(bytes)
      unreadBytes += bytes.length
      if ((unread.length >= unreadChunksMax || unreadBytes >= unreadBytesMax) && !paused) {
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
            unreadBytes -= bytes.length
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
