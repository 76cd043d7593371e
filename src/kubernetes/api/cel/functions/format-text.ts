/** Implements `"%s is %d".format([a, b])` (cel-go's ext/formatting.go). Compile-time validation uses the same format string parser. */
import { CelError, Duration, type List, List as ListClass, Mapping, Timestamp, TypeValue, typeNameOf, Uint, type Value } from '../values.js'
import { costLimitError, lengthMax } from './arithmetic.js'
import { formatDouble } from './conversions.js'
import { formatDuration, formatTimestamp } from './time.js'

/** A formatting clause such as `%d` or `%.2f`. */
export interface Clause {
  readonly letter: string
  /** The precision, if the clause has one. */
  readonly precision: number | undefined
}

/**
 * Splits a format string into literal text and clauses, for `count` arguments. Stops at the first error and returns it with the parts
 * before it.
 */
export function parseFormatString(
  text: string,
  count: number,
): { readonly parts: readonly (string | Clause)[]; readonly parseError?: string } {
  const parts: (string | Clause)[] = []
  let used = 0
  let at = 0
  const stop = (parseError: string) => ({ parts, parseError })
  while (at < text.length) {
    const sign = text.indexOf('%', at)
    parts.push(text.slice(at, sign < 0 ? undefined : sign))
    if (sign < 0) break
    if (text[sign + 1] === '%') {
      parts.push('%')
      at = sign + 2
      continue
    }
    if (used >= count) return stop(`index ${used} out of range`)
    if (sign + 1 >= text.length) return stop('unexpected end of string')
    const [all, digits, letter] = /^(?:\.(\d*))?(.)?/su.exec(text.slice(sign + 1)) ?? ['']
    const prefix = 'could not parse formatting clause: '
    if (letter === undefined) return stop(`${prefix}error while parsing precision: could not find end of precision specifier`)
    if (digits === '')
      return stop(
        `${prefix}error while parsing precision: error while converting precision to integer: strconv.Atoi: parsing "": invalid syntax`,
      )
    if (!'sdfebxXo'.includes(letter)) return stop(`${prefix}unrecognized formatting clause "${letter}"`)
    parts.push({ letter, precision: digits === undefined ? undefined : Number(digits) })
    used++
    at = sign + 1 + all.length
  }
  return { parts }
}

/** Each clause's error message for an unsupported value. The caller appends the type name. */
export const typeErrors: Readonly<Record<string, string>> = {
  s: 'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps, was given ',
  d: 'decimal clause can only be used on integers, was given ',
  f: 'fixed-point clause can only be used on doubles, was given ',
  e: 'scientific clause can only be used on doubles, was given ',
  b: 'only integers and bools can be formatted as binary, was given ',
  x: 'only integers, byte buffers, and strings can be formatted as hex, was given ',
  X: 'only integers, byte buffers, and strings can be formatted as hex, was given ',
  o: 'octal clause can only be used on integers, was given ',
}

export function formatString(text: string, args: List): Value {
  const { parts, parseError } = parseFormatString(text, args.size)
  let result = ''
  let next = 0
  for (const part of parts) {
    if (typeof part === 'string') {
      result += part
      continue
    }
    const value = args.at(next++)
    const formatted = formatClause(part, value)
    if (formatted instanceof CelError) return formatted
    if (formatted === undefined) return new CelError(`error during formatting: ${typeErrors[part.letter]}${typeNameOf(value)}`)
    result += formatted
    if (result.length > lengthMax) return costLimitError()
  }
  return parseError === undefined ? result : new CelError(parseError)
}

