/**
 * Keys are byte sequences and sort bytewise, but are represented as strings. For ASCII keys, which nearly all are, `<` on strings gives
 * byte order. Any other key is converted once to its order form: a string with one character per UTF-8 byte, which `<` sorts correctly.
 *
 * A byte b that is not valid UTF-8 is represented as the lone surrogate U+DC00 + b, as in Python's PEP 383. Byte sequences and well-formed
 * keys therefore map one to one. Lone surrogates do not survive a message between actors, so only etcd clients, which are served in the
 * replica's own thread, can use such keys.
 */

const beyondAscii = /[\u0080-\uffff]/
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns a key's order form. keyOf() is the inverse. */
export function orderOf(key: string): string {
  return beyondAscii.test(key) ? unitsOf(key) : key
}

export function keyOf(order: string): string {
  return beyondAscii.test(order) ? keyOfBytes(latin1Bytes(order)) : order
}

/** Decodes bytes to a key, escaping invalid UTF-8. */
export function keyOfBytes(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes)
  } catch {
    return escaped(bytes)
  }
}

export function bytesOfKey(key: string): Uint8Array<ArrayBuffer> {
  return latin1Bytes(orderOf(key))
}

/** Whether a string represents some byte sequence: its only lone surrogates are escapes of invalid UTF-8. */
export function isWellFormed(key: string): boolean {
  return !beyondAscii.test(key) || keyOf(unitsOf(key)) === key
}

/** The half-open range [low, high) in order form. An undefined `high` means no upper bound. */
export interface OrderRange {
  readonly low: string
  readonly high: string | undefined
}

/** Converts a protocol Range. Without `end` it selects one key, and an `end` of '\0' means no upper bound. */
export function orderRange({ key, end }: { readonly key: string; readonly end?: string | undefined }): OrderRange {
  const low = orderOf(key)
  if (end === undefined) return { low, high: `${low}\0` }
  return { low, high: end === '\0' ? undefined : orderOf(end) }
}

export function inRange(order: string, { low, high }: OrderRange): boolean {
  return order >= low && (high === undefined || order < high)
}

function latin1Bytes(order: string): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(order.length)
  for (let i = 0; i < order.length; i++) bytes[i] = order.charCodeAt(i)
  return bytes
}

/** Encodes a key with one character per byte. A lone surrogate that is not an escape becomes U+FFFD, so it does not round-trip. */
function unitsOf(key: string): string {
  let out = ''
  for (const character of key) {
    const point = character.codePointAt(0) as number
    if (point < 0x80) out += character
    else if (point >= 0xdc80 && point <= 0xdcff) out += String.fromCharCode(point - 0xdc00)
    else out += utf8Units(point >= 0xd800 && point <= 0xdfff ? 0xfffd : point)
  }
  return out
}

function utf8Units(point: number): string {
  const tail = (shift: number): number => 0x80 | ((point >> shift) & 0x3f)
  if (point < 0x800) return String.fromCharCode(0xc0 | (point >> 6), tail(0))
  if (point < 0x10000) return String.fromCharCode(0xe0 | (point >> 12), tail(6), tail(0))
  return String.fromCharCode(0xf0 | (point >> 18), tail(12), tail(6), tail(0))
}

/** Decodes valid UTF-8 sequences, and escapes every other byte. */
function escaped(bytes: Uint8Array): string {
  let out = ''
  for (let at = 0; at < bytes.length;) {
    const length = sequenceLength(bytes, at)
    out += length === 0 ? String.fromCharCode(0xdc00 + (bytes[at] as number)) : decoder.decode(bytes.subarray(at, at + length))
    at += length || 1
  }
  return out
}

/** Returns the length of the UTF-8 sequence at `at`, or 0 if it is invalid (RFC 3629, section 4). */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number
  const length =
    first < 0x80 ? 1 : first >= 0xc2 && first <= 0xdf ? 2 : first >= 0xe0 && first <= 0xef ? 3 : first >= 0xf0 && first <= 0xf4 ? 4 : 0
  const second = bytes[at + 1] ?? 0
  const [low, high] =
    first === 0xe0
      ? [0xa0, 0xbf]
      : first === 0xed
        ? [0x80, 0x9f]
        : first === 0xf0
          ? [0x90, 0xbf]
          : first === 0xf4
            ? [0x80, 0x8f]
            : [0x80, 0xbf]
  if (length > 1 && (second < low || second > high)) return 0
  for (let i = 2; i < length; i++) if (((bytes[at + i] ?? 0) & 0xc0) !== 0x80) return 0
  return length
}
