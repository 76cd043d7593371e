/** Reads DER (X.690) one element after another. As in Go, what follows the last field that a parser asks for is not examined. */
import { latin1 } from '../../bytes.js'
import { DerError, derTags } from '../der.js'

export interface DerElement {
  readonly tag: number
  /** The whole element, including its tag and length. */
  readonly der: Uint8Array
  readonly content: Uint8Array
}

const base128Max = 2 ** 31 - 1

/** Whether the tag number is above 30, in which case it is encoded in the following bytes. */
const isLongTag = (tag: number): boolean => (tag & 0x1f) === 0x1f

const unsigned = (bytes: Uint8Array): number => bytes.reduce((sum, byte) => sum * 256 + byte, 0)

/** Whether an INTEGER is negative, given its content bytes. */
export const isNegative = (integer: Uint8Array): boolean => (integer[0] ?? 0) >= 0x80

/** Each method consumes one element, and throws DerError if that is missing, malformed or of another type. */
export class DerReader {
  #rest: Uint8Array
  readonly #label: string

  /** `label` names the data in errors. */
  constructor(bytes: Uint8Array, label: string) {
    this.#rest = bytes
    this.#label = label
  }

  get isEmpty(): boolean {
    return this.#rest.length === 0
  }

  /** The tag of the next element, which stays unread. */
  get nextTag(): number | undefined {
    return this.#rest[0]
  }

  fail(reason: string): never {
    throw new DerError(`x509: malformed ${this.#label}: ${reason}`)
  }

  expectEnd(): void {
    if (!this.isEmpty) this.fail('trailing data')
  }

  element(expectedTag?: number): DerElement {
    const element = this.opaqueElement()
    if (expectedTag !== undefined && element.tag !== expectedTag) this.fail(`found tag ${element.tag} instead of ${expectedTag}`)
    if (isLongTag(element.tag)) this.fail('tag number above 30')
    return element
  }

