/**
 * CEL's runtime values. Booleans, strings and null are JavaScript's. An int is a bigint, a double is a number, and bytes are a Uint8Array.
 * Errors are values too (CelError), so that `&&`, `||` and comprehensions can absorb them.
 */
import { getOwn } from '../../../base/records.js'

/** An evaluation error, like cel-go's types.Err. */
export class CelError {
  readonly message: string
  constructor(message: string) {
    this.message = message
  }
}

export class Uint {
  readonly value: bigint
  constructor(value: bigint) {
    this.value = value
  }
}

export class Duration {
  readonly nanoseconds: bigint
  constructor(nanoseconds: bigint) {
    this.nanoseconds = nanoseconds
  }
}

/** A time in nanoseconds since the epoch, with the UTC offset in which it was written. */
export class Timestamp {
  readonly nanoseconds: bigint
  readonly aheadMinutes: number
  constructor(nanoseconds: bigint, aheadMinutes = 0) {
    this.nanoseconds = nanoseconds
    this.aheadMinutes = aheadMinutes
  }
}

export class TypeValue {
  readonly name: string
  constructor(name: string) {
    this.name = name
  }
}

/** An optional value. `value` is undefined for optional.none(). */
export class Optional {
  readonly value: Value | undefined
  constructor(value: Value | undefined) {
    this.value = value
  }
}
export const none = new Optional(undefined)

/** A value of a library type, such as an IP address, a quantity or an authorizer. */
export abstract class Opaque {
  /** The name for `type()` and error messages. */
  abstract readonly typeName: string
  abstract equals(other: Value): boolean | CelError
  /** The size for cost calculation, if the type has one. */
  get length(): number | undefined {
    return undefined
  }
}

export abstract class List {
  abstract readonly size: number
  abstract at(index: number): Value
  /** Overrides element-wise equality, for Kubernetes lists of type set or map. */
  equals?(other: Value): boolean | CelError
  /** Overrides concatenation, for lists that merge. */
  plus?(other: List): List
  *[Symbol.iterator](): Generator<Value> {
    for (let i = 0; i < this.size; i++) yield this.at(i)
  }
}

export abstract class Mapping {
  abstract readonly size: number
  /** Returns the value for a key, or undefined if it is absent. */
  abstract find(key: Value): Value | undefined
  abstract keys(): Iterable<Value>
  /** Implements the `in` operator. */
  has(key: Value): boolean | CelError {
    const found = this.find(key)
    return found instanceof CelError ? found : found !== undefined
  }
  equals?(other: Value): boolean | CelError
}

export type Value =
  | boolean
  | bigint
  | number
  | string
  | null
  | Uint
  | Uint8Array
  | Duration
  | Timestamp
  | TypeValue
  | Optional
  | Opaque
  | List
  | Mapping
  | CelError

export class ArrayList extends List {
  readonly elements: Value[]
  constructor(elements: Value[]) {
    super()
    this.elements = elements
  }
  get size(): number {
    return this.elements.length
  }
  at(index: number): Value {
    return this.elements[index] as Value
  }
}

/** The concatenation of two lists. Nothing is copied, which matches the constant cost of `+`. */
export class JoinedList extends List {
  readonly left: List
  readonly right: List
  readonly size: number
  constructor(left: List, right: List) {
    super()
    this.left = left
    this.right = right
    this.size = left.size + right.size
  }
  at(index: number): Value {
    let list: List = this
    let i: number = index
    while (list instanceof JoinedList) {
      const inLeft = i < list.left.size
      if (!inLeft) i -= list.left.size
      list = inLeft ? list.left : list.right
    }
    return list.at(i)
  }
}

/**
 * Encodes a map key as a string, so that equal numbers of different types are the same key. Returns undefined for types that cannot be
 * keys.
 */
export function keyOf(value: Value): string | undefined {
  switch (typeof value) {
    case 'string':
      return `s${value}`
    case 'boolean':
      return `b${value}`
    case 'bigint':
      return `n${value}`
    case 'number':
      return Number.isInteger(value) ? `n${BigInt(value)}` : `n${value}`
    default:
      return value instanceof Uint ? `n${value.value}` : undefined
  }
}

