/** Bounds the memory of decoded objects. Eviction is second-chance: an entry used since the last sweep survives the next one. */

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
    // Sweeping an eighth at once keeps the cost per entry constant.
    if (this.bytes + entry.size > this.#bytesMax) this.#shrinkTo((this.#bytesMax * 7) / 8 - entry.size)
    this.#entries.add(entry)
    this.bytes += entry.size
  }

  remove(entry: Evictable): void {
    if (this.#entries.delete(entry)) this.bytes -= entry.size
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
