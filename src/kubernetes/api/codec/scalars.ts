/**
 * Canonicalizes formatted strings: times, quantities and base64. Each function returns the form that the API writes back, or throws a
 * ScalarError with the message of Go's parser, which clients see.
 */
import { Quantity, QuantityError } from '../meta/quantity.js'
import { normalizeTime, timeError } from '../meta/time.js'

/** A string has the wrong format for its field. The message is Go's. */
export class ScalarError extends Error {
  override readonly name = 'ScalarError'
}

/** Arithmetic on a number costs more than in proportion to its digits, and every reader of an object repeats it. */
const quantityCharactersMax = 1024

/** Returns the canonical form of a quantity: '1000m' becomes '1'. */
export function canonicalQuantity(text: string): string {
  try {
    const quantity = Quantity.parse(withinQuantityLimit(text.trim()))
    // The canonical form can be longer, and must be accepted when a client sends the object back.
    return withinQuantityLimit(quantity.toString())
  } catch (error) {
    if (error instanceof QuantityError) throw new ScalarError(error.message)
    throw error
  }
}

function withinQuantityLimit(text: string): string {
  if (text.length > quantityCharactersMax) throw new ScalarError(`a quantity must not have more than ${quantityCharactersMax} characters`)
  return text
}

/**
 * Returns the time in UTC, with second precision for `date-time` or microsecond precision for `micro-time`, whose input must have exactly
 * six fractional digits. Returns undefined for Go's zero time, which the API writes as null.
 */
export function canonicalTime(text: string, format: 'date-time' | 'micro-time'): string | undefined {
  const precision = format === 'date-time' ? 'second' : 'micro'
  const normal = precision === 'micro' && !/[.,]\d{6}(?!\d)/.test(text) ? undefined : normalizeTime(text, precision)
  if (normal === undefined) throw new ScalarError(timeError(text, precision))
  return /^0001-01-01T00:00:00(\.000000)?Z$/.test(normal) ? undefined : normal
}

const isBase64 = (c: string): boolean => /[A-Za-z0-9+/]/.test(c)

/** Removes the line breaks that Go's base64 decoder ignores. Throws with the offset of the first invalid byte. */
export function canonicalBase64(text: string): string {
  if (/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(text)) return text
  const corrupt = corruptByte(text)
  if (corrupt !== undefined) throw new ScalarError(`illegal base64 data at input byte ${corrupt}`)
  return text.replace(/[\r\n]/g, '')
}

/** Returns the offset at which encoding/base64's decodeQuantum would fail, or undefined. */
function corruptByte(text: string): number | undefined {
  let at = 0
  const skip = (): void => {
    while (text[at] === '\n' || text[at] === '\r') at++
  }
  for (;;) {
    for (let j = 0; j < 4; j++) {
      skip()
      const c = text[at++]
      if (c === undefined) return j === 0 ? undefined : at - 1 - j
      if (isBase64(c)) continue
      if (c !== '=' || j < 2) return at - 1
      skip()
      if (j === 2) {
        if (at === text.length) return text.length
        if (text[at] !== '=') return at - 1
        at++
        skip()
      }
      return at < text.length ? at : undefined
    }
  }
}
