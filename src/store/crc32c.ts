/**
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4), the checksum of records on disk and of the keyspace. It uses slicing-by-16. zlib's crc32 has
 * a different polynomial and is not available to pure modules.
 */

const polynomial = 0x82f63b78

/** Entry k * 256 + b is the CRC of byte b followed by k zero bytes. Separate arrays would be slower. */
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
  for (; i + 16 <= length; i += 16) {
    const first = crc ^ words.getInt32(i, true)
    const second = words.getInt32(i + 4, true)
    const third = words.getInt32(i + 8, true)
    const fourth = words.getInt32(i + 12, true)
    // `first` is combined last. Only it depends on the previous CRC, so the CPU can start the other lookups early.
    crc =
      (table[2816 | (second & 255)] as number) ^
      (table[2560 | ((second >>> 8) & 255)] as number) ^
      (table[2304 | ((second >>> 16) & 255)] as number) ^
      (table[2048 | (second >>> 24)] as number) ^
      (table[1792 | (third & 255)] as number) ^
      (table[1536 | ((third >>> 8) & 255)] as number) ^
      (table[1280 | ((third >>> 16) & 255)] as number) ^
      (table[1024 | (third >>> 24)] as number) ^
      (table[768 | (fourth & 255)] as number) ^
      (table[512 | ((fourth >>> 8) & 255)] as number) ^
      (table[256 | ((fourth >>> 16) & 255)] as number) ^
      (table[fourth >>> 24] as number) ^
      (table[3840 | (first & 255)] as number) ^
      (table[3584 | ((first >>> 8) & 255)] as number) ^
      (table[3328 | ((first >>> 16) & 255)] as number) ^
      (table[3072 | (first >>> 24)] as number)
  }
  for (; i < length; i++) crc = (crc >>> 8) ^ (table[(crc ^ words.getUint8(i)) & 255] as number)
  return crc
}

function makeTable(): Int32Array {
  const all = new Int32Array(4096)
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1
    all[byte] = crc
  }
  for (let i = 256; i < all.length; i++) {
    const before = all[i - 256] as number
    all[i] = (all[before & 255] as number) ^ (before >>> 8)
  }
  return all
}
