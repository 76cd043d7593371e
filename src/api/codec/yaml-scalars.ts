/**
 * One text or number as Go's YAML library writes it. Text is left plain where it would be read back as the same text, is
 * quoted where it would not, and is written line by line when it has several.
 */
import { isTimestamp, resolvePlain } from './yaml-plain.js'

/** Where a text begins, and how far its further lines are indented. */
export interface Place {
  readonly indent: number
  readonly column: number
}

/** Lines are broken at the first space behind this column. */
const width = 80
const keyBytesMax = 128

/** Whether a key cannot stand before a colon on one line. */
export function isLongKey(key: string): boolean {
  return key.includes('\n') || new TextEncoder().encode(key).length > keyBytesMax
}

/** Without a place it is a key, which is never folded. Text that ends with a line break is given without the last one. */
export function writeText(text: string, place?: Place): string {
  const can = stylesOf(text)
  if (text.includes('\n') && can.lines && place) return inLines(text, place)
  if (!text.includes('\n') && readsAsText(text)) {
    if (can.plain) return folded([...text], place, 0)
    if (can.single)
      return `'${folded(
        [...text].map((char) => (char === "'" ? "''" : char)),
        place,
        1,
      )}'`
  }
  return `"${folded([...text].map(escaped), place, 1, true)}"`
}

/** As Go prints a float: in exponents from a million on. Whole numbers of 64 bits are none. */
export function writeNumber(value: number): string {
  const size = Math.abs(value)
  if ((Number.isInteger(value) && size < 2 ** 64) || (size >= 1e-4 && size < 1e6)) return String(value)
  return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2')
}

const sexagesimal = /^[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/

/** Whether the plain text would be read as a string again, also by YAML 1.1 parsers. `<<` would be a merge key. */
function readsAsText(text: string): boolean {
  return typeof resolvePlain(text) === 'string' && text !== '<<' && !sexagesimal.test(text) && !isTimestamp(text)
}

/** What only double quotes can carry. go-yaml reads U+2028 and U+2029 as line breaks, and other parsers do not. */
const special = /[^\n\x20-\x7e\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffd]|[\u2028\u2029]| \n/
const spaceBehindBreak = /\n /
const atTheEnds = /^[ \n]|[ \n]$/
const indicator = /^(?:[#,[\]{}&*!|>'"%@`]|---|\.\.\.|[?:-](?:\s|$))|:(?:\s|$)|\s#/

function stylesOf(text: string): { readonly plain: boolean; readonly single: boolean; readonly lines: boolean } {
  const writable = !special.test(text)
  const single = writable && !spaceBehindBreak.test(text)
  return {
    plain: text !== '' && single && !atTheEnds.test(text) && !indicator.test(text) && !text.includes('\u00a0'),
    single,
    lines: writable && !text.endsWith(' '),
  }
}

function inLines(text: string, { indent }: Place): string {
  const hint = /^[ \n]/.test(text) ? '2' : ''
  const end = !text.endsWith('\n') ? '-' : text === '\n' || text.endsWith('\n\n') ? '+' : ''
  const lines = (text.endsWith('\n') ? text.slice(0, -1) : text).split('\n')
  return `|${hint}${end}\n${lines.map((line) => (line === '' ? '' : ' '.repeat(indent) + line)).join('\n')}`
}

/**
 * The characters with line breaks in place of spaces behind the last column. `quotes`: how many columns the opening one
 * takes. A space behind a break would be lost within double quotes, and is escaped.
 */
function folded(chars: readonly string[], place: Place | undefined, quotes: number, double = false): string {
  if (!place) return chars.join('')
  let text = ''
  let column = place.column + quotes
  let spaces = false
  for (const [i, char] of chars.entries()) {
    const isSpace = char === ' '
    const inside = quotes === 0 || (i > 0 && i < chars.length - 1)
    if (isSpace && !spaces && column > width && inside && (double || chars[i + 1] !== ' ')) {
      text += `\n${' '.repeat(place.indent)}${chars[i + 1] === ' ' ? '\\' : ''}`
      column = place.indent
    } else {
      text += char
      column += char.length > 1 && !char.startsWith('\\') && char !== "''" ? 1 : char.length
    }
    spaces = isSpace
  }
  return text
}

const escapes: Readonly<Record<string, string>> = {
  '\0': '\\0',
  '\x07': '\\a',
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\v': '\\v',
  '\f': '\\f',
  '\r': '\\r',
  '\x1b': '\\e',
  '"': '\\"',
  '\\': '\\\\',
  '\x85': '\\N',
  '\u2028': '\\L',
  '\u2029': '\\P',
}

function escaped(char: string): string {
  const known = escapes[char]
  if (known) return known
  if (!special.test(char)) return char
  const code = (char.codePointAt(0) ?? 0).toString(16).toUpperCase()
  if (code.length <= 2) return `\\x${code.padStart(2, '0')}`
  return code.length <= 4 ? `\\u${code.padStart(4, '0')}` : `\\U${code.padStart(8, '0')}`
}
