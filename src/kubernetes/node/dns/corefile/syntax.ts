/** Parses the syntax of a Corefile: lines of words, blocks in braces, quotes and comments. */

/** The place of a line, for messages. */
export interface Origin {
  readonly configMap: string
  readonly key: string
  readonly line: number
}

/** A server block, a plugin, or a line inside a plugin's block. */
export interface Directive {
  readonly name: string
  readonly args: readonly string[]
  readonly block?: readonly Directive[]
  readonly origin: Origin
}

/** A mistake in the configuration, or something that Troupe does not support. */
export class CorefileError extends Error {
  readonly origin: Origin | undefined

  constructor(message: string, origin?: Origin) {
    super(message)
    this.origin = origin
  }
}

interface Token {
  readonly text: string
  readonly line: number
  /** Whether it is the first of its line. */
  readonly isFirst: boolean
  readonly isQuoted: boolean
}

const nestingMax = 8

/** Throws CorefileError. */
export function parseCorefile(text: string, file: Omit<Origin, 'line'>): Directive[] {
  type Draft = { name: string; args: string[]; block?: Draft[]; origin: Origin }
  const top: Draft[] = []
  const open: Draft[] = []
  let current: Draft | undefined
  for (const { text: word, line, isFirst, isQuoted } of tokensOf(text, file)) {
    const origin = { ...file, line }
    if (word === '{' && !isQuoted) {
      if (!current) throw new CorefileError('unexpected "{"', origin)
      if (open.length >= nestingMax) throw new CorefileError(`blocks are nested more than ${nestingMax} deep`, origin)
      current.block = []
      open.push(current)
      current = undefined
    } else if (word === '}' && !isQuoted) {
      if (!open.pop()) throw new CorefileError('unexpected "}"', origin)
      current = undefined
    } else if (current && (!isFirst || (open.length === 0 && (current.args.at(-1) ?? current.name).endsWith(',')))) current.args.push(word)
    else {
      current = { name: word, args: [], origin }
      ;(open.at(-1)?.block ?? top).push(current)
    }
  }
  const unclosed = open.at(-1)
  if (unclosed) throw new CorefileError(`the block of "${unclosed.name}" has no closing "}"`, unclosed.origin)
  return top
}

function* tokensOf(text: string, file: Omit<Origin, 'line'>): Iterable<Token> {
  let line = 1
  let isFirst = true
  // A backslash escapes only a quote.
  for (const [whole, quoted, closing] of text.matchAll(/\n|#.*|"([^"\\]*(?:\\[\s\S][^"\\]*)*)("?)|[^\s#]+/g)) {
    if (whole.startsWith('#')) continue
    if (closing === '') throw new CorefileError('a quote is not closed', { ...file, line })
    if (whole !== '\n') yield { text: quoted?.replaceAll('\\"', '"') ?? whole, line, isFirst, isQuoted: quoted !== undefined }
    isFirst = whole === '\n'
    line += whole.split('\n').length - 1
  }
}