function formatClause({ letter, precision }: Clause, value: Value): string | undefined | CelError {
  switch (letter) {
    case 's':
      return stringOf(value)
    case 'd':
      return typeof value === 'bigint' ? String(value) : value instanceof Uint ? String(value.value) : undefined
    case 'f':
    case 'e':
      return decimal(value, letter, precision ?? 6)
    case 'b':
      return typeof value === 'boolean' ? String(Number(value)) : inRadix(value, 2)
    case 'o':
      return inRadix(value, 8)
    default: {
      const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value
      const hex = bytes instanceof Uint8Array ? [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('') : inRadix(value, 16)
      return letter === 'X' ? hex?.toUpperCase() : hex
    }
  }
}

const inRadix = (value: Value, base: number): string | undefined =>
  typeof value === 'bigint' ? value.toString(base) : value instanceof Uint ? value.value.toString(base) : undefined

const special: Readonly<Record<string, number>> = { NaN: Number.NaN, Infinity, '-Infinity': -Infinity }

/** Formats for the English locale, with thousands separators and exponents such as `×10⁰³`. */
function decimal(given: Value, letter: 'f' | 'e', precision: number): string | undefined | CelError {
  const value = typeof given === 'string' ? special[given] : given
  if (typeof value !== 'number') return undefined
  if (precision > 1000) return costLimitError()
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '∞' : '-∞'
  if (letter === 'f') return grouped(fixed(value, precision))
  const [digits = '', exponent = '0'] = value.toExponential(6).split('e')
  const power = Number(exponent)
  const superscript = `${power < 0 ? '⁻' : ''}${[...String(Math.abs(power)).padStart(2, '0')].map((digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]).join('')}`
  // Upstream uses the precision as the field width here.
  return `${digits}×10${superscript}`.padStart(precision)
}

function fixed(value: number, precision: number): string {
  if (Math.abs(value) < 1e21) return rounded(value, Math.min(precision, 100))
  return String(BigInt(value)) + (precision > 0 ? `.${'0'.repeat(precision)}` : '')
}

/** Rounds half to even, as Go does. */
function rounded(value: number, precision: number): string {
  const text = value.toFixed(precision)
  const exact = value.toFixed(100)
  const end = exact.length - 100 + precision
  const isHalf = precision < 100 && /^50*$/.test(exact.slice(end))
  if (!isHalf || !/[13579]$/.test(text)) return text
  const down = exact.slice(0, precision === 0 ? end - 1 : end)
  return /[02468]$/.test(down) ? down : text
}

const grouped = (text: string): string => {
  const [whole = '', fraction] = text.split('.')
  return whole.replace(/\B(?=(?:\d{3})+$)/g, ',') + (fraction === undefined ? '' : `.${fraction}`)
}

/** Formats a value for `%s`. Returns undefined for unsupported types. */
function stringOf(value: Value): string | undefined {
  if (typeof value === 'string') return value
  if (typeof value === 'boolean' || typeof value === 'bigint') return String(value)
  if (typeof value === 'number') return formatDouble(value)
  if (value === null) return 'null'
  if (value instanceof ListClass) return formatList(value)
  if (value instanceof Mapping) return formatMap(value)
  if (value instanceof Uint) return String(value.value)
  if (value instanceof Uint8Array) return new TextDecoder().decode(value)
  if (value instanceof Timestamp) return formatTimestamp(value)
  if (value instanceof Duration) return formatDuration(value)
  return value instanceof TypeValue ? value.name : undefined
}

/** Formats a list element or map entry as a CEL literal. */
function literal(value: Value): string | undefined {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'number')
    return Number.isFinite(value) ? value.toFixed(6) : JSON.stringify(Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf')
  const text = stringOf(value)
  if (value instanceof Uint8Array) return `b${JSON.stringify(text)}`
  if (value instanceof Timestamp) return `timestamp(${JSON.stringify(text)})`
  return value instanceof Duration ? `duration(${JSON.stringify(text)})` : text
}

function formatList(list: List): string | undefined {
  const texts = [...list].map(literal)
  return texts.includes(undefined) ? undefined : `[${texts.join(', ')}]`
}

function formatMap(map: Mapping): string | undefined {
  const texts: string[] = []
  for (const key of map.keys()) {
    const value = literal(map.find(key) as Value)
    if (value === undefined) return undefined
    texts.push(`${literal(key)}:${value}`)
  }
  return `{${texts.sort().join(', ')}}`
}