  /** Like element(), but it also accepts tag numbers above 30. Go allows those only in certificate requests. */
  opaqueElement(): DerElement {
    const tag = this.nextTag ?? this.fail('data truncated')
    const tagEnd = isLongTag(tag) ? this.#endOfLongTag() : 1
    const lengthByte = this.#rest[tagEnd] ?? this.fail('data truncated')
    // In the long form, this byte counts the bytes that hold the length.
    const isLong = lengthByte >= 0x80
    const start = tagEnd + 1 + (isLong ? lengthByte & 0x7f : 0)
    const length = isLong ? unsigned(this.#rest.subarray(tagEnd + 1, start)) : lengthByte
    if (start + length > this.#rest.length) this.fail('data truncated')
    if (isLong && (length < 0x80 || this.#rest[tagEnd + 1] === 0)) this.fail('length not in its shortest form')
    const der = this.#rest.subarray(0, start + length)
    this.#rest = this.#rest.subarray(der.length)
    return { tag, der, content: der.subarray(start) }
  }

  #endOfLongTag(): number {
    const end = this.#rest.findIndex((byte, i) => i > 0 && byte < 0x80) + 1
    const [tagNumber = 0] = base128Numbers(this.#rest.subarray(1, end)) ?? []
    return tagNumber > 30 && tagNumber <= base128Max ? end : this.fail('invalid tag')
  }

  optional(tag: number): DerElement | undefined {
    return this.nextTag === tag ? this.element() : undefined
  }

  /** Returns a reader of the element's children. */
  enter(tag: number = derTags.sequence): DerReader {
    return new DerReader(this.element(tag).content, this.#label)
  }

  enterOptional(tag: number): DerReader | undefined {
    return this.nextTag === tag ? this.enter(tag) : undefined
  }

  /** Reads a SEQUENCE OF or a SET OF. Each call of `readItem` must consume one child. */
  list<Item>(readItem: (items: DerReader) => Item, tag: number = derTags.sequence): Item[] {
    const children = this.enter(tag)
    const items: Item[] = []
    while (!children.isEmpty) items.push(readItem(children))
    return items
  }

  /** Reads a BOOLEAN DEFAULT FALSE. */
  flag(): boolean {
    const content = this.optional(derTags.boolean)?.content
    if (!content) return false
    if (content.length !== 1 || (content[0] !== 0 && content[0] !== 0xff)) this.fail('invalid boolean')
    return content[0] === 0xff
  }

  /** Reads an integer of any size, in big-endian two's complement. */
  integerBytes(tag: number = derTags.integer): Uint8Array {
    const { content } = this.element(tag)
    const signByte = isNegative(content.subarray(1)) ? 0xff : 0
    const isPadded = content.length > 1 && content[0] === signByte
    if (content.length === 0 || isPadded) this.fail('integer not in its shortest form')
    return content
  }

  /** Reads an integer of at most 64 bits. A value of more than 53 bits is rounded. */
  integer(tag: number = derTags.integer): number {
    const bytes = this.integerBytes(tag)
    if (bytes.length > 8) this.fail('integer too large')
    return isNegative(bytes) ? -1 - unsigned(bytes.map((byte) => ~byte)) : unsigned(bytes)
  }

  /** Reads an object identifier in dotted form, such as `2.5.4.3`. */
  oid(): string {
    const arcs = base128Numbers(this.element(derTags.oid).content)
    if (!arcs || arcs.some((arc) => arc > base128Max)) this.fail('invalid object identifier')
    const [firstTwo = 0, ...rest] = arcs
    const first = Math.min(2, Math.floor(firstTwo / 40))
    return [first, firstTwo - 40 * first, ...rest].join('.')
  }

  /** Reads a BIT STRING. `padding` counts the unused bits of the last byte. */
  bits(): { bytes: Uint8Array; padding: number } {
    const { content } = this.element(derTags.bitString)
    const padding = content[0]
    const bytes = content.subarray(1)
    if (padding === undefined || padding > (bytes.length > 0 ? 7 : 0)) this.fail('invalid bit string')
    if ((bytes.at(-1) ?? 0) % 2 ** padding !== 0) this.fail('padding bits are set')
    return { bytes, padding }
  }

  /** Reads a BIT STRING that holds a key or a signature. The bits are shifted right, so that any padding is at the front. */
  alignedBits(): Uint8Array {
    const { bytes, padding } = this.bits()
    return padding === 0 ? bytes : bytes.map((byte, i) => ((bytes[i - 1] ?? 0) * 256 + byte) >> padding)
  }

  /** Reads a UTCTime or a GeneralizedTime as milliseconds since the epoch. */
  time(): number {
    const short = this.optional(derTags.utcTime)
    const text = short ? generalized(latin1(short.content)) : latin1(this.element(derTags.generalizedTime).content)
    return parseTime(text) ?? this.fail('invalid time')
  }
}

/** Decodes the arcs of an object identifier, or a tag number. Returns undefined if a number has leading padding or is truncated. */
export function base128Numbers(content: Uint8Array): number[] | undefined {
  const arcs: number[] = []
  let arc = 0
  for (const byte of content) {
    if (arc === 0 && byte === 0x80) return undefined
    arc = arc * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    arcs.push(arc)
    arc = 0
  }
  return arc === 0 && arcs.length > 0 ? arcs : undefined
}

/** Converts a UTCTime to the format of a GeneralizedTime. A UTCTime has no century, and may omit the seconds. */
function generalized(utcTime: string): string {
  const century = utcTime < '50' ? '20' : '19'
  return century + utcTime.replace(/^\d{10}(?!\d)/, (minute) => `${minute}00`)
}

/** Parses `20260131235959Z`. In place of the Z there may be an offset other than zero, such as `+0130`. */
function parseTime(text: string): number | undefined {
  const [, digits, sign, hours = 0, minutes = 0] = /^(\d{14})(?:Z|([+-])(?!0000)([01]\d|2[0-4])([0-5]\d))$/.exec(text) ?? []
  if (!digits) return undefined
  const iso = digits.replace(/(....)(..)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:$6.000Z')
  const date = new Date(iso)
  // Date would turn 30 February into a day in March.
  if (date.toJSON() !== iso) return undefined
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * 60_000
  return date.getTime() + (sign === '-' ? offsetMs : -offsetMs)
}

/** Returns undefined where `parse` would throw DerError. */
export function unlessMalformed<Result>(parse: () => Result): Result | undefined {
  try {
    return parse()
  } catch (error) {
    if (error instanceof DerError) return undefined
    throw error
  }
}