export class EntryMap extends Mapping {
  readonly entries: Map<string, readonly [Value, Value]>
  constructor(entries: Iterable<readonly [Value, Value]> = []) {
    super()
    this.entries = new Map()
    for (const entry of entries) this.entries.set(keyOf(entry[0]) ?? '', entry)
  }
  get size(): number {
    return this.entries.size
  }
  find(key: Value): Value | undefined {
    const name = keyOf(key)
    return name === undefined ? undefined : this.entries.get(name)?.[1]
  }
  *keys(): Generator<Value> {
    for (const [key] of this.entries.values()) yield key
  }
}

/** Converts parsed JSON without a schema. Integral numbers become ints. */
export function fromJson(data: unknown): Value {
  switch (typeof data) {
    case 'string':
    case 'boolean':
    case 'bigint':
      return data
    case 'number':
      return Number.isInteger(data) ? BigInt(data) : data
    case 'object':
      if (data === null) return null
      return Array.isArray(data) ? new JsonList(data) : new JsonMap(data as Readonly<Record<string, unknown>>)
    default:
      return null
  }
}

/** A JSON array whose elements are converted on access. */
class JsonList extends List {
  readonly data: readonly unknown[]
  constructor(data: readonly unknown[]) {
    super()
    this.data = data
  }
  get size(): number {
    return this.data.length
  }
  at(index: number): Value {
    return fromJson(this.data[index])
  }
}

/** A JSON object. Fields that are undefined count as absent. */
class JsonMap extends Mapping {
  readonly data: Readonly<Record<string, unknown>>
  #names: readonly string[] | undefined
  constructor(data: Readonly<Record<string, unknown>>) {
    super()
    this.data = data
  }
  #present(): readonly string[] {
    this.#names ??= Object.keys(this.data).filter((name) => getOwn(this.data, name) !== undefined)
    return this.#names
  }
  get size(): number {
    return this.#present().length
  }
  find(key: Value): Value | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.data, key)) return undefined
    const value = getOwn(this.data, key)
    return value === undefined ? undefined : fromJson(value)
  }
  keys(): Iterable<Value> {
    return this.#present()
  }
}

/** Returns the name of the value's runtime type. */
export function typeNameOf(value: Value): string {
  switch (typeof value) {
    case 'boolean':
      return 'bool'
    case 'bigint':
      return 'int'
    case 'number':
      return 'double'
    case 'string':
      return 'string'
    default:
      if (value === null) return 'null_type'
      return typeNameOfObject(value)
  }
}

function typeNameOfObject(value: Exclude<Value, boolean | bigint | number | string | null>): string {
  if (value instanceof Opaque) return value.typeName
  if (value instanceof List) return 'list'
  if (value instanceof Mapping) return 'map'
  if (value instanceof Uint) return 'uint'
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Duration) return 'google.protobuf.Duration'
  if (value instanceof Timestamp) return 'google.protobuf.Timestamp'
  if (value instanceof TypeValue) return 'type'
  return value instanceof Optional ? 'optional_type' : 'error'
}

/** Returns the number of code points, bytes, elements or entries, or 1 for a value without a size. */
export function sizeOf(value: Value): number {
  if (typeof value === 'string') return lengthOf(value)
  if (value instanceof List || value instanceof Mapping) return value.size
  if (value instanceof Uint8Array) return value.length
  if (value instanceof Optional && value.value !== undefined) return sizeOf(value.value)
  return value instanceof Opaque ? (value.length ?? 1) : 1
}

/** Returns the number of code points in a string. */
export function lengthOf(text: string): number {
  let pairs = 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit >= 0xd800 && unit < 0xdc00 && (text.charCodeAt(i + 1) & 0xfc00) === 0xdc00) {
      pairs++
      i++
    }
  }
  return text.length - pairs
}
