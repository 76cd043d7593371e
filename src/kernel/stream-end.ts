/**
 * Implements one end of a Stream (see stream.ts): the receive queue, the send credit and the half-close of each direction.
 *
 * Invariants:
 * 1. `credit`, the number of items that this end may still send, is never negative.
 * 2. Unread items plus the peer's unused credit never exceed `window`, which bounds the receive queue.
 * 3. Once the stream is closed, nothing more is sent and every pending promise is settled.
 */
import { assert } from '../base/assert.js'
import { CodedError, fromWire, toWire, type WireError } from '../base/errors.js'
import { RingQueue } from '../base/ring-queue.js'
import type { Stream, StreamEnd } from './stream.js'

/** Sends stream messages to the peer. */
export interface StreamWire {
  item(item: unknown): void
  credit(items: number): void
  end(): void
  close(error?: WireError): void
}

export interface StreamHandle extends Stream<unknown, unknown> {
  /** Delivers the peer's stream messages to this end. */
  readonly incoming: {
    item(item: unknown): void
    credit(items: number): void
    end(): void
    close(error?: WireError): void
  }
}

/** `credit` is this end's initial credit, and `window` is the peer's. */
export function createStreamEnd(wire: StreamWire, { credit, window }: { credit: number; window: number }): StreamHandle {
  const state = new StreamState(wire, credit, window)
  return {
    send: (item) => state.send(item),
    trySend: (item) => state.trySend(item),
    end: () => state.end(),
    close: (error) => state.close(error),
    closed: state.closed,
    [Symbol.asyncIterator]: () => ({
      next: () => state.read(),
      return: async () => {
        state.close()
        return { done: true, value: undefined }
      },
    }),
    incoming: {
      item: (item) => state.onItem(item),
      credit: (items) => state.onCredit(items),
      end: () => state.onEnd(),
      close: (error) => state.finish(error ? { error } : {}),
    },
  }
}

interface BlockedSend {
  readonly item: unknown
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

interface BlockedRead {
  readonly resolve: (result: IteratorResult<unknown>) => void
  readonly reject: (error: unknown) => void
}

class StreamState {
  readonly closed: Promise<StreamEnd>
  readonly #wire: StreamWire
  #resolveClosed: (outcome: StreamEnd) => void = () => {}
  /** Set once the stream is closed. */
  #outcome: StreamEnd | undefined

  #credit: number
  readonly #blockedSends = new RingQueue<BlockedSend>()
  /** 'ending': end() was called, but items are still waiting for credit. */
  #sending: 'open' | 'ending' | 'ended' = 'open'

  readonly #window: number
  readonly #unread = new RingQueue<unknown>()
  #blockedRead: BlockedRead | undefined
  #readSinceGrant = 0
  #peerEnded = false

  constructor(wire: StreamWire, credit: number, window: number) {
    this.#wire = wire
    this.#credit = credit
    this.#window = window
    this.closed = new Promise((resolve) => {
      this.#resolveClosed = resolve
    })
  }

  // Sending.

  send(item: unknown): Promise<void> {
    if (this.#outcome) return Promise.reject(this.#closedError())
    if (this.#sending !== 'open') return Promise.reject(new CodedError('Cancelled', 'Cannot send: this end of the stream was ended'))
    if (this.#credit > 0) {
      this.#transmit(item)
      return Promise.resolve()
    }
    return new Promise((resolve, reject) => this.#blockedSends.push({ item, resolve, reject }))
  }

  trySend(item: unknown): boolean {
    if (this.#outcome || this.#sending !== 'open' || this.#credit === 0 || this.#blockedSends.size > 0) return false
    this.#transmit(item)
    return true
  }

  end(): void {
    if (this.#outcome || this.#sending !== 'open') return
    this.#sending = 'ending'
    this.#sendEndIfDrained()
  }

  onCredit(items: number): void {
    this.#credit += items
    while (this.#credit > 0 && this.#blockedSends.size > 0) {
      const blocked = this.#blockedSends.shift()
      this.#transmit(blocked?.item)
      blocked?.resolve()
    }
    this.#sendEndIfDrained()
    assert(this.#credit >= 0, 'a stream never owes credit')
  }

  #transmit(item: unknown): void {
    this.#credit--
    this.#wire.item(item)
  }

  #sendEndIfDrained(): void {
    if (this.#sending !== 'ending' || this.#outcome || this.#blockedSends.size > 0) return
    this.#sending = 'ended'
    this.#wire.end()
    this.#finishIfBothEnded()
  }

  // Receiving.

  read(): Promise<IteratorResult<unknown>> {
    if (this.#unread.size > 0) {
      const value = this.#unread.shift()
      this.#countRead()
      return Promise.resolve({ done: false, value })
    }
    if (this.#outcome?.error) return Promise.reject(this.#closedError())
    if (this.#peerEnded || this.#outcome) return Promise.resolve({ done: true, value: undefined })
    assert(!this.#blockedRead, 'a stream is iterated once')
    return new Promise((resolve, reject) => {
      this.#blockedRead = { resolve, reject }
    })
  }

  onItem(item: unknown): void {
    if (this.#outcome || this.#peerEnded) return
    const reader = this.#takeBlockedRead()
    if (!reader) return this.#unread.push(item)
    this.#countRead()
    reader.resolve({ done: false, value: item })
  }

  onEnd(): void {
    if (this.#outcome || this.#peerEnded) return
    this.#peerEnded = true
    this.#takeBlockedRead()?.resolve({ done: true, value: undefined })
    this.#finishIfBothEnded()
  }

  /** Returns credit to the peer in batches, each time half of the window has been read. */
  #countRead(): void {
    this.#readSinceGrant++
    if (this.#readSinceGrant * 2 < this.#window || this.#outcome || this.#peerEnded) return
    this.#wire.credit(this.#readSinceGrant)
    this.#readSinceGrant = 0
  }

  #takeBlockedRead(): BlockedRead | undefined {
    const reader = this.#blockedRead
    this.#blockedRead = undefined
    return reader
  }

  // Closing.

  close(error?: unknown): void {
    if (this.#outcome) return
    const wireError = error === undefined ? undefined : toWire(error)
    this.#wire.close(wireError)
    this.finish(wireError ? { error: wireError } : {})
  }

  /** Closes this end without telling the peer. Items that were already received can still be read. */
  finish(outcome: StreamEnd): void {
    if (this.#outcome) return
    this.#outcome = outcome
    for (let blocked = this.#blockedSends.shift(); blocked; blocked = this.#blockedSends.shift()) blocked.reject(this.#closedError())
    const reader = this.#unread.size === 0 ? this.#takeBlockedRead() : undefined
    if (outcome.error) reader?.reject(this.#closedError())
    else reader?.resolve({ done: true, value: undefined })
    this.#resolveClosed(outcome)
  }

  #finishIfBothEnded(): void {
    if (this.#sending === 'ended' && this.#peerEnded) this.finish({})
  }

  #closedError(): CodedError {
    const error = this.#outcome?.error
    return error ? fromWire(error) : new CodedError('Cancelled', 'Cannot use the stream: it is closed')
  }
}
