/**
 * Writes YAML scalars as go-yaml does. A string is plain if it would be read back unchanged, a literal block if it has several lines, and
 * quoted otherwise.
 */
import { isTimestamp, resolvePlain } from './yaml-plain.js'

/** The column at which a scalar starts, and the indentation of its continuation lines. */
export interface Position {
  readonly indent: number
  readonly column: number
}

/** Lines are folded at the first space after this column. */
const width = 80
const keyBytesMax = 128

/** Reports whether a key needs the explicit `? key` form. */
export function isLongKey(key: string): boolean {
  return key.includes('\n') || new TextEncoder().encode(key).length > keyBytesMax
}

/** Writes a string. Without a position it is a key, which is never folded. The output has no final line break. */
export function writeText(text: string, position?: Position): string {
  const styles = stylesOf(text)
  if (text.includes('\n') && styles.lines && position) return literalBlock(text, position)
  if (!text.includes('\n') && resolvesToString(text)) {
    if (styles.plain) return folded([...text], position, 0)
    if (styles.single)
      return `'${folded(
        [...text].map((char) => (char === "'" ? "''" : char)),
        position,
        1,
      )}'`
  }
  return `"${folded([...text].map(escaped), position, 1, true)}"`
}

/** Formats a number as Go does: floats below 1e-4 or from 1e6 up get an exponent, and 64-bit integers do not. */
export function writeNumber(value: number): string {
  const size = Math.abs(value)
  if ((Number.isInteger(value) && size < 2 ** 64) || (size >= 1e-4 && size < 1e6)) return String(value)
  return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2')
}

const sexagesimal = /^[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/

/** Reports whether the plain scalar would be read back as a string, also by YAML 1.1 parsers. `<<` would be a merge key. */
function resolvesToString(text: string): boolean {
  return typeof resolvePlain(text) === 'string' && text !== '<<' && !sexagesimal.test(text) && !isTimestamp(text)
}

/** Text that needs double quotes. go-yaml reads U+2028 and U+2029 as line breaks, and other parsers do not. */
const special = /[^\n\x20-\x7e\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffd]|[\u2028\u2029]| \n/
const spaceAfterBreak = /\n /
const outerWhitespace = /^[ \n]|[ \n]$/
const indicator = /^(?:[#,[\]{}&*!|>'"%@`]|---|\.\.\.|[?:-](?:\s|$))|:(?:\s|$)|\s#/

function stylesOf(text: string): { readonly plain: boolean; readonly single: boolean; readonly lines: boolean } {
  const writable = !special.test(text)
  const single = writable && !spaceAfterBreak.test(text)
  return {
    plain: text !== '' && single && !outerWhitespace.test(text) && !indicator.test(text) && !text.includes('\u00a0'),
    single,
    lines: writable && !text.endsWith(' '),
  }
}

function literalBlock(text: string, { indent }: Position): string {
  const hint = /^[ \n]/.test(text) ? '2' : ''
  const end = !text.endsWith('\n') ? '-' : text === '\n' || text.endsWith('\n\n') ? '+' : ''
  const lines = (text.endsWith('\n') ? text.slice(0, -1) : text).split('\n')
  return `|${hint}${end}\n${lines.map((line) => (line === '' ? '' : ' '.repeat(indent) + line)).join('\n')}`
}

/**
 * Joins the characters, replacing spaces beyond the line width with line breaks. `quotes` is the width of the opening quote. In double
 * quotes, a space after a break is escaped so that it is not lost.
 */
function folded(chars: readonly string[], position: Position | undefined, quotes: number, double = false): string {
  if (!position) return chars.join('')
  let text = ''
  let column = position.column + quotes
  let spaces = false
  for (const [i, char] of chars.entries()) {
    const isSpace = char === ' '
    const inside = quotes === 0 || (i > 0 && i < chars.length - 1)
    if (isSpace && !spaces && column > width && inside && (double || chars[i + 1] !== ' ')) {
      text += `\n${' '.repeat(position.indent)}${chars[i + 1] === ' ' ? '\\' : ''}`
      column = position.indent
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
