/**
 * A slab allocator for long-lived bytes: log entries, and the values that are views into them. Small allocations share a slab, because a
 * separate buffer for each would cost more in garbage collection than everything else that is done with it.
 *
 * A slab is freed when nothing refers to it. If allocations are released in order, as log entries are, the overhead is one slab. Code that
 * releases them in another order must move the survivors (mvcc/value-memory.ts).
 */
import { assert } from '../base/assert.js'

const slabBytesMin = 16 * 1024
const slabBytesMax = 256 * 1024
/** Allocations of at least this size get their own buffer, which limits the waste at the end of a slab. */
const ownBytesMin = 32 * 1024
/**
 * V8 counts ArrayBuffers towards heap pressure, so incoming values alone would trigger repeated full collections of a small heap. It does
 * not count SharedArrayBuffers. Making every fourth slab an ArrayBuffer still triggers collection before much garbage builds up.
 */
const countedEvery = 4
/** Above the 64 MiB of new buffers at which V8 starts an incremental collection, and below its threshold for a blocking one. */
const pressureBytes = 96 * 1024 * 1024

/** Whether text can be decoded from resizable and shared buffers. Browsers refuse both, and most pages have no SharedArrayBuffer. */
const canMap = (() => {
  try {
    new TextDecoder().decode(new Uint8Array(new SharedArrayBuffer(1, { maxByteLength: 1 })))
    return true
  } catch {
    return false
  }
})()

export class Slabs {
  #slab: Uint8Array = new Uint8Array(0)
  #used = 0
  #made = 0

  /** Allocates `length` zeroed bytes. */
  take(length: number): Uint8Array {
    // Without an explicit length, V8 would look up the buffer's length on every access, which is slow.
    if (length >= ownBytesMin) return new Uint8Array(this.#map(length), 0, length)
    if (this.#used + length > this.#slab.length) this.#begin(length)
    const start = this.#used
    this.#used += length
    return this.#slab.subarray(start, this.#used)
  }

  /** Copies `bytes` into slab memory. */
  keep(bytes: Uint8Array): Uint8Array {
    const kept = this.take(bytes.length)
    kept.set(bytes)
    return kept
  }

  /** Starts a new slab. Sizes start small and double, because most stores are small. */
  #begin(length: number): void {
    const bytes = Math.min(slabBytesMax, Math.max(slabBytesMin, this.#slab.length * 2, length))
    assert(length <= bytes, 'a piece fits into a slab')
    this.#slab = new Uint8Array(this.#map(bytes))
    this.#used = 0
  }

  /**
   * Allocates memory that returns to the OS when freed. V8 uses mmap for resizable buffers. Others come from malloc, which retains freed
   * memory because of fragmentation.
   */
  #map(bytes: number): ArrayBufferLike {
    if (!canMap) return new ArrayBuffer(bytes)
    const Buffer = this.#made++ % countedEvery === 0 ? ArrayBuffer : SharedArrayBuffer
    return new Buffer(bytes, { maxByteLength: bytes })
  }
}

/**
 * Triggers an incremental garbage collection. Otherwise a replica that frees much and then idles would hold the memory for hours: V8
 * collects only on allocation, and does not know how much is in shared buffers.
 */
export function collectSoon(): void {
  try {
    // The buffer is never touched, so it uses no physical memory.
    new ArrayBuffer(pressureBytes)
  } catch {
    // If the allocation failed, V8 has already run a collection.
  }
}
