/**
 * Stores superseded key versions as rows in typed arrays. There may be a million that are never read. As objects they would dominate
 * garbage collection time, whereas the collector never scans typed arrays.
 *
 * Rows are allocated in chunks, and a chunk is released when all its rows are free.
 */
import { assert } from '../../base/assert.js'
import type { KeyValue } from '../protocol.js'

const chunkBits = 12
const chunkLength = 1 << chunkBits

const columns = { createRevision: 0, modRevision: 1, version: 2, lease: 3, start: 4, length: 5 } as const
const width = Object.keys(columns).length

interface Chunk {
  readonly numbers: Float64Array
  /** The buffer that holds each row's value. */
  readonly buffers: (ArrayBufferLike | undefined)[]
  taken: number
  freed: number
}

export class VersionTable {
  /** Released chunks leave holes, which are reused to keep row numbers small. */
  readonly #chunks: (Chunk | undefined)[] = []
  readonly #holes: number[] = []
  /** The index of the chunk that receives new rows. */
  #open = -1

  /** Stores a version without its key, and returns its row. */
  add({ createRevision, modRevision, version, lease, value }: KeyValue): number {
    let chunk = this.#chunks[this.#open]
    if (!chunk || chunk.taken === chunkLength) chunk = this.#begin()
    const offset = chunk.taken++
    const at = offset * width
    const { numbers } = chunk
    numbers[at + columns.createRevision] = createRevision
    numbers[at + columns.modRevision] = modRevision
    numbers[at + columns.version] = version
    numbers[at + columns.lease] = lease
    this.#setValue(chunk, offset, value)
    return this.#open * chunkLength + offset
  }

  /** Rebuilds the version in a row. */
  get(row: number, key: string): KeyValue {
    const chunk = this.#chunkOf(row)
    const offset = row & (chunkLength - 1)
    const at = offset * width
    const { numbers, buffers } = chunk
    return {
      key,
      value: new Uint8Array(buffers[offset] as ArrayBufferLike, numbers[at + columns.start], numbers[at + columns.length]),
      createRevision: integer(numbers[at + columns.createRevision] as number),
      modRevision: integer(numbers[at + columns.modRevision] as number),
      version: integer(numbers[at + columns.version] as number),
      lease: integer(numbers[at + columns.lease] as number),
    }
  }

  modRevision(row: number): number {
    return this.#chunkOf(row).numbers[(row & (chunkLength - 1)) * width + columns.modRevision] as number
  }

  /** Points a row at a moved copy of its value. */
  move(row: number, value: Uint8Array): void {
    this.#setValue(this.#chunkOf(row), row & (chunkLength - 1), value)
  }

  free(row: number): void {
    const number = row >> chunkBits
    const chunk = this.#chunkOf(row)
    chunk.buffers[row & (chunkLength - 1)] = undefined
    if (++chunk.freed < chunkLength) return
    this.#chunks[number] = undefined
    this.#holes.push(number)
  }

  #chunkOf(row: number): Chunk {
    const chunk = this.#chunks[row >> chunkBits]
    assert(chunk, 'a row is not free')
    return chunk
  }

  #setValue({ numbers, buffers }: Chunk, offset: number, value: Uint8Array): void {
    buffers[offset] = value.buffer
    numbers[offset * width + columns.start] = value.byteOffset
    numbers[offset * width + columns.length] = value.length
  }

  #begin(): Chunk {
    const chunk: Chunk = { numbers: new Float64Array(chunkLength * width), buffers: [], taken: 0, freed: 0 }
    this.#open = this.#holes.pop() ?? this.#chunks.length
    this.#chunks[this.#open] = chunk
    return chunk
  }
}

/**
 * Converts a value to a small integer where possible. V8 boxes numbers read from a Float64Array, and one boxed value makes it box that
 * field in all objects of the same shape.
 */
function integer(value: number): number {
  const small = value | 0
  return small === value ? small : value
}
