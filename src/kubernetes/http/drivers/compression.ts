/** Implements HeaderCompression with node:zlib: one deflate and one inflate stream per connection. */
import { constants, createDeflate, createInflate, type Deflate, type Inflate } from 'node:zlib'
import type { CreateHeaderCompression } from '../listener.js'

export const createHeaderCompression: CreateHeaderCompression = (dictionary) => {
  // A separate flush() would be a second trip through the thread pool.
  const options = { dictionary, flush: constants.Z_SYNC_FLUSH }
  const deflate = createDeflate(options)
  // through() reports the error.
  const inflate = createInflate(options).on('error', () => {})
  return {
    compress: serialized((bytes: Uint8Array) => through(deflate, bytes, Number.POSITIVE_INFINITY)),
    decompress: serialized((bytes: Uint8Array, bytesMax: number) => through(inflate, bytes, bytesMax)),
    close() {
      deflate.close()
      inflate.close()
    },
  }
}

/** Writes the bytes to the codec, and returns its output. */
function through(codec: Deflate | Inflate, bytes: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = []
    let size = 0
    const collect = (part: Buffer): void => {
      size += part.length
      if (size <= bytesMax) {
        parts.push(part)
        return
      }
      reject(new Error(`Cannot read SPDY headers: they are larger than ${bytesMax} bytes`))
      codec.destroy()
    }
    codec.on('data', collect)
    codec.once('error', reject)
    codec.write(bytes, () => {
      codec.off('data', collect)
      codec.off('error', reject)
      resolve(Buffer.concat(parts))
    })
  })
}

/** Serializes calls. */
function serialized<Args extends unknown[]>(work: (...args: Args) => Promise<Uint8Array>): typeof work {
  let last: Promise<unknown> = Promise.resolve()
  return (...args) => {
    const next = last.then(() => work(...args))
    last = next.catch(() => {})
    return next
  }
}
