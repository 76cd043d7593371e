/** Moves over the tokens of one YAML document and counts them, for yaml-skim.ts. It never counts more tokens than the parser does. */
import { tooManyTokens } from './yaml-limits.js'
import { YamlError } from './yaml-syntax.js'

/** A document can have millions of tokens, and a table of character codes is several times faster than a regular expression. */
function tableOf(characters: string): Uint8Array {
  const table = new Uint8Array(2 ** 16)
  for (const one of characters) table[one.charCodeAt(0)] = 1
  return table
}

const blanks = tableOf(' \t\r\n')
const plainEnds = { block: tableOf('\n'), flow: tableOf(',[]{}') }
const tab = 9
const lineFeed = 10
const carriageReturn = 13
const space = 32
const hash = 35
const colon = 58
const backslash = 92

/** `flow` is between brackets, and `block` is outside them. */
export type Style = keyof typeof plainEnds

export class Cursor {
  readonly text: string
  at = 0
  lineStart = 0
  readonly #tokensMax: number
  #tokens = 0

  constructor(text: string, tokensMax: number) {
    this.text = text
    this.#tokensMax = tokensMax
  }

  /** The next character, or '' at the end. */
  get next(): string {
    return this.at < this.text.length ? this.text.charAt(this.at) : ''
  }

  /** The zero-based column. At the end of the text it is -1, which closes every indented block. */
  get column(): number {
    return this.at < this.text.length ? this.at - this.lineStart : -1
  }

  /** Whether this character comes next and stands alone, as the dash does in `- a`, and does not in `-1`. */
  isAtIndicator(character: string): boolean {
    return this.next === character && blanks[this.#codeAt(this.at + 1)] === 1
  }

  /** Moves over one token, which ends at `end`. Throws YamlError if the token limit is exceeded. */
  skipToken(end = this.at + 1): void {
    this.at = end
    if (++this.#tokens > this.#tokensMax) throw new YamlError(tooManyTokens(this.#tokensMax))
  }

  /** Moves over the token that a sticky pattern matches, and returns it. */
  take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at
    const token = pattern.exec(this.text)?.[0]
    if (token) this.skipToken(pattern.lastIndex)
    return token
  }

  skipSpaces(): void {
    const end = this.#endOfSpaces(this.at)
    if (end > this.at) this.skipToken(end)
  }

  /** Moves over spaces, comments and line ends. */
  skipBlank(): void {
    while (this.at < this.text.length) {
      const code = this.text.charCodeAt(this.at)
      if (code === space || code === tab) this.skipSpaces()
      else if (code === hash) this.skipToken(this.#endOfLine(this.at))
      else if (code === lineFeed) this.skipToken((this.lineStart = this.at + 1))
      else if (code === carriageReturn) this.at++
      else return
    }
  }

  /** Moves over a scalar in single or double quotes. */
  skipQuoted(): void {
    const { text } = this
    const quote = text.charCodeAt(this.at)
    const isDouble = this.next === '"'
    let end = this.at + 1
    for (; end < text.length; end++) {
      const code = text.charCodeAt(end)
      const isEscape = isDouble ? code === backslash : code === quote && this.#codeAt(end + 1) === quote
      if (isEscape) end++
      else if (code === quote) break
    }
    this.skipToken(end + 1)
  }

  /** Moves over a scalar without quotes. In block style, it stops at the end of the line. */
  skipPlain(style: Style): void {
    const { text } = this
    const ends = style === 'flow' ? plainEnds.flow : plainEnds.block
    let end = this.at
    for (let i = end; i < text.length; i++) {
      const code = text.charCodeAt(i)
      const startsComment = code === hash && i > end
      const endsKey = code === colon && (blanks[this.#codeAt(i + 1)] || ends[this.#codeAt(i + 1)])
      if (ends[code] || startsComment || endsKey) break
      if (!blanks[code]) end = i + 1
    }
    this.skipToken(end)
  }

  /** Whether the line ends here, and the next text is right of `column` and is no comment. */
  continuesRightOf(column: number): boolean {
    let lineStart = -1
    let start = this.at
    while (start < this.text.length && this.#codeAt(start) === lineFeed) start = this.#endOfSpaces((lineStart = start + 1))
    return lineStart >= 0 && start < this.text.length && start - lineStart > column && this.#codeAt(start) !== hash
  }

  /** Moves over the rest of the line, and over the next lines that are empty or start right of `column`. It counts no token. */
  skipLinesRightOf(column: number): void {
    for (this.at = this.#endOfLine(this.at); this.at < this.text.length;) {
      const start = this.#endOfSpaces(this.at + 1)
      if (this.#codeAt(start) !== lineFeed && start - (this.at + 1) <= column) return
      this.at = this.#endOfLine(start)
    }
  }

  /** The character code at an offset. A carriage return and the end of the text are both returned as a line feed. */
  #codeAt(at: number): number {
    const code = at < this.text.length ? this.text.charCodeAt(at) : lineFeed
    return code === carriageReturn ? lineFeed : code
  }

  #endOfSpaces(from: number): number {
    let end = from
    for (let code = this.#codeAt(end); code === space || code === tab;) code = this.#codeAt(++end)
    return end
  }

  #endOfLine(from: number): number {
    const end = this.text.indexOf('\n', from)
    return end < 0 ? this.text.length : end
  }
}
