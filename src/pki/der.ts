/** Reads and writes the subset of DER (X.690) that certificates use. */
import { bytesOfBase64, joinBytes, toBase64 } from '../base/bytes.js'

/** The position of an element: `start` is the offset of its tag, and its content runs from `from` up to `to`. */
export interface DerElement {
  readonly tag: number
  readonly start: number
  readonly from: number
  readonly to: number
}

export const derTags = { integer: 0x02, bitString: 0x03, octetString: 0x04, oid: 0x06, sequence: 0x30, set: 0x31 } as const

/** Thrown for malformed DER. */
export class DerError extends Error {
  override readonly name = 'DerError'
}

const malformed = (): DerError => new DerError('asn1: syntax error: data truncated')

/** Parses the element at offset `at`, which must not extend past `end`. Throws DerError. */
export function derElement(bytes: Uint8Array, at = 0, end = bytes.length): DerElement {
  const [tag, first] = [bytes[at], bytes[at + 1]]
  if (tag === undefined || first === undefined) throw malformed()
  let from = at + 2
  let length = first
  if (first >= 0x80) {
    const count = first & 0x7f
    if (count === 0 || count > 4) throw malformed()
    length = 0
    for (const byte of bytes.subarray(from, from + count)) length = length * 256 + byte
    from += count
  }
  if (from + length > end) throw malformed()
  return { tag, start: at, from, to: from + length }
}

/** Parses the children of a constructed element. Throws DerError if `tag` is given and does not match. */
export function derChildren(bytes: Uint8Array, parent: DerElement | undefined, tag?: number): DerElement[] {
  if (!parent || (tag !== undefined && parent.tag !== tag)) throw malformed()
  const children: DerElement[] = []
  for (let at = parent.from; at < parent.to; ) {
    const element = derElement(bytes, at, parent.to)
    children.push(element)
    at = element.to
  }
  return children
}

/** Returns an element's bytes, including its tag and length. */
export function derWhole(bytes: Uint8Array, { start, to }: DerElement): Uint8Array {
  return bytes.subarray(start, to)
}

export function derContent(bytes: Uint8Array, { from, to }: DerElement): Uint8Array {
  return bytes.subarray(from, to)
}

/** Reads an object identifier in dotted form, such as `2.5.4.3`. Throws DerError for any other element. */
export function readOid(bytes: Uint8Array, element: DerElement | undefined): string {
  if (element?.tag !== derTags.oid) throw malformed()
  const numbers: number[] = []
  let value = 0
  for (const byte of derContent(bytes, element)) {
    value = value * 128 + (byte & 127)
    if (byte & 128) continue
    numbers.push(value)
    value = 0
  }
  const [first = 0, ...rest] = numbers
  const arc = Math.min(2, Math.floor(first / 40))
  return [arc, first - 40 * arc, ...rest].join('.')
}

/** Encodes an element as tag, definite length and content. */
export function derValue(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const size = parts.reduce((sum, { length }) => sum + length, 0)
  const length: number[] = []
  if (size < 128) length.push(size)
  else {
    for (let left = size; left > 0; left >>= 8) length.unshift(left & 255)
    length.unshift(128 | length.length)
  }
  return joinBytes([Uint8Array.of(tag, ...length), ...parts])
}

export const derSequence = (...parts: readonly Uint8Array[]): Uint8Array => derValue(derTags.sequence, ...parts)
export const derExplicit = (tag: number, value: Uint8Array): Uint8Array => derValue(0xa0 | tag, value)
export const derBoolean = (value: boolean): Uint8Array => derValue(0x01, Uint8Array.of(value ? 255 : 0))
export const derOctets = (value: Uint8Array): Uint8Array => derValue(derTags.octetString, value)
/** `unused` is the number of padding bits in the last byte. */
export const derBits = (value: Uint8Array, unused = 0): Uint8Array => derValue(derTags.bitString, Uint8Array.of(unused), value)

export function derOid(dotted: string): Uint8Array {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number)
  const base128 = (value: number): number[] => {
    const bytes = [value & 127]
    for (let left = value >> 7; left > 0; left >>= 7) bytes.unshift((left & 127) | 128)
    return bytes
  }
  return derValue(derTags.oid, Uint8Array.from([first * 40 + second, ...rest.flatMap(base128)]))
}

/** Encodes an unsigned big-endian integer. Redundant leading zeros are removed, and one is added if the top bit is set. */
export function derInteger(bytes: Uint8Array): Uint8Array {
  let from = 0
  while (from < bytes.length - 1 && bytes[from] === 0) from++
  const value = bytes.subarray(from)
  return derValue(derTags.integer, ...((value[0] ?? 0) & 128 ? [Uint8Array.of(0), value] : [value]))
}

/** UTCTime through 2049, GeneralizedTime after (RFC 5280 §4.1.2.5). `ms` since the epoch. */
export function derTime(ms: number): Uint8Array {
  const text = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '')
  const encode = (what: string) => new TextEncoder().encode(what)
  return Number(text.slice(0, 4)) < 2050 ? derValue(0x17, encode(text.slice(2))) : derValue(0x18, encode(text))
}

/** Reads a UTCTime or GeneralizedTime as milliseconds since the epoch. Throws DerError for any other element. */
export function readTime(bytes: Uint8Array, element: DerElement | undefined): number {
  if (element?.tag !== 0x17 && element?.tag !== 0x18) throw malformed()
  const text = new TextDecoder().decode(derContent(bytes, element))
  const whole = element.tag === 0x18 ? text : `${Number(text.slice(0, 2)) < 50 ? '20' : '19'}${text}`
  return Date.parse(whole.replace(/^(....)(..)(..)(..)(..)(..)Z$/, '$1-$2-$3T$4:$5:$6Z'))
}

/** Returns the DER bytes of the first PEM block with this label, if there is one. */
export function derOfPem(pem: string, label: string): Uint8Array | undefined {
  const [, body] = new RegExp(`-----BEGIN ${label}-----\\s([A-Za-z0-9+/=\\s]*?)-----END ${label}-----`).exec(pem) ?? []
  return body === undefined ? undefined : bytesOfBase64(body.replace(/\s/g, ''))
}

export function pemOfDer(der: Uint8Array, label: string): string {
  const base64 = toBase64(der)
  return `-----BEGIN ${label}-----\n${base64.replace(/.{64}/g, '$&\n').trimEnd()}\n-----END ${label}-----\n`
}
