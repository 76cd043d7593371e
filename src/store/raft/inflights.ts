/**
 * Flow control: the window of unacknowledged append messages to one follower, limited in count and in bytes. It keeps a fast leader from
 * overloading a slow follower. The limit is checked before each message, so the last message may exceed the byte limit.
 *
 * Invariants:
 * 1. Indexes strictly increase.
 * 2. The window holds at most messagesMax messages.
 * 3. #bytes is the sum of their sizes.
 */
import { assert } from '../../base/assert.js'

export class Inflights {
  readonly messagesMax: number
  readonly bytesMax: number
  #window: { readonly index: number; readonly bytes: number }[] = []
  #bytes = 0

  constructor(messagesMax: number, bytesMax: number) {
    this.messagesMax = messagesMax
    this.bytesMax = bytesMax
  }

  /** The number of messages in flight. */
  get count(): number {
    return this.#window.length
  }

  /** If true, no more entries may be sent until the follower acknowledges some. */
  get full(): boolean {
    return this.#window.length >= this.messagesMax || this.#bytes >= this.bytesMax
  }

  /** Records a message whose last entry is `index`. The window must not be full. */
  add(index: number, bytes: number): void {
    assert(!this.full, 'cannot add a message to a full inflight window')
    this.#window.push({ index, bytes })
    this.#bytes += bytes
  }

  /** Removes the messages that are acknowledged up to `index`. */
  freeTo(index: number): void {
    const kept = this.#window.findIndex((message) => message.index > index)
    for (const message of this.#window.splice(0, kept < 0 ? this.#window.length : kept)) this.#bytes -= message.bytes
  }

  reset(): void {
    this.#window = []
    this.#bytes = 0
  }

  /** Asserts the invariants in this module's header. */
  check(): void {
    assert(this.#window.length <= this.messagesMax, 'the inflight window must hold at most messagesMax messages')
    assert(
      this.#window.every((message, at) => at === 0 || message.index > (this.#window[at - 1]?.index ?? 0)),
      'indexes in the inflight window must increase',
    )
    assert(
      this.#bytes === this.#window.reduce((sum, message) => sum + message.bytes, 0),
      'the inflight byte count must be the sum over the window',
    )
  }
}
