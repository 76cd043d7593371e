/**
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4), the checksum of records on disk and of the keyspace. It uses slicing-by-8. zlib's crc32 has
 * a different polynomial and is not available to pure modules.
 */

const polynomial = 0x82f63b78

/** Entry k * 256 + b is the CRC of byte b followed by k zero bytes. Eight separate arrays would be 50% slower. */
const table: Int32Array = makeTable()

/** Input is copied here. Reading the resizable and shared buffers of slabs.ts directly is slow, and so is compiling code that does. */
const block = new Uint8Array(8192)
const words = new DataView(block.buffer)

/** Returns an unsigned 32-bit checksum. Pass an earlier checksum as `seed` to continue it. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const { length } = bytes
  let crc = ~seed
  for (let at = 0; at < length; at += block.length) {
    block.set(length <= block.length ? bytes : bytes.subarray(at, at + block.length))
    crc = addBlock(crc, Math.min(block.length, length - at))
  }
  return ~crc >>> 0
}

function addBlock(before: number, length: number): number {
  let crc = before
  let i = 0
  for (; i + 8 <= length; i += 8) {
    const low = crc ^ words.getInt32(i, true)
    const high = words.getInt32(i + 4, true)
    crc =
      (table[1792 | (low & 255)] as number) ^
      (table[1536 | ((low >>> 8) & 255)] as number) ^
      (table[1280 | ((low >>> 16) & 255)] as number) ^
      (table[1024 | (low >>> 24)] as number) ^
      (table[768 | (high & 255)] as number) ^
      (table[512 | ((high >>> 8) & 255)] as number) ^
      (table[256 | ((high >>> 16) & 255)] as number) ^
      (table[high >>> 24] as number)
  }
  for (; i < length; i++) crc = (crc >>> 8) ^ (table[(crc ^ words.getUint8(i)) & 255] as number)
  return crc
}

function makeTable(): Int32Array {
  const all = new Int32Array(2048)
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1
    all[byte] = crc
  }
  for (let i = 256; i < 2048; i++) {
    const before = all[i - 256] as number
    all[i] = (all[before & 255] as number) ^ (before >>> 8)
  }
  return all
}
