/**
 * Encodes vector clocks as LEB128 varints: seven bits per byte, least significant first. Every message carries a clock with an entry per
 * actor, and encoding it with msgpack would take longer than the rest of a small message.
 */

/** Values below this limit use bitwise operators. Larger ones need arithmetic, because those operators are 32-bit. */
const bitsEnd = 2 ** 28

/** Returns the encoded size of a clock. */
export function clockBytes(clock: readonly number[]): number {
  let bytes = 0
  for (let i = 0; i < clock.length; i++) bytes += entryBytes(clock[i] as number)
  return bytes
}

function entryBytes(entry: number): number {
  if (entry < 2 ** 7) return 1
  if (entry < 2 ** 14) return 2
  if (entry < 2 ** 21) return 3
  return entry < bitsEnd ? 4 : 4 + entryBytes(Math.floor(entry / bitsEnd))
}

/** Encodes a clock into `target` at offset `start`. */
export function writeClock(clock: readonly number[], target: Uint8Array, start: number): void {
  let at = start
  for (let i = 0; i < clock.length; i++) {
    let entry = clock[i] as number
    for (; entry >= bitsEnd; entry = Math.floor(entry / 2 ** 7)) target[at++] = (entry % 2 ** 7) | 0x80
    let rest = entry | 0
    for (; rest >= 0x80; rest >>= 7) target[at++] = rest | 0x80
    target[at++] = rest
  }
}

/** Decodes the clock that runs from offset `start` to the end of `source`. */
export function readClock(source: Uint8Array, start: number): readonly number[] {
  let length = 0
  // Only the last byte of an entry is below 128.
  for (let i = start; i < source.length; i++) if ((source[i] as number) < 0x80) length++
  const clock: number[] = new Array(length)
  let at = start
  for (let i = 0; i < length; i++) {
    let byte = source[at++] as number
    let entry = byte & 0x7f
    for (let shift = 7; byte >= 0x80 && shift < 28; shift += 7) {
      byte = source[at++] as number
      entry |= (byte & 0x7f) << shift
    }
    for (let unit = bitsEnd; byte >= 0x80; unit *= 2 ** 7) {
      byte = source[at++] as number
      entry += (byte & 0x7f) * unit
    }
    clock[i] = entry
  }
  return clock
}
