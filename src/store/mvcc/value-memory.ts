/**
 * Tracks which buffers the keyspace's values keep alive. A value is a view into a slab (slabs.ts), so a single one can retain the whole
 * slab. Values in slabs that are less than `denseShare` full are moved after a compaction.
 */
import { collectSoon, Slabs } from '../slabs.js'

const denseShare = 0.75
/** Freeing less than this is left to the regular garbage collection. */
const collectBytesMin = 32 * 1024 * 1024

export class ValueMemory {
  /** The bytes in use in each buffer. */
  readonly #used = new Map<ArrayBufferLike, number>()
  readonly #slabs = new Slabs()
  /** The bytes removed since the last forced collection. */
  #removed = 0

  /** The total size of all values. */
  get used(): number {
    let bytes = 0
    for (const used of this.#used.values()) bytes += used
    return bytes
  }

  /** Accounts for the value of a new version. */
  add(value: Uint8Array): void {
    if (value.length > 0) this.#used.set(value.buffer, (this.#used.get(value.buffer) ?? 0) + value.length)
  }

  /** Accounts for the value of a discarded version. */
  remove(value: Uint8Array): void {
    if (value.length === 0) return
    this.#removed += value.length
    const left = (this.#used.get(value.buffer) ?? 0) - value.length
    if (left > 0) this.#used.set(value.buffer, left)
    else this.#used.delete(value.buffer)
  }

  /** Returns a copy of `value` if its buffer is mostly unused, and otherwise `value` itself. */
  relocate(value: Uint8Array): Uint8Array {
    if (value.length === 0 || (this.#used.get(value.buffer) ?? 0) >= value.buffer.byteLength * denseShare) return value
    this.remove(value)
    const moved = this.#slabs.keep(value)
    this.add(moved)
    return moved
  }

  /** Requests a garbage collection if enough was freed. Call it when trimming is complete. */
  collect(): void {
    if (this.#removed < collectBytesMin) return
    this.#removed = 0
    collectSoon()
  }
}
