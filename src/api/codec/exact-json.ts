/**
 * JSON with whole numbers that a double does not hold. Objects may carry any 64 bits, which clients count on to come back as they
 * were: a number beyond 2^53 is a bigint here, and only text that has a long row of digits is read the slow way.
 * What is beyond 64 bits is the nearest double, as upstream has it.
 */
import { put } from '../../base/records.js'
import { JsonSyntaxError, NumberLiteral, parseJson } from './json-text.js'

/** The value without NumberLiterals, its whole numbers exact. */
export function exact(value: unknown): unknown {
  if (value instanceof NumberLiteral) return value.exact()
  if (Array.isArray(value)) return value.map(exact)
  if (typeof value !== 'object' || value === null) return value
  const copy: Record<string, unknown> = {}
  for (const [key, member] of Object.entries(value)) put(copy, key, exact(member))
  return copy
}

/** JSON.parse() with whole numbers exact. Throws SyntaxError. */
export function parseExact(text: string): unknown {
  if (!hasLongNumber(text)) return JSON.parse(text)
  try {
    return exact(parseJson(text).value)
  } catch (error) {
    throw error instanceof JsonSyntaxError ? new SyntaxError(error.message) : error
  }
}

const digitsMin = 16

/** Whether there are sixteen digits in a row: such a row covers every sixteenth place, so no other is looked at first. */
function hasLongNumber(text: string): boolean {
  for (let at = digitsMin - 1; at < text.length; at += digitsMin) {
    if (!isDigit(text, at)) continue
    let [first, last] = [at, at]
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

/** Half of a character: in a text that begins with one it is no character, and is written as what stands for none. */
const mark = '\ud800'

/** JSON.stringify() of what may hold bigints, which are written as the numbers they are. */
export function exactJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, null, indent)
  } catch (error) {
    // A bigint; or a circle, which it is again below.
    if (!(error instanceof TypeError)) throw error
  }
  const marked = (_name: string, member: unknown): unknown => {
    if (typeof member === 'bigint') return `${mark}${member}`
    return typeof member === 'string' && member.startsWith(mark) ? `\ufffd${member.slice(1)}` : member
  }
  return JSON.stringify(value, marked, indent).replace(/"\\ud800(-?\d+)"/g, '$1')
}
