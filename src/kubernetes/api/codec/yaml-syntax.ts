/** YAML text to syntax trees. The `yaml` package follows YAML 1.2, so this adapts it where go-yaml accepts more or reads differently. */
import { Composer, CST, type Document, Lexer, Parser } from 'yaml'
import { adaptLexer, ahead, type LexerState } from './yaml-lexer.js'
import { depthMax, tooDeep, tooManyTokens } from './yaml-limits.js'

/** YAML or JSON that cannot be read. The message begins with `yaml: ` or `json: `. */
export class YamlError extends Error {
  override readonly name = 'YamlError'
  /** From 1. */
  readonly line: number | undefined

  constructor(message: string, line?: number) {
    super(message)
    this.line = line
  }
}

/** The text exceeds a limit of yaml-limits.ts. */
export class YamlLimitError extends YamlError {}

/**
 * What decides where go-yaml and the YAML specification give one text two meanings. With `kubectl`, a merge key overrides the keys
 * before it, and the colon in `[a:]` is part of the string. Plans, workloads and configuration files use `specification`.
 * `text` is the same, but keeps numbers and booleans as they are written, for a reader that knows each field's type.
 */
export type YamlRules = 'kubectl' | 'specification' | 'text'

export class YamlSource {
  readonly text: string
  readonly rules: YamlRules
  #lineStarts: number[] | undefined

  constructor(text: string, rules: YamlRules) {
    this.text = text
    this.rules = rules
  }

  /** Counted from 1. */
  lineOf(offset: number): number {
    const starts = (this.#lineStarts ??= [0, ...Array.from(this.text.matchAll(/\n/g), ({ index }) => index + 1)])
    let low = 0
    let high = starts.length
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((starts[middle] ?? 0) <= offset) low = middle
      else high = middle
    }
    return low + 1
  }

  error(offset: number, problem: string): YamlError {
    const line = this.lineOf(offset)
    return new YamlError(`yaml: line ${line}: ${problem}`, line)
  }
}

/** Every scalar stays a string here. yaml-values.ts gives it a type. */
const options = { schema: 'failsafe', uniqueKeys: false, merge: false, strict: false, resolveKnownTags: false } as const

/** The documents one by one. The caller checks their `errors`. `tokensMax` bounds the memory that one of them takes. */
export function composeDocuments(source: YamlSource, tokensMax: number): Iterable<Document.Parsed> {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to find
  const at = source.text.search(source.rules === 'kubectl' ? /[\0-\x08\v\f\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]/ : /\0/)
  if (at >= 0) {
    const hint = source.text[at] === '\0' ? '; save the file as UTF-8, or as UTF-16 with a byte order mark' : ''
    const code = source.text.charCodeAt(at).toString(16).toUpperCase().padStart(4, '0')
    throw source.error(at, `control characters are not allowed (found U+${code})${hint}`)
  }
  return createComposer().compose(tokensOf(source, tokensMax), true, source.text.length)
}

/** Keeps only the first errors, and no warnings: each holds a stack trace, and a text can have one for every character. */
function createComposer(): Composer {
  const composer = new Composer(options)
  const state = composer as unknown as { onError(source: unknown, code: string, message: string, warning?: boolean): void }
  const { onError } = state
  let errors = 0
  state.onError = (source, code, message, warning) => void (!warning && errors++ < 10 && onError(source, code, message))
  return composer
}

/** What Parser.parse() yields, with the limits checked at every lexeme, before anything recurses. */
function* tokensOf(source: YamlSource, tokensMax: number): Generator<CST.Token, void> {
  const parser = new Parser()
  let count = 0
  for (const lexeme of lexemesOf(source, parser as unknown as ParserState)) {
    for (const token of parser.next(lexeme)) {
      yield token
      if (token.type === 'error') return
      if (token.type === 'document') count = 0
    }
    // The stack has the document, each open collection, and at times a scalar.
    if (parser.stack.length - (CST.isCollection(parser.stack.at(-1)) ? 1 : 2) > depthMax) throw new YamlLimitError(tooDeep)
    if (lexeme !== CST.SCALAR && ++count > tokensMax) throw new YamlLimitError(tooManyTokens(tokensMax))
  }
  yield* parser.end()
}

