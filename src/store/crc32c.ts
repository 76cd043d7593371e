/**
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4), the checksum of records on disk and of the keyspace. It uses slicing-by-8. zlib's crc32 has
 * a different polynomial and is not available to pure modules.
 */

const polynomial = 0x82f63b78

/** Entry k * 256 + b is the CRC of byte b followed by k zero bytes. Eight separate arrays would be 50% slower. */
const table: Int32Array = makeTable()

/** Returns an unsigned 32-bit checksum. Pass an earlier checksum as `seed` to continue it. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const at = (i: number): number => table[i] as number
  let crc = ~seed
  let i = 0
  for (const end = bytes.length - 7; i < end; i += 8) {
    crc ^= (bytes[i] as number) | ((bytes[i + 1] as number) << 8) | ((bytes[i + 2] as number) << 16) | ((bytes[i + 3] as number) << 24)
    crc =
      at(1792 | (crc & 255)) ^
      at(1536 | ((crc >>> 8) & 255)) ^
      at(1280 | ((crc >>> 16) & 255)) ^
      at(1024 | (crc >>> 24)) ^
      at(768 | (bytes[i + 4] as number)) ^
      at(512 | (bytes[i + 5] as number)) ^
      at(256 | (bytes[i + 6] as number)) ^
      at(bytes[i + 7] as number)
  }
  for (; i < bytes.length; i++) crc = (crc >>> 8) ^ at((crc ^ (bytes[i] as number)) & 255)
  return ~crc >>> 0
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
