/** Arithmetic and comparison operators, for numbers and the other types that have them. Overflow is an error. */
import { compare } from '../compare.js'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  intType,
  listOf,
  parameter,
  stringType,
  type Type,
  timestampType,
  uintType,
} from '../types.js'
import { ArrayList, CelError, Duration, JoinedList, type List, Timestamp, Uint, type Value } from '../values.js'
import { global, type Library, type Overload } from './declare.js'

const listOfA = listOf(parameter('A'))

/** Returns the value, or an overflow error if it does not fit in 64 bits. */
export const int = (value: bigint): bigint | CelError => (BigInt.asIntN(64, value) === value ? value : new CelError('integer overflow'))
export const uint = (value: bigint): Uint | CelError =>
  BigInt.asUintN(64, value) === value ? new Uint(value) : new CelError('unsigned integer overflow')
const duration = (value: bigint): Duration | CelError =>
  BigInt.asIntN(64, value) === value ? new Duration(value) : new CelError('integer overflow')

const minTime = -62135596800n * 1_000_000_000n
const endTime = 253402300800n * 1_000_000_000n
export const checkedTimestamp = (nanoseconds: bigint, aheadMinutes = 0): Timestamp | CelError =>
  nanoseconds < minTime || nanoseconds >= endTime ? new CelError('timestamp overflow') : new Timestamp(nanoseconds, aheadMinutes)

/** The maximum length of a string or list. No expression could traverse a longer one within the cost limit. */
export const lengthMax = 10_000_000
export const costLimitError = (): CelError => new CelError('operation cancelled: actual cost limit exceeded')

function concatStrings(a: string, b: string): string | CelError {
  return a.length + b.length > lengthMax ? costLimitError() : a + b
}

/** A comprehension's accumulator, which `+` appends to in place. Nothing else can see it until the comprehension ends. */
export class GrowingList extends ArrayList {}

function concatLists(a: List, b: List): Value {
  if (a instanceof GrowingList) {
    for (const element of b) a.elements.push(element)
    return a
  }
  if (a.plus) return a.plus(b)
  if (a.size + b.size > lengthMax) return costLimitError()
  if (a.size === 0) return b
  return b.size === 0 ? a : new JoinedList(a, b)
}

const concatBytes = (a: Uint8Array, b: Uint8Array): Uint8Array | CelError => {
  if (a.length + b.length > lengthMax) return costLimitError()
  const sum = new Uint8Array(a.length + b.length)
  sum.set(a)
  sum.set(b, a.length)
  return sum
}

const shifted = (time: Timestamp, by: bigint): Timestamp | CelError => checkedTimestamp(time.nanoseconds + by, time.aheadMinutes)
const binary = (id: string, type: Type, call: (a: never, b: never) => Value, result = type): Overload =>
  global(id, [type, type], result, call)
const checkDivisor = (by: bigint, what: string, call: () => Value): Value => (by === 0n ? new CelError(`${what} by zero`) : call())

const comparisons = (name: string, holds: (order: number) => boolean): readonly Overload[] => {
  const numbers: readonly (readonly [string, Type])[] = [
    ['int64', intType],
    ['uint64', uintType],
    ['double', doubleType],
  ]
  const call = (a: Value, b: Value): Value => {
    const order = compare(a, b)
    return order instanceof CelError ? order : holds(order)
  }
  const others: readonly (readonly [string, Type])[] = [
    ['bool', boolType],
    ['string', stringType],
    ['bytes', bytesType],
    ['timestamp', timestampType],
    ['duration', durationType],
  ]
  return [
    ...numbers.flatMap(([left, a]) =>
      numbers.map(([right, b]) => global(`${name}_${left}${left === right ? '' : `_${right}`}`, [a, b], boolType, call)),
    ),
    ...others.map(([kind, type]) => binary(`${name}_${kind}`, type, call, boolType)),
  ]
}

export const arithmetic: Library = {
  '_+_': [
    binary('add_bytes', bytesType, concatBytes),
    binary('add_double', doubleType, (a: number, b: number) => a + b),
    binary('add_duration_duration', durationType, (a: Duration, b: Duration) => duration(a.nanoseconds + b.nanoseconds)),
    global('add_duration_timestamp', [durationType, timestampType], timestampType, (a: Duration, b: Timestamp) =>
      shifted(b, a.nanoseconds),
    ),
    global('add_timestamp_duration', [timestampType, durationType], timestampType, (a: Timestamp, b: Duration) =>
      shifted(a, b.nanoseconds),
    ),
    binary('add_int64', intType, (a: bigint, b: bigint) => int(a + b)),
    binary('add_list', listOfA, concatLists),
    binary('add_string', stringType, concatStrings),
    binary('add_uint64', uintType, (a: Uint, b: Uint) => uint(a.value + b.value)),
  ],
  '_-_': [
    binary('subtract_double', doubleType, (a: number, b: number) => a - b),
    binary('subtract_duration_duration', durationType, (a: Duration, b: Duration) => duration(a.nanoseconds - b.nanoseconds)),
    binary('subtract_int64', intType, (a: bigint, b: bigint) => int(a - b)),
    global('subtract_timestamp_duration', [timestampType, durationType], timestampType, (a: Timestamp, b: Duration) =>
      shifted(a, -b.nanoseconds),
    ),
    binary(
      'subtract_timestamp_timestamp',
      timestampType,
      (a: Timestamp, b: Timestamp) => duration(a.nanoseconds - b.nanoseconds),
      durationType,
    ),
    binary('subtract_uint64', uintType, (a: Uint, b: Uint) => uint(a.value - b.value)),
  ],
  '_*_': [
    binary('multiply_double', doubleType, (a: number, b: number) => a * b),
    binary('multiply_int64', intType, (a: bigint, b: bigint) => int(a * b)),
    binary('multiply_uint64', uintType, (a: Uint, b: Uint) => uint(a.value * b.value)),
  ],
  '_/_': [
    binary('divide_double', doubleType, (a: number, b: number) => a / b),
    binary('divide_int64', intType, (a: bigint, b: bigint) => checkDivisor(b, 'division', () => int(a / b))),
    binary('divide_uint64', uintType, (a: Uint, b: Uint) => checkDivisor(b.value, 'division', () => new Uint(a.value / b.value))),
  ],
  '_%_': [
    binary('modulo_int64', intType, (a: bigint, b: bigint) => checkDivisor(b, 'modulus', () => int(a % b))),
    binary('modulo_uint64', uintType, (a: Uint, b: Uint) => checkDivisor(b.value, 'modulus', () => new Uint(a.value % b.value))),
  ],
  '-_': [
    global('negate_double', [doubleType], doubleType, (a: number) => -a),
    global('negate_int64', [intType], intType, (a: bigint) => int(-a)),
  ],
  '!_': [global('logical_not', [boolType], boolType, (a: boolean) => !a)],
  '_<_': comparisons('less', (order) => order < 0),
  '_<=_': comparisons('less_equals', (order) => order <= 0),
  '_>_': comparisons('greater', (order) => order > 0),
  '_>=_': comparisons('greater_equals', (order) => order >= 0),
}
