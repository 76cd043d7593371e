/** The type of an unquoted YAML scalar, by the rules of go-yaml v2. They are neither YAML 1.1's nor 1.2's. */

/** An integer is a bigint and a float is a number. */
export type PlainValue = string | boolean | null | bigint | number

/** Each word in lower case, capitalized and in upper case. */
const spellings = (words: readonly string[], value: PlainValue): [string, PlainValue][] =>
  words
    .flatMap((word) => [word, word.replace(/[a-z]/, (first) => first.toUpperCase()), word.toUpperCase()])
    .map((spelling) => [spelling, value])

const words = new Map<string, PlainValue>([
  ...spellings(['y', 'yes', 'true', 'on'], true),
  ...spellings(['n', 'no', 'false', 'off'], false),
  ...spellings(['', '~', 'null'], null),
  ...spellings(['.inf', '+.inf'], Number.POSITIVE_INFINITY),
  ...spellings(['-.inf'], Number.NEGATIVE_INFINITY),
  ...['.nan', '.NaN', '.NAN'].map((word): [string, PlainValue] => [word, Number.NaN]),
])

const integer = /^([-+]?)(0[xX][\da-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9]\d*)$/
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/
/** After a leading dot, an underscore counts only between digits. */
const fraction = /^\.\d+(?:_\d+)*(?:[eE][-+]?\d+(?:_\d+)*)?$/

/** Timestamps, base 60 numbers such as 12:30, and numbers too large for a double stay strings. */
export function resolvePlain(text: string): PlainValue {
  const word = words.get(text)
  if (word !== undefined) return word
  if (!/^[-+\d]/.test(text) && !fraction.test(text)) return text
  const digits = text.replaceAll('_', '')
  return parseInteger(digits) ?? (float.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : text)
}

/** A signed 64-bit integer, or an unsigned one if it has no sign. */
function parseInteger(text: string): bigint | undefined {
  const [, sign, digits] = integer.exec(text.replace(/^0b([-+])(?=[01]+$)/, '$10b')) ?? []
  if (digits === undefined || digits.replace(/^0[xob]?0*/i, '').length > 64) return undefined
  const size = BigInt(digits.replace(/^0(?=\d)/, '0o'))
  const value = sign === '-' ? -size : size
  return value === (sign ? BigInt.asIntN(64, value) : BigInt.asUintN(64, value)) ? value : undefined
}

const timestamp = /^(\d{4})-(\d\d?)-(\d\d?)(?:[Tt]\d\d?:\d\d?:\d\d?(?:\.\d+)?(?:Z|[-+]\d\d:\d\d)| \d\d?:\d\d?:\d\d?(?:\.\d+)?)?$/

export function isTimestamp(text: string): boolean {
  const [, year = '', month = '', day = ''] = timestamp.exec(text) ?? []
  if (year === '' || Number(month) < 1 || Number(month) > 12) return false
  return Number(day) >= 1 && Number(day) <= new Date(Date.UTC(Number(year), Number(month), 0)).getUTCDate()
}
