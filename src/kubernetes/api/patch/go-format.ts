/** Formats values as Go's fmt does, for error messages: `map[a:1 b:[x y]]`, `map[string]interface {}{"a":1}`. */
import { isRecord } from '../../../base/records.js'

/** Formats a decoded JSON value like `%v`. */
export function formatValue(value: unknown): string {
  if (value === null || value === undefined) return '<nil>'
  if (Array.isArray(value)) return `[${value.map(formatValue).join(' ')}]`
  if (isRecord(value)) {
    const keys = Object.keys(value).sort()
    return `map[${keys.map((key) => `${key}:${formatValue(value[key])}`).join(' ')}]`
  }
  return typeof value === 'number' ? formatNumber(value) : String(value)
}

/** Formats a decoded JSON value like `%#v`. */
export function formatSource(value: unknown): string {
  if (value === null || value === undefined) return 'interface {}(nil)'
  if (typeof value === 'string') return JSON.stringify(value)
  if (Array.isArray(value)) return `[]interface {}{${value.map(formatSource).join(', ')}}`
  if (isRecord(value)) {
    const keys = Object.keys(value).sort()
    return `map[string]interface {}{${keys.map((key) => `${JSON.stringify(key)}:${formatSource(value[key])}`).join(', ')}}`
  }
  return typeof value === 'number' ? formatNumber(value) : String(value)
}

/** Prints an integer in full. A float below 1e-4 or from 1e21 up gets an exponent of at least two digits. */
function formatNumber(value: number): string {
  if (Number.isSafeInteger(value)) return String(value)
  if (value !== 0 && Math.abs(value) < 1e-4) return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2')
  return String(value).replace(/e([+-])(\d)$/, 'e$10$2')
}

/** Returns the Go type name of a decoded JSON value. */
export function goTypeOf(value: unknown): string {
  if (value === null || value === undefined) return '%!s(<nil>)'
  if (Array.isArray(value)) return '[]interface {}'
  switch (typeof value) {
    case 'string':
      return 'string'
    case 'boolean':
      return 'bool'
    case 'number':
      return Number.isSafeInteger(value) ? 'int64' : 'float64'
    case 'bigint':
      return 'int64'
    default:
      return 'map[string]interface {}'
  }
}

/** Returns the JSON type as encoding/json names it in errors: `array`, `string`, `number`, `bool` or `object`. */
export function jsonKindOf(value: unknown): string {
  if (Array.isArray(value)) return 'array'
  if (typeof value === 'bigint') return 'number'
  return typeof value === 'boolean' ? 'bool' : value === null ? 'null' : typeof value
}
