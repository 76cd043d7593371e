/**
 * Broadcasts events to any number of readers. An iterator sees the events pushed after its creation. A full queue drops its oldest event.
 */
import { RingQueue } from '../../../base/ring-queue.js'

export interface EventStream<T> extends AsyncIterable<T> {
  push(event: T): void
  /** Ends every iterator once it has yielded its queued events. */
  close(): void
}

/** `gap` makes the event that a reader gets in place of those that it missed. `last` is the last of them. */
export function createEventStream<T>(eventsMax = 10_000, gap?: (dropped: number, last: T) => T): EventStream<T> {
  const readers = new Set<{ queue: RingQueue<T>; wake: () => void; dropped: number; last: T | undefined }>()
  let closed = false
  return {
    push(event) {
      for (const reader of readers) {
        if (reader.queue.size >= eventsMax) {
          reader.last = reader.queue.shift()
          reader.dropped++
        }
        reader.queue.push(event)
        reader.wake()
      }
    },
    close() {
      closed = true
      for (const reader of readers) reader.wake()
    },
    // Subscribe when the iterator is created, not at its first next(), so that no event in between is missed.
    [Symbol.asyncIterator]() {
      const reader = { queue: new RingQueue<T>(), wake: () => {}, dropped: 0, last: undefined as T | undefined }
      readers.add(reader)
      return {
        async next(): Promise<IteratorResult<T>> {
          for (;;) {
            const value = gap && reader.dropped > 0 ? gap(reader.dropped, reader.last as T) : reader.queue.shift()
            reader.dropped = 0
            if (value !== undefined) return { done: false, value }
            if (closed || !readers.has(reader)) return { done: true, value: undefined }
            await new Promise<void>((resolve) => {
              reader.wake = resolve
            })
          }
        },
        async return(): Promise<IteratorResult<T>> {
          readers.delete(reader)
          reader.wake()
          return { done: true, value: undefined }
        },
      }
    },
  }
}
