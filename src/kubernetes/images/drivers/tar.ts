/** Reads tar streams, plain or compressed with gzip or zstd, and writes plain ones. The libraries load on first use. */
import { pipeline, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline as copy } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { CodedError, messageOf } from '../../../base/errors.js'
import { invalidImage } from '../manifest.js'
import { isSystemError } from './files.js'
import { adjustParser, parserOptions, type TarHeader } from './tar-parser.js'

export type Chunks = AsyncIterable<Uint8Array>

function compressionOf(head: Buffer): 'gzip' | 'zstd' | undefined {
  const magic = head.toString('hex', 0, 4)
  if (magic.startsWith('1f8b08')) return 'gzip'
  return /^(?:28b52ffd|5.2a4d18)$/.test(magic) ? 'zstd' : undefined
}

/** `head` is the first four bytes. */
export const isCompressed = async (head: Chunks): Promise<boolean> => compressionOf(await buffer(head)) !== undefined

/** Passes chunks on after showing each to `observe`, which may throw. */
export async function* observed(chunks: Chunks, observe: (chunk: Uint8Array) => void): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    observe(chunk)
    yield chunk
  }
}

/** Detects the compression from the first bytes: `docker save` archives have no media types, and registries' are often wrong. */
export async function* decompress(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const rest = chunks[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  async function* whole(): AsyncGenerator<Uint8Array> {
    yield head
    yield* { [Symbol.asyncIterator]: () => rest }
  }
  try {
    while (head.length < 4) {
      const { done, value } = await rest.next()
      if (done) break
      head = Buffer.concat([head, value])
    }
    const compression = compressionOf(head)
    // pipeline() destroys the gunzip stream with any error, which then reaches the reader.
    if (compression === 'gzip') yield* pipeline(Readable.from(whole()), createGunzip({ chunkSize: 1 << 18 }), () => {})
    else if (compression === 'zstd') yield* unzstd(whole())
    else yield* whole()
  } finally {
    await rest.return?.()
  }
}

/** A push decodes all it is given at once, and 1 KiB can expand to 32 MiB. */
const zstdSliceBytes = 1024
/** The format's limit (RFC 8878), which the decoder does not check. */
const zstdBlockBytesMax = 128 * 2 ** 10
/** The limit of Go's decoder. This one would accept 2 GiB. */
const zstdWindowBytesMax = 512 * 2 ** 20

/** The private member of Decompress that holds the frame's window. test/kubernetes/images/formats.test.ts fails if it changes. */
interface ZstdState {
  readonly s: { readonly w: Uint8Array }
}

async function* unzstd(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const { Decompress } = await import('fzstd')
  const output: Uint8Array[] = []
  const decoder = new Decompress((block, isEnd) => {
    if (isEnd) return
    // The window has been allocated, but takes no memory until the first block is written to it.
    const window = (decoder as unknown as ZstdState).s.w
    if (window.length > zstdWindowBytesMax) throw new Error('a zstd frame needs a window of more than 512 MiB')
    if (block.length > zstdBlockBytesMax) throw new Error('a zstd block is larger than 128 KiB')
    if (block.length > 0) output.push(block)
  })
  for await (const chunk of chunks)
    for (let offset = 0; offset < chunk.length; offset += zstdSliceBytes) {
      decoder.push(chunk.subarray(offset, offset + zstdSliceBytes))
      yield* output.splice(0)
    }
  decoder.push(new Uint8Array(0), true)
  yield* output
}

/**
 * Calls `visit` for each entry in turn, until it returns 'stop'. Content that it does not read is skipped. Throws 'InvalidImage' for a
 * damaged stream.
 */
export async function readTar(chunks: Chunks, visit: (header: TarHeader, content: Chunks) => Promise<unknown>): Promise<void> {
  const extract = (await import('tar-stream')).extract(parserOptions)
  adjustParser(extract)
  const source = Readable.from(chunks, { objectMode: false })
  source.on('error', (error) => extract.destroy(error)).pipe(extract as unknown as NodeJS.WritableStream)
  try {
    for await (const entry of extract) {
      if ((await visit(entry.header as unknown as TarHeader, entry as Chunks)) === 'stop') break
      entry.resume()
    }
  } catch (error) {
    const cause = source.errored ?? error
    throw cause instanceof CodedError || isSystemError(cause) ? cause : invalidImage(`truncated or damaged tar data: ${messageOf(cause)}`)
  } finally {
    source.destroy()
  }
}

export interface TarFile {
  readonly name: string
  readonly size: number
  readonly content: Chunks | Iterable<Uint8Array>
}

/** Takes each file from `files` only when the reader has come that far. */
export async function* writeTar(files: Iterable<TarFile>): AsyncGenerator<Uint8Array> {
  const pack = (await import('tar-stream')).pack()
  const addAll = async (): Promise<void> => {
    for (const { content, ...header } of files) await copy(Readable.from(content), pack.entry(header) as unknown as NodeJS.WritableStream)
    pack.finalize()
  }
  addAll().catch((error: Error) => pack.destroy(error))
  yield* pack as Chunks
}
