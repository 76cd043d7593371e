/** Writes the subset of DER (X.690) that certificates use. parse/der-reader.ts reads it. */
import { bytesOfBase64, joinBytes, toBase64 } from '../bytes.js'

export const derTags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  t61String: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const

/** The forms of GeneralName (RFC 5280 §4.2.1.6) that Go reads. */
export const nameTags = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const

/** Thrown for a malformed certificate, request or key. */
export class DerError extends Error {
  override readonly name = 'DerError'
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
export const derBoolean = (value: boolean): Uint8Array => derValue(derTags.boolean, Uint8Array.of(value ? 255 : 0))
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
  return Number(text.slice(0, 4)) < 2050
    ? derValue(derTags.utcTime, encode(text.slice(2)))
    : derValue(derTags.generalizedTime, encode(text))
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
