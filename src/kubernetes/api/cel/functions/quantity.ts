/** The quantity and semver libraries (apiserver's pkg/cel/library/{quantity,semverlib}.go). */
import { Quantity } from '../../meta/quantity.js'
import { compareSemver, parseSemver, type Version } from '../../validation/semver.js'
import { noOverload } from '../compare.js'
import { boolType, doubleType, intType, stringType, structType, type Type } from '../types.js'
import { CelError, Opaque, type Value } from '../values.js'
import { global, type Library, member, type Overload } from './declare.js'

export const quantityType = structType('kubernetes.Quantity')
const semverType = structType('kubernetes.Semver')

class QuantityValue extends Opaque {
  readonly typeName = quantityType.name
  readonly quantity: Quantity
  constructor(quantity: Quantity) {
    super()
    this.quantity = quantity
  }
  equals(other: Value): boolean | CelError {
    return other instanceof QuantityValue ? other.quantity.equals(this.quantity) : noOverload()
  }
}

class Semver extends Opaque {
  readonly typeName = semverType.name
  readonly version: Version
  constructor(version: Version) {
    super()
    this.version = version
  }
  equals(other: Value): boolean | CelError {
    return other instanceof Semver ? compareSemver(other.version, this.version) === 0 : noOverload()
  }
}

/** Parses a quantity, or returns an error. */
export function quantity(text: string): Value {
  try {
    return new QuantityValue(Quantity.parse(text))
  } catch (error) {
    return new CelError(error instanceof Error ? error.message : String(error))
  }
}

/** Returns the quantity as an int64, or undefined if it is fractional or out of range. */
function asInt64({ quantity: one }: QuantityValue): bigint | undefined {
  const value = one.value()
  return one.equals(Quantity.of(value)) && BigInt.asIntN(64, value) === value ? value : undefined
}

/** Turns `v1.2` into `1.2.0` and removes leading zeros. */
function normalized(text: string): string | { readonly error: string } {
  const [, first = '', second, third] = /^([^.]*)(?:\.([^.]*)(?:\.(.*))?)?$/s.exec(text.replace(/^v/, '')) ?? []
  const parts = [first, second, third]
    .filter((part) => part !== undefined)
    .map((part) => (part.length > 1 ? part.replace(/^0+(?=[0-9])/, '').replace(/^0+(?![0-9])/, '0') : part))
  if (parts.length < 3 && /[+-]/.test(parts.at(-1) ?? '')) return { error: 'short version cannot contain PreRelease/Build meta data' }
  return [...parts, '0', '0'].slice(0, 3).join('.')
}

/** Parses a semantic version, or returns an error. The second argument also allows short versions and a `v` prefix. */
export function semver(text: string, normalize = false): Value {
  const plain = normalize ? normalized(text) : text
  const version = typeof plain === 'string' ? parseSemver(plain) : plain.error
  return typeof version === 'string' ? new CelError(version) : new Semver(version)
}

const ordered = (prefix: string, type: Type, compare: (a: never, b: never) => number): Readonly<Record<string, Overload>> => ({
  isGreaterThan: member(`${prefix}_is_greater_than`, [type, type], boolType, (a: never, b: never) => compare(a, b) > 0),
  isLessThan: member(`${prefix}_is_less_than`, [type, type], boolType, (a: never, b: never) => compare(a, b) < 0),
  compareTo: member(`${prefix}_compare_to`, [type, type], intType, (a: never, b: never) => BigInt(compare(a, b))),
})
const ofQuantities = ordered('quantity', quantityType, (a: QuantityValue, b: QuantityValue) => a.quantity.cmp(b.quantity))
const ofVersions = ordered('semver', semverType, (a: Semver, b: Semver) => compareSemver(a.version, b.version))
const both = (name: string): readonly Overload[] => [ofQuantities[name] as Overload, ofVersions[name] as Overload]

const sum = (sign: 1 | -1) => (a: QuantityValue, b: QuantityValue | bigint) => {
  const other = typeof b === 'bigint' ? Quantity.of(b, 'DecimalExponent') : b.quantity
  return new QuantityValue(sign > 0 ? a.quantity.add(other) : a.quantity.sub(other))
}
const sums = (name: string, sign: 1 | -1): readonly Overload[] => [
  member(`quantity_${name}`, [quantityType, quantityType], quantityType, sum(sign)),
  member(`quantity_${name}_int`, [quantityType, intType], quantityType, sum(sign)),
]
const number = (name: string, index: number): readonly Overload[] => [
  member(`semver_${name}`, [semverType], intType, ({ version }: Semver) => version.numbers[index] ?? 0n),
]

export const quantityFunctions: Library = {
  quantity: [global('string_to_quantity', [stringType], quantityType, quantity)],
  isQuantity: [global('is_quantity_string', [stringType], boolType, (text: string) => !(quantity(text) instanceof CelError))],
  sign: [global('quantity_sign', [quantityType], intType, (one: QuantityValue) => BigInt(one.quantity.sign()))],
  isGreaterThan: both('isGreaterThan'),
  isLessThan: both('isLessThan'),
  compareTo: both('compareTo'),
  asApproximateFloat: [member('quantity_get_float', [quantityType], doubleType, (one: QuantityValue) => one.quantity.toNumber())],
  asInteger: [
    member(
      'quantity_get_int',
      [quantityType],
      intType,
      (one: QuantityValue) => asInt64(one) ?? new CelError('cannot convert value to integer'),
    ),
  ],
  isInteger: [member('quantity_is_integer', [quantityType], boolType, (one: QuantityValue) => asInt64(one) !== undefined)],
  add: sums('add', 1),
  sub: sums('sub', -1),
  semver: [
    global('string_to_semver', [stringType], semverType, semver),
    global('string_bool_to_semver', [stringType, boolType], semverType, semver),
  ],
  isSemver: [
    global('is_semver_string', [stringType], boolType, (text: string) => !(semver(text) instanceof CelError)),
    global(
      'is_semver_string_bool',
      [stringType, boolType],
      boolType,
      (text: string, normalize: boolean) => !(semver(text, normalize) instanceof CelError),
    ),
  ],
  major: number('major', 0),
  minor: number('minor', 1),
  patch: number('patch', 2),
}
