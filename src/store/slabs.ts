/**
 * Memory for bytes that are kept long: the entries of the log, and the values that lie in them. Small pieces stand side by side in slabs,
 * because a buffer of its own costs each of them more in the collection of garbage than all else that is done with it.
 *
 * A slab is let go when no piece of it is used any more. Pieces that are dropped in the order in which they came, as a log's are, keep one
 * slab more than they need; whoever drops them in another order has to move what is left (mvcc/value-memory.ts).
 */
import { assert } from '../base/assert.js'

const slabBytesMin = 16 * 1024
const slabBytesMax = 256 * 1024
/** Pieces from this size on have a buffer of their own: the end of a slab that is left empty is smaller than this. */
const ownBytesMin = 32 * 1024
/**
 * V8 counts what is in buffers as it counts its own heap, which is small here: it would look through all of it again and again only because values
 * come in. Shared buffers it does not count. With one slab in so many that it counts it still does so before much lies about that nobody uses.
 */
const countedEvery = 4
/** More than the 64 MiB of new buffers at which V8 begins to collect in steps, and less than that at which it drops everything to collect at once. */
const pressureBytes = 96 * 1024 * 1024

export class Slabs {
  #slab: Uint8Array = new Uint8Array(0)
  #used = 0
  #made = 0

  /** Room for so many bytes, all zeros. */
  take(length: number): Uint8Array {
    // Without an explicit length, V8 would look the buffer's up at every access, which makes a checksum twenty times as slow.
    if (length >= ownBytesMin) return new Uint8Array(this.#map(length), 0, length)
    if (this.#used + length > this.#slab.length) this.#begin(length)
    const start = this.#used
    this.#used += length
    return this.#slab.subarray(start, this.#used)
  }

  /** A copy of the bytes. */
  keep(bytes: Uint8Array): Uint8Array {
    const kept = this.take(bytes.length)
    kept.set(bytes)
    return kept
  }

  /** Small at first: most stores are. */
  #begin(length: number): void {
    const bytes = Math.min(slabBytesMax, Math.max(slabBytesMin, this.#slab.length * 2, length))
    assert(length <= bytes, 'a piece fits into a slab')
    this.#slab = new Uint8Array(this.#map(bytes))
    this.#used = 0
  }

  /**
   * Memory that goes back to the machine when it is let go. V8 maps it for buffers that could grow; all others come from malloc, which keeps what it has
   * had once in pieces between those that are still used.
   */
  #map(bytes: number): ArrayBufferLike {
    const Buffer = this.#made++ % countedEvery === 0 ? ArrayBuffer : SharedArrayBuffer
    return new Buffer(bytes, { maxByteLength: bytes })
  }
}

/**
 * Has garbage collected soon, in steps. Who has let go of much and then does little would keep it for hours: V8 begins only when
 * something new is made, and does not know how much lies in buffers.
 */
export function collectSoon(): void {
  try {
    // Never touched, so that it takes no memory.
    new ArrayBuffer(pressureBytes)
  } catch {
    // Where even that cannot be had V8 has collected already.
  }
}
