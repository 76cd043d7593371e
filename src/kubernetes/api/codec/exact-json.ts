/**
 * JSON parsing and encoding that preserve 64-bit integers, which clients expect to round-trip. Integers beyond 2^53 are bigints. Those
 * beyond 64 bits become the nearest double, as upstream. Only text with a long run of digits takes the slow path.
 */
import { put } from '../../../base/records.js'
import { JsonSyntaxError, jsonDepthMax, NumberLiteral, parseJson } from './json-text.js'

/** Returns a copy with each NumberLiteral replaced by a number or bigint. */
export function exact(value: unknown): unknown {
  if (value instanceof NumberLiteral) return value.exact()
  if (Array.isArray(value)) return value.map(exact)
  if (typeof value !== 'object' || value === null) return value
  const copy: Record<string, unknown> = {}
  for (const [key, member] of Object.entries(value)) put(copy, key, exact(member))
  return copy
}

/** A stored object is deeper than the request that wrote it, by its managedFields, its defaults and the list or event around it. */
const storedDepthMax = 2 * jsonDepthMax

/** Like JSON.parse(), but preserves large integers. Throws SyntaxError. */
export function parseExact(text: string): unknown {
  if (!hasLongNumber(text)) return JSON.parse(text)
  try {
    return exact(parseJson(text, storedDepthMax).value)
  } catch (error) {
    throw error instanceof JsonSyntaxError ? new SyntaxError(error.message) : error
  }
}

const digitsMin = 16

/** Reports whether the text has 16 consecutive digits. Such a run must include every 16th position, so only those are probed. */
function hasLongNumber(text: string): boolean {
  for (let at = digitsMin - 1; at < text.length; at += digitsMin) {
    if (!isDigit(text, at)) continue
    let first = at
    let last = at
    while (isDigit(text, first - 1)) first--
    while (isDigit(text, last + 1)) last++
    if (last - first + 1 >= digitsMin) return true
  }
  return false
}

function isDigit(text: string, at: number): boolean {
  const code = text.charCodeAt(at)
  return code >= 0x30 && code <= 0x39
}

/** A lone surrogate that marks bigints during encoding. A real string that starts with it is invalid Unicode, and gets U+FFFD instead. */
const mark = '\ud800'

/** Like JSON.stringify(), but writes bigints as numbers. */
export function exactJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, null, indent)
  } catch (error) {
    // A TypeError means a bigint or a cycle. A cycle throws again below.
    if (!(error instanceof TypeError)) throw error
  }
  const marked = (_name: string, member: unknown): unknown => {
    if (typeof member === 'bigint') return `${mark}${member}`
    return typeof member === 'string' && member.startsWith(mark) ? `\ufffd${member.slice(1)}` : member
  }
  return JSON.stringify(value, marked, indent).replace(/"\\ud800(-?\d+)"/g, '$1')
}
