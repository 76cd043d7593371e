/** Bounds the memory of decoded objects. Eviction is second-chance: an entry used since the last sweep survives the next one. */

import { assert } from '../../../base/assert.js'

export interface Evictable {
  readonly size: number
  /** Set by the entry on each use, cleared by a sweep. */
  wasUsed: boolean
  /** Drops the decoded form. */
  evict(): void
}

export class DecodedCache {
  readonly #bytesMax: number
  readonly #entries = new Set<Evictable>()
  bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  add(entry: Evictable): void {
    assert(!this.#entries.has(entry), 'an object is decoded at most once at a time')
    // Sweeping an eighth at once keeps the cost per entry constant.
    if (this.bytes + entry.size > this.#bytesMax) this.#shrinkTo((this.#bytesMax * 7) / 8 - entry.size)
    this.#entries.add(entry)
    this.bytes += entry.size
    assert(this.bytes <= this.#bytesMax || this.#entries.size === 1, 'the decoded objects stay within their limit')
  }

  remove(entry: Evictable): void {
    if (this.#entries.delete(entry)) this.bytes -= entry.size
    assert(this.#entries.size > 0 ? this.bytes >= 0 : this.bytes === 0, 'the bytes are those of the entries')
    entry.evict()
  }

  #shrinkTo(bytes: number): void {
    for (const entry of this.#entries) {
      if (this.bytes <= bytes) return
      if (entry.wasUsed) {
        entry.wasUsed = false
        this.#entries.delete(entry)
        this.#entries.add(entry)
      } else this.remove(entry)
    }
  }
}
