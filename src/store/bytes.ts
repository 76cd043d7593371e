/**
 * The primitives of the store's binary formats: log commands, WAL records and snapshot blocks. Unsigned integers are LEB128 varints below
 * 2^53. Strings are length-prefixed UTF-8, as mvcc/key-order.ts encodes it. msgpack is not used, because these bytes are stored for years
 * and compared between replicas. This encoding is fixed, and each format has its own version number.
 */
import { assert } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import { bytesOfKey, keyOfBytes } from './mvcc/key-order.js'

/** A growable buffer. finish() returns the bytes and resets it. */
export class ByteWriter {
  #bytes: Uint8Array<ArrayBuffer>
  #size = 0
  readonly #initial: number

  constructor(initialBytes = 256) {
    this.#initial = initialBytes
    this.#bytes = new Uint8Array(initialBytes)
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#size
  }

  byte(value: number): void {
    this.#room(1)
    this.#bytes[this.#size++] = value
  }

  /** A 32-bit integer, little endian, always four bytes. */
  fixed32(value: number): void {
    this.#room(4)
    for (let shift = 0; shift < 32; shift += 8) this.#bytes[this.#size++] = value >>> shift
  }

  /** An integer in [0, 2^53). */
  uint(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, `${value} is an integer from 0 to 2^53 - 1`)
    this.#room(8)
    let rest = value
    while (rest >= 0x80) {
      this.#bytes[this.#size++] = (rest % 0x80) | 0x80
      rest = rest < 0x80000000 ? rest >>> 7 : Math.floor(rest / 0x80)
    }
    this.#bytes[this.#size++] = rest
  }

  text(value: string): void {
    const length = value.length
    this.#room(length + 8)
    const start = this.#size
    this.uint(length)
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i)
      if (unit >= 0x80) {
        this.#size = start
        return this.blob(bytesOfKey(value))
      }
      this.#bytes[this.#size++] = unit
    }
  }

  /** Writes length-prefixed bytes. */
  blob(value: Uint8Array): void {
    this.uint(value.length)
    this.raw(value)
  }

  /** Writes bytes without a length. */
  raw(value: Uint8Array): void {
    this.#room(value.length)
    this.#bytes.set(value, this.#size)
    this.#size += value.length
  }

  /** Returns a copy of the written bytes and resets the writer. */
  finish(): Uint8Array<ArrayBuffer> {
    const bytes = this.#bytes.slice(0, this.#size)
    this.#size = 0
    if (this.#bytes.length > this.#initial * 64) this.#bytes = new Uint8Array(this.#initial)
    return bytes
  }

  #room(more: number): void {
    if (this.#size + more <= this.#bytes.length) return
    const larger = new Uint8Array(Math.max(this.#bytes.length * 2, this.#size + more))
    larger.set(this.#bytes.subarray(0, this.#size))
    this.#bytes = larger
  }
}

/** Reads ByteWriter's output. Reading past the end throws code 'DataCorrupt'. */
export class ByteReader {
  readonly #bytes: Uint8Array
  #at: number

  constructor(bytes: Uint8Array, at = 0) {
    this.#bytes = bytes
    this.#at = at
  }

  get position(): number {
    return this.#at
  }

  get done(): boolean {
    return this.#at >= this.#bytes.length
  }

  byte(): number {
    return this.#bytes[this.#take(1)] as number
  }

  fixed32(): number {
    const at = this.#take(4)
    const a = this.#bytes[at] as number
    const b = this.#bytes[at + 1] as number
    const c = this.#bytes[at + 2] as number
    const d = this.#bytes[at + 3] as number
    return (a | (b << 8) | (c << 16) | (d << 24)) >>> 0
  }

  uint(): number {
    let value = 0
    for (let scale = 1; scale < 2 ** 56; scale *= 0x80) {
      const byte = this.byte()
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
    }
    throw new CodedError('DataCorrupt', 'Cannot read an integer: it has too many bytes')
  }

  text(): string {
    const length = this.uint()
    const start = this.#take(length)
    return keyOfBytes(this.#bytes.subarray(start, start + length))
  }

  /** A view of the bytes, not a copy. */
  blob(): Uint8Array {
    return this.raw(this.uint())
  }

  raw(length: number): Uint8Array {
    const start = this.#take(length)
    return this.#bytes.subarray(start, start + length)
  }

  #take(length: number): number {
    const start = this.#at
    if (start + length > this.#bytes.length)
      throw new CodedError('DataCorrupt', `Cannot read ${length} bytes at offset ${start}: the buffer has ${this.#bytes.length} bytes`)
    this.#at += length
    return start
  }
}
