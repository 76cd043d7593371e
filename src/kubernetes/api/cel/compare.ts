/** Equality and ordering of CEL values. Numbers compare across int, uint and double (cel-go's common/types). */
import { sameBytes } from '../../../base/bytes.js'
import { CelError, Duration, List, Mapping, Opaque, Optional, Timestamp, TypeValue, Uint, type Value } from './values.js'

export const noOverload = (): CelError => new CelError('no such overload')

const numberOf = (value: Value): bigint | number | undefined => {
  if (typeof value === 'bigint' || typeof value === 'number') return value
  return value instanceof Uint ? value.value : undefined
}

/** Converts both numbers to doubles if either is a double, as upstream does. */
const toCommonType = (a: bigint | number, b: bigint | number): readonly [bigint | number, bigint | number] =>
  typeof a === typeof b ? [a, b] : [Number(a), Number(b)]

/** Reports whether two values are equal. Returns an error if they cannot be compared, as with some Kubernetes list types. */
export function equal(a: Value, b: Value): boolean | CelError {
  const number = numberOf(a)
  if (number !== undefined) {
    const other = numberOf(b)
    if (other === undefined) return false
    const [left, right] = toCommonType(number, other)
    return left === right
  }
  if (typeof a !== 'object' || a === null) return a === b
  if (a instanceof CelError) return a
  if (b instanceof CelError) return b
  if (a instanceof List) return a.equals ? a.equals(b) : b instanceof List && equalLists(a, b)
  if (a instanceof Mapping) return a.equals ? a.equals(b) : b instanceof Mapping && equalMaps(a, b)
  return equalOthers(a, b)
}

function equalOthers(a: Value, b: Value): boolean | CelError {
  if (a instanceof Opaque) return a.equals(b)
  if (a instanceof Uint8Array) return b instanceof Uint8Array && sameBytes(a, b)
  if (a instanceof Duration) return b instanceof Duration && a.nanoseconds === b.nanoseconds
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanoseconds === b.nanoseconds
  if (a instanceof TypeValue) return b instanceof TypeValue && a.name === b.name
  if (!(a instanceof Optional) || !(b instanceof Optional)) return false
  if (a.value === undefined || b.value === undefined) return a.value === b.value
  return equal(a.value, b.value)
}

export function equalLists(a: List, b: List): boolean | CelError {
  if (a.size !== b.size) return false
  for (let i = 0; i < a.size; i++) {
    const same = equal(a.at(i), b.at(i))
    if (same !== true) return same
  }
  return true
}

export function equalMaps(a: Mapping, b: Mapping): boolean | CelError {
  if (a.size !== b.size) return false
  for (const key of a.keys()) {
    const other = b.find(key)
    if (other === undefined) return false
    const same = equal(a.find(key) as Value, other)
    if (same !== true) return same
  }
  return true
}

/** Returns -1, 0 or 1, or an error if the values have no ordering. */
export function compare(a: Value, b: Value): number | CelError {
  const left = numberOf(a)
  const right = numberOf(b)
  if (left !== undefined && right !== undefined) {
    if (Number.isNaN(left) || Number.isNaN(right)) return new CelError('NaN values cannot be ordered')
    const [one, other] = toCommonType(left, right)
    return one < other ? -1 : one > other ? 1 : 0
  }
  if (typeof a === 'string' && typeof b === 'string') return compareStrings(a, b)
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b)
  if (a instanceof Uint8Array && b instanceof Uint8Array) return compareBytes(a, b)
  if ((a instanceof Duration && b instanceof Duration) || (a instanceof Timestamp && b instanceof Timestamp))
    return a.nanoseconds < b.nanoseconds ? -1 : a.nanoseconds > b.nanoseconds ? 1 : 0
  return noOverload()
}

/** Compares by code point, which is also UTF-8 byte order. */
function compareStrings(a: string, b: string): number {
  if (a === b) return 0
  let i = 0
  while (i < a.length && a.charCodeAt(i) === b.charCodeAt(i)) i++
  const left = a.charCodeAt(i)
  const right = b.charCodeAt(i)
  if (Number.isNaN(left)) return -1
  if (Number.isNaN(right)) return 1
  // A surrogate is part of a code point above U+FFFF, so it must sort after every other code unit.
  const rank = (unit: number): number => (unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit)
  return rank(left) < rank(right) ? -1 : 1
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, i) => byte !== b[i])
  if (at < 0) return a.length === b.length ? 0 : -1
  return at >= b.length || (a[at] as number) > (b[at] as number) ? 1 : -1
}