/** The private members of Parser that are used here. */
interface ParserState extends Pick<Parser, 'stack'> {
  indent: number
  offset: number
}

/** The lexemes for a parser, which must take each before it asks for the next. Its offsets stay those of the text. */
function* lexemesOf({ text, rules }: YamlSource, parser: ParserState): Generator<string, void> {
  const isKubectl = rules === 'kubectl'
  const lexer = adaptLexer(new Lexer(), isKubectl, () => parser.stack.length > 1)
  const lexemes = lexer.lex(withPlainSeparators(text))
  const endsItem = (offset: number): boolean => lexer.flowLevel > 0 && /[,\]}]/.test(text.charAt(offset))
  /** The first character of the last lexeme that was neither a space nor a plain scalar. */
  let previous = ''
  for (const lexeme of lexemes) {
    if (lexeme === CST.SCALAR) {
      let scalar = lexemes.next().value ?? ''
      if (scalar === '' && lexer.flowLevel > 0 && !/[&!]/.test(previous)) continue
      // As in `[a:]`.
      const colon =
        isKubectl && scalar !== '' && lexer.flowLevel > 0
          ? ahead({ buffer: text, pos: parser.offset + scalar.length }, /\s*:(?=[,\]}])/y)
          : ''
      for (const length = scalar.length + colon.length; scalar.length < length;) scalar += lexemes.next().value
      yield* [CST.SCALAR, scalar]
      continue
    }
    const first = lexeme.charAt(0)
    const end = parser.offset + lexeme.length
    // As in `[cat, -]`.
    if (lexeme === '-' && endsItem(end)) yield CST.SCALAR
    if (first === '|' || first === '>') placeBlockScalar(lexeme, lexer, parser)
    yield first === '"' ? withPortableEscapes(lexeme) : first === '!' ? withPortableSuffix(lexeme) : lexeme
    if (lexeme === CST.DOCUMENT || lexeme === CST.FLOW_END) continue
    // go-yaml needs no space after an anchor, or before a comment.
    if (first === '&' ? /[?:]/.test(text.charAt(end)) : text[end] === '#' && /\S/.test(first)) yield ' '
    parser.offset = end
    previous = first.trim() || previous
  }
}

/** kubectl cuts a file at each `---` before it parses the parts. So a comment can touch the dashes, and each part can have a byte order mark. */
const withPlainSeparators = (text: string): string =>
  text.replace(/^---#.*/gm, (line) => '---'.padEnd(line.length)).replace(/^(---(?:[ \t].*)?)\n\ufeff/gm, '$1 \n')

/** In go-yaml, the header can be in the column of its key or dash, and leading blank lines count towards the text's indentation. */
function placeBlockScalar(header: string, lexer: LexerState, parser: ParserState): void {
  const parent = parser.stack.at(-1)
  if ((parent?.type !== 'block-map' && parent?.type !== 'block-seq') || parser.indent < parent.indent) return
  const { start = [], sep = [], value } = parent.items.at(-1) ?? {}
  if (value || ![...start, ...sep].some(({ type }) => type.endsWith('-ind'))) return
  parser.indent = parent.indent + 1
  const blankLines = /\d/.test(header)
    ? []
    : ahead(lexer, /[^\n]*[ \n]*/y)
        .split('\n')
        .slice(1, -1)
  lexer.indentNext = blankLines.reduce((most, { length }) => Math.max(most, length), parser.indent)
}

/** go-yaml allows `!` after the handle of a tag. Such a tag has no meaning, so its name does not matter. */
const withPortableSuffix = (tag: string): string => tag.replace(/^![\w-]*!?|!/g, (match, at: number) => (at === 0 ? match : '-'))

/** go-yaml knows `\'`, and keeps the empty lines after an escaped line break. */
function withPortableEscapes(quoted: string): string {
  return quoted.replace(/(\n[ \t]*|[ \t]?)\\\n(?=[ \t]*\n)|\\./gs, (match, before?: string) => {
    if (before === undefined) return match === "\\'" ? "'" : match
    if (before.startsWith('\n')) return match
    return before === '' ? '\n' : `\\${before}\n`
  })
}
