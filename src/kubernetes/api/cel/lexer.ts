/** The CEL lexer. Error messages match those of cel-go's generated lexer. */
import type { Issue } from './source.js'

type TokenKind =
  | 'identifier'
  | 'quoted-identifier'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  /** Operators, brackets, `true`, `false`, `null` and `in`. The token's text identifies them. */
  | 'symbol'
  | 'end'

export interface Token {
  readonly kind: TokenKind
  readonly text: string
  /** The offset in code points. */
  readonly offset: number
}

const symbol = /[=!<>]=|&&|\|\||[[\]{}().,\-!?:+*/%<>]/y
const patterns: readonly (readonly [TokenKind, RegExp])[] = [
  ['double', /(?:\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)/y],
  ['uint', /(?:0x[\da-fA-F]+|\d+)[uU]/y],
  ['int', /0x[\da-fA-F]+|\d+/y],
  ['quoted-identifier', /`[\w./ -]+`/y],
]
const whitespace = /(?:[\t \r\n\f]+|\/\/[^\n]*)+/y
const word = /[A-Za-z_]\w*/y
const escapeSequence = String.raw`\\(?:[abfnrtv"'\\?${'`'}]|[0-3][0-7][0-7]|[xX][\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8})`
const literal = new RegExp(
  [
    String.raw`"""(?:${escapeSequence}|[^\\])*?"""`,
    String.raw`'''(?:${escapeSequence}|[^\\])*?'''`,
    String.raw`"(?:${escapeSequence}|[^\\"\n\r])*"`,
    String.raw`'(?:${escapeSequence}|[^\\'\n\r])*'`,
  ].join('|'),
  'y',
)
const rawLiteral = /[rR](?:"""[\s\S]*?"""|'''[\s\S]*?'''|"[^"\n\r]*"|'[^'\n\r]*')/y
/** Matches the longest valid prefix of a string literal. */
const stringPrefix = new RegExp(String.raw`"(?:${escapeSequence}|[^\\"\n\r])*|'(?:${escapeSequence}|[^\\'\n\r])*`, 'y')
const keywords = new Set(['in', 'true', 'false', 'null'])

/** Returns the tokens, which end with an 'end' token, and the lexical errors. */
export function tokenize(text: string): { readonly tokens: readonly Token[]; readonly issues: readonly Issue[] } {
  const tokens: Token[] = []
  const issues: Issue[] = []
  let at = 0
  let offset = 0
  const match = (pattern: RegExp, from = at): string | undefined => {
    pattern.lastIndex = from
    return pattern.exec(text)?.[0]
  }
  const advance = (part: string): void => {
    at += part.length
    offset += /[\ud800-\udbff]/.test(part) ? [...part].length : part.length
  }
  while (at < text.length) {
    const space = match(whitespace)
    if (space) {
      advance(space)
      continue
    }
    const found = tokenAt(match, at, text)
    if (found) tokens.push({ ...found, offset })
    const unread = found ? '' : unrecognizedText(match, text, at)
    if (!found) issues.push({ offset, message: `Syntax error: token recognition error at: '${printed(unread)}'` })
    advance(found?.text ?? unread)
  }
  tokens.push({ kind: 'end', text: '<EOF>', offset })
  return { tokens, issues }
}

function tokenAt(
  match: (pattern: RegExp, from?: number) => string | undefined,
  at: number,
  text: string,
): Omit<Token, 'offset'> | undefined {
  const prefix = /[bB]/.test(text[at] ?? '') ? 1 : 0
  const quoted = match(literal, at + prefix) ?? match(rawLiteral, at + prefix)
  if (quoted) return { kind: prefix ? 'bytes' : 'string', text: text.slice(at, at + prefix) + quoted }
  const raw = prefix ? undefined : match(rawLiteral)
  if (raw) return { kind: 'string', text: raw }
  const name = match(word)
  if (name) return { kind: keywords.has(name) ? 'symbol' : 'identifier', text: name }
  for (const [kind, pattern] of patterns) {
    const number = match(pattern)
    if (number) return { kind, text: number }
  }
  const sign = match(symbol)
  return sign === undefined ? undefined : { kind: 'symbol', text: sign }
}

/** Returns the text for a token recognition error: the valid prefix and the offending character. */
function unrecognizedText(match: (pattern: RegExp, from?: number) => string | undefined, text: string, at: number): string {
  const rest = text.slice(at)
  const string = match(stringPrefix)
  if (string !== undefined) {
    const stopped = /^\\(?:[xX][\da-fA-F]?|u[\da-fA-F]{0,3}|U[\da-fA-F]{0,7}|[0-3][0-7]?)?/.exec(rest.slice(string.length))?.[0] ?? ''
    return string + stopped + first(rest.slice(string.length + stopped.length))
  }
  const one = first(rest)
  if ('=&|'.includes(one)) return one + first(rest.slice(1))
  if (one === '`') {
    const name = /^`[\w./ -]*/.exec(rest)?.[0] ?? one
    return name + first(rest.slice(name.length))
  }
  return one
}

const first = (text: string): string => (text === '' ? '' : String.fromCodePoint(text.codePointAt(0) ?? 0))
const printed = (text: string): string => text.replaceAll('\n', '\\n').replaceAll('\t', '\\t').replaceAll('\r', '\\r')
