/** String functions (cel-go's ext/strings.go, version 2). Indexes count code points. */
import { boolType, dynType, intType, listOf, stringType } from '../types.js'
import { ArrayList, CelError, type List, lengthOf, type Value } from '../values.js'
import { costLimitError, lengthMax } from './arithmetic.js'
import { global, type Library, member } from './declare.js'
import { formatString } from './format-text.js'

const outOfRange = (index: bigint): CelError => new CelError(`index out of range: ${index}`)
const strings = listOf(stringType)
const hasNoSurrogates = (text: string): boolean => lengthOf(text) === text.length

function charAt(text: string, index: bigint): Value {
  const chars = [...text]
  if (index < 0n || index > chars.length) return outOfRange(index)
  return chars[Number(index)] ?? ''
}

/** Converts a UTF-16 index to a code point index. */
const toCodePointIndex = (text: string, at: number): bigint =>
  BigInt(at < 0 ? -1 : hasNoSurrogates(text) ? at : lengthOf(text.slice(0, at)))
const toUtf16Index = (text: string, at: bigint): number =>
  hasNoSurrogates(text) ? Number(at) : [...text].slice(0, Number(at)).join('').length

function indexOf(text: string, part: string, from = 0n): Value {
  if (part === '') return from
  if (from < 0n) return outOfRange(from)
  return from >= lengthOf(text) ? -1n : toCodePointIndex(text, text.indexOf(part, toUtf16Index(text, from)))
}

function lastIndexOf(text: string, part: string, from?: bigint): Value {
  if (part === '') return from ?? BigInt(lengthOf(text))
  if (from === undefined) return toCodePointIndex(text, text.lastIndexOf(part))
  if (from < 0n) return outOfRange(from)
  return from >= lengthOf(text) ? -1n : toCodePointIndex(text, text.lastIndexOf(part, toUtf16Index(text, from)))
}

function substring(text: string, start: bigint, end?: bigint): Value {
  const chars = hasNoSurrogates(text) ? text : [...text]
  const last = end ?? BigInt(chars.length)
  if (end !== undefined && start > end) return new CelError(`invalid substring range. start: ${start}, end: ${end}`)
  if (start < 0n || start > chars.length) return outOfRange(start)
  if (last < 0n || last > chars.length) return outOfRange(last)
  const part = chars.slice(Number(start), Number(last))
  return typeof part === 'string' ? part : part.join('')
}

function replace(text: string, old: string, by: string, times = -1n): Value {
  const parts = old === '' ? ['', ...text, ''] : text.split(old)
  const count = times < 0n || times > parts.length - 1 ? parts.length - 1 : Number(times)
  if (text.length + count * by.length > lengthMax) return costLimitError()
  return (
    parts.slice(0, count + 1).join(by) +
    parts
      .slice(count + 1)
      .map((part) => old + part)
      .join('')
  )
}

function split(text: string, separator: string, times = -1n): Value {
  const parts = separator === '' ? [...text] : text.split(separator)
  if (times === 0n) return new ArrayList([])
  if (times < 0n || times >= parts.length) return new ArrayList(parts)
  const kept = parts.slice(0, Number(times) - 1)
  return new ArrayList([...kept, parts.slice(kept.length).join(separator)])
}

function join(list: List, separator = ''): Value {
  const texts: string[] = []
  let length = 0
  for (const element of list) {
    if (typeof element !== 'string') return new CelError(`join: invalid input: ${String(element)}`)
    texts.push(element)
    length += element.length + separator.length
    if (length > lengthMax) return costLimitError()
  }
  return texts.join(separator)
}

const escapes: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
}
const quote = (text: string): string => `"${text.replace(/[\p{Cc}\\"]/gu, (char) => escapes[char] ?? char)}"`

/** Unicode white space. JavaScript's `\s` differs: it includes U+FEFF and omits U+0085. */
const spaces = '[\\t-\\r \\x85\\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000]+'

const text = stringType
export const stringFunctions: Library = {
  contains: [member('contains_string', [text, text], boolType, (a: string, b: string) => a.includes(b))],
  endsWith: [member('ends_with_string', [text, text], boolType, (a: string, b: string) => a.endsWith(b))],
  startsWith: [member('starts_with_string', [text, text], boolType, (a: string, b: string) => a.startsWith(b))],
  charAt: [member('string_char_at_int', [text, intType], text, charAt)],
  indexOf: [
    member('string_index_of_string', [text, text], intType, indexOf),
    member('string_index_of_string_int', [text, text, intType], intType, indexOf),
  ],
  lastIndexOf: [
    member('string_last_index_of_string', [text, text], intType, lastIndexOf),
    member('string_last_index_of_string_int', [text, text, intType], intType, lastIndexOf),
  ],
  lowerAscii: [member('string_lower_ascii', [text], text, (a: string) => a.replace(/[A-Z]+/g, (part) => part.toLowerCase()))],
  upperAscii: [member('string_upper_ascii', [text], text, (a: string) => a.replace(/[a-z]+/g, (part) => part.toUpperCase()))],
  replace: [
    member('string_replace_string_string', [text, text, text], text, replace),
    member('string_replace_string_string_int', [text, text, text, intType], text, replace),
  ],
  split: [
    member('string_split_string', [text, text], strings, split),
    member('string_split_string_int', [text, text, intType], strings, split),
  ],
  substring: [
    member('string_substring_int', [text, intType], text, substring),
    member('string_substring_int_int', [text, intType, intType], text, substring),
  ],
  trim: [member('string_trim', [text], text, (a: string) => a.replace(new RegExp(`^${spaces}|${spaces}$`, 'g'), ''))],
  format: [member('string_format', [text, listOf(dynType)], text, formatString)],
  'strings.quote': [global('strings_quote', [text], text, quote)],
  join: [member('list_join', [strings], text, join), member('list_join_string', [strings, text], text, join)],
}
