/** Node's own zstd decoder, from Node 22.15. It is several times faster than JavaScript's and runs off the main thread. */
import type { Transform } from 'node:stream'
import zlib from 'node:zlib'

type Chunks = AsyncIterable<Uint8Array>
type Decoder = Transform & { readonly bytesWritten: number }

const { createZstdDecompress } = zlib as { createZstdDecompress?: (options: object) => Decoder }
/** Parameter 100 is ZSTD_d_windowLogMax. Go's decoder accepts windows of 512 MiB. */
const decoderOptions = { chunkSize: 1 << 18, params: { 100: 29 } }

export const nativeZstd: ((chunks: Chunks) => Chunks) | undefined =
  createZstdDecompress && ((chunks) => decodeFrames(chunks, () => createZstdDecompress(decoderOptions)))

/** A decoder stops at the end of a frame and drops the rest of its input, so the next one starts there. */
async function* decodeFrames(chunks: Chunks, createDecoder: () => Decoder): Chunks {
  const input = chunks[Symbol.asyncIterator]()
  for (let rest: Uint8Array | undefined = (await input.next()).value; rest !== undefined;) {
    const decoder = createDecoder()
    const feeding: Promise<Uint8Array | undefined> = feed(decoder, rest, input)
    feeding.catch((error: Error) => decoder.destroy(error))
    yield* decoder
    rest = await feeding
  }
}

/** Returns the input that the decoder did not take, if any. */
async function feed(decoder: Decoder, first: Uint8Array, input: AsyncIterator<Uint8Array>): Promise<Uint8Array | undefined> {
  let written = 0
  for (let chunk: Uint8Array | undefined = first; chunk !== undefined; chunk = (await input.next()).value) {
    await new Promise((resolve, reject) => decoder.write(chunk, (error) => (error ? reject(error) : resolve(undefined))))
    written += chunk.length
    if (decoder.bytesWritten === 0 && written > 0) throw new Error('Invalid zstd frame')
    if (decoder.bytesWritten < written) return chunk.subarray(decoder.bytesWritten - written)
  }
  decoder.end()
  return undefined
}
