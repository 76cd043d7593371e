/** Compresses a stream as one gzip member for each chunk (RFC 1952), so that an idle stream holds no compressor. */
import { constants, crc32, gzipSync } from 'node:zlib'

/** A final deflate block without data. */
const emptyBlock = 0x0003

/** Watchers that the same event woke send the same chunk. */
let last: { readonly chunk: string | Uint8Array; readonly member: Uint8Array } | undefined

/**
 * The data is flushed before the member's final block. Go's reader holds back the data of a final block until the next member begins, so
 * with a plain gzipSync() an informer would lag by one event.
 */
export function gzipMember(chunk: string | Uint8Array): Uint8Array {
  if (chunk === last?.chunk) return last.member
  const flushed = gzipSync(chunk, { level: constants.Z_BEST_SPEED, finishFlush: constants.Z_SYNC_FLUSH })
  const ending = Buffer.alloc(10)
  ending.writeUInt16LE(emptyBlock, 0)
  ending.writeUInt32LE(crc32(chunk), 2)
  ending.writeUInt32LE(Buffer.byteLength(chunk), 6)
  last = { chunk, member: Buffer.concat([flushed, ending]) }
  return last.member
}
