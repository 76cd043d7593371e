/** Type conversions such as `int("1")` and `string(1.5)`. Parsing and formatting follow Go's strconv. */
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  parameter,
  stringType,
  type Type,
  timestampType,
  typeOfType,
  uintType,
} from '../types.js'
import { CelError, Duration, type Timestamp, TypeValue, typeNameOf, Uint, type Value } from '../values.js'
import { checkedTimestamp, int, uint } from './arithmetic.js'
import { global, type Library, type Overload } from './declare.js'
import { formatDuration, formatTimestamp, parseDuration, parseTimestamp } from './time.js'

const conversionError = (from: Type, to: Type): CelError => new CelError(`type conversion error from '${from.name}' to '${to.name}'`)

const identity = (id: string, type: Type): Overload => global(id, [type], type, (value: Value) => value)

/** A conversion from string that fails if `read` returns undefined. */
const fromString = (id: string, type: Type, read: (text: string) => Value | undefined): Overload =>
  global(id, [stringType], type, (text: string) => read(text) ?? conversionError(stringType, type))

const readInt = (text: string): bigint | undefined => {
  if (!/^[+-]?\d+$/.test(text)) return undefined
  const value = BigInt(text.replace('+', ''))
  return BigInt.asIntN(64, value) === value ? value : undefined
}
const readUint = (text: string): Uint | undefined => {
  const value = /^\d+$/.test(text) ? BigInt(text) : -1n
  return BigInt.asUintN(64, value) === value ? new Uint(value) : undefined
}
const booleans: ReadonlyMap<string, boolean> = new Map([
  ...['1', 't', 'T', 'true', 'TRUE', 'True'].map((text) => [text, true] as const),
  ...['0', 'f', 'F', 'false', 'FALSE', 'False'].map((text) => [text, false] as const),
])

/** Like strconv.ParseFloat, without hexadecimal floats. */
function readDouble(text: string): number | undefined {
  const special = /^([+-]?)(?:(nan)|inf(?:inity)?)$/i.exec(text)
  if (special) return special[2] ? (special[1] ? undefined : Number.NaN) : special[1] === '-' ? -Infinity : Infinity
  if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/.test(text)) return undefined
  const value = Number(text)
  return Number.isFinite(value) ? value : undefined
}

/** Like Go's %g with the fewest digits that round-trip. */
export function formatDouble(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  if (value === 0) return Object.is(value, -0) ? '-0' : '0'
  const [digits = '', exponent = '0'] = value.toExponential().split('e')
  const power = Number(exponent)
  if (power >= -4 && power < 6) return plain(value)
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`
}

/** Formats without an exponent. */
function plain(value: number): string {
  const text = String(value)
  if (!text.includes('e')) return text
  const [digits = '', exponent = '0'] = text.replace('-', '').split('e')
  return `${value < 0 ? '-' : ''}0.${'0'.repeat(-Number(exponent) - 1)}${digits.replace('.', '')}`
}

const truncated = (value: number): Value =>
  Number.isNaN(value) || value <= -(2 ** 63) || value >= 2 ** 63 ? new CelError('integer overflow') : BigInt(Math.trunc(value))
const truncatedUint = (value: number): Value =>
  Number.isNaN(value) || value < 0 || value >= 2 ** 64 ? new CelError('unsigned integer overflow') : new Uint(BigInt(Math.trunc(value)))

function decodeUtf8(bytes: Uint8Array): Value {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return new CelError('invalid UTF-8 in bytes, cannot convert to string')
  }
}

export const conversions: Library = {
  type: [global('type', [parameter('A')], typeOfType(parameter('A')), (value: Value) => new TypeValue(typeNameOf(value)))],
  dyn: [global('to_dyn', [parameter('A')], dynType, (value: Value) => value)],
  bool: [identity('bool_to_bool', boolType), fromString('string_to_bool', boolType, (text) => booleans.get(text))],
  bytes: [
    identity('bytes_to_bytes', bytesType),
    global('string_to_bytes', [stringType], bytesType, (text: string) => new TextEncoder().encode(text)),
  ],
  double: [
    identity('double_to_double', doubleType),
    global('int64_to_double', [intType], doubleType, (value: bigint) => Number(value)),
    fromString('string_to_double', doubleType, readDouble),
    global('uint64_to_double', [uintType], doubleType, ({ value }: Uint) => Number(value)),
  ],
  duration: [
    identity('duration_to_duration', durationType),
    global('int64_to_duration', [intType], durationType, (value: bigint) => new Duration(value)),
    fromString('string_to_duration', durationType, parseDuration),
  ],
  int: [
    identity('int64_to_int64', intType),
    global('double_to_int64', [doubleType], intType, truncated),
    global('duration_to_int64', [durationType], intType, ({ nanoseconds }: Duration) => nanoseconds),
    fromString('string_to_int64', intType, readInt),
    global('timestamp_to_int64', [timestampType], intType, ({ nanoseconds }: Timestamp) =>
      BigInt(Math.floor(Number(nanoseconds / 1_000n) / 1_000_000)),
    ),
    global('uint64_to_int64', [uintType], intType, ({ value }: Uint) => int(value)),
  ],
  string: [
    identity('string_to_string', stringType),
    global('bool_to_string', [boolType], stringType, String),
    global('bytes_to_string', [bytesType], stringType, decodeUtf8),
    global('double_to_string', [doubleType], stringType, formatDouble),
    global('duration_to_string', [durationType], stringType, formatDuration),
    global('int64_to_string', [intType], stringType, String),
    global('timestamp_to_string', [timestampType], stringType, formatTimestamp),
    global('uint64_to_string', [uintType], stringType, ({ value }: Uint) => String(value)),
  ],
  timestamp: [
    identity('timestamp_to_timestamp', timestampType),
    global('int64_to_timestamp', [intType], timestampType, (seconds: bigint) => checkedTimestamp(seconds * 1_000_000_000n)),
    fromString('string_to_timestamp', timestampType, parseTimestamp),
  ],
  uint: [
    identity('uint64_to_uint64', uintType),
    global('double_to_uint64', [doubleType], uintType, truncatedUint),
    global('int64_to_uint64', [intType], uintType, uint),
    fromString('string_to_uint64', uintType, readUint),
  ],
}

/** The conversion functions. The planner evaluates them in advance when the argument is constant. */
export const conversionNames: ReadonlySet<string> = new Set(Object.keys(conversions))
