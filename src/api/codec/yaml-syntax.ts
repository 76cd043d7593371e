/** YAML text to syntax trees. The `yaml` package follows YAML 1.2, so this adapts it where go-yaml accepts more or reads differently. */
import { Composer, CST, type Document, Lexer, Parser } from 'yaml'

/** YAML or JSON that cannot be read. The message begins with `yaml: ` or `json: `. */
export class YamlError extends Error {
  override readonly name = 'YamlError'
}

/**
 * What decides where go-yaml and the YAML specification give one text two meanings. With `kubectl`, a merge key overrides the keys
 * before it, and the colon in `[a:]` is part of the string. Plans, workloads and configuration files use `specification`.
 */
export type YamlRules = 'kubectl' | 'specification'

/**
 * Nesting of a document. Composing recurses, and where V8 compiles a regular expression with no stack left it does not
 * throw but ends the process: that must stay far away, also on the smallest stack (984 KiB).
 */
export const depthMax = 250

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
    let [low, high] = [0, starts.length]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((starts[middle] ?? 0) <= offset) low = middle
      else high = middle
    }
    return low + 1
  }

  error(offset: number, problem: string): YamlError {
    return new YamlError(`yaml: line ${this.lineOf(offset)}: ${problem}`)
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
  for (const lexeme of lexemesOf(source)) {
    for (const token of parser.next(lexeme)) {
      yield token
      if (token.type === 'error') return
      if (token.type === 'document') count = 0
    }
    if (parser.stack.length > depthMax) throw new YamlError('yaml: exceeded max depth')
    if (lexeme !== CST.SCALAR && ++count > tokensMax) throw new YamlError(`yaml: document has more than ${tokensMax} tokens; use JSON`)
  }
  yield* parser.end()
}

/** The private members of Lexer that are used here. test/api/codec/yaml.test.ts fails if they change. */
interface LexerState {
  indentNext: number
  readonly flowLevel: number
  parseFlowCollection(): Generator<string, unknown>
  parseQuotedScalar(): Generator<string, unknown>
}

/** go-yaml ignores indentation inside brackets and quotes, and many manifests rely on that. */
function createLexer(): Pick<Lexer, 'lex'> & LexerState {
  const lexer = new Lexer() as unknown as Pick<Lexer, 'lex'> & LexerState
  for (const method of ['parseFlowCollection', 'parseQuotedScalar'] as const) {
    const parse = lexer[method]
    lexer[method] = function* () {
      const { indentNext } = lexer
      lexer.indentNext = 0
      const next = yield* parse.call(lexer)
      lexer.indentNext = indentNext
      return next
    }
  }
  return lexer
}

/** The lexemes, with the same total length as the text so that offsets stay right. */
function* lexemesOf({ text, rules }: YamlSource): Generator<string, void> {
  const lexer = createLexer()
  const lexemes = lexer.lex(text)
  const endsItem = (offset: number): boolean => lexer.flowLevel > 0 && /[,\]}]/.test(text.charAt(offset))
  let end = 0
  for (const lexeme of lexemes) {
    if (lexeme === CST.SCALAR) {
      let scalar = lexemes.next().value ?? ''
      if (scalar === '' && lexer.flowLevel > 0) continue
      end += scalar.length
      if (rules === 'kubectl' && text[end] === ':' && endsItem(end + 1)) [scalar, end] = [scalar + lexemes.next().value, end + 1]
      yield* [CST.SCALAR, scalar]
      continue
    }
    if (lexeme !== CST.DOCUMENT && lexeme !== CST.FLOW_END) end += lexeme.length
    // As in `[cat, -]`.
    if (lexeme === '-' && endsItem(end)) yield CST.SCALAR
    const adapted = lexeme.startsWith('"') ? withPortableEscapes(lexeme) : lexeme
    yield adapted
    if (adapted.length < lexeme.length) yield ' '.repeat(lexeme.length - adapted.length)
  }
}

/** go-yaml knows `\'`, and keeps the empty lines after an escaped line break. */
function withPortableEscapes(quoted: string): string {
  return quoted.replace(/(\n[ \t]*|[ \t]?)\\\n(?=[ \t]*\n)|\\./gs, (match, before?: string) => {
    if (before === undefined) return match === "\\'" ? "'" : match
    if (before.startsWith('\n')) return match
    return before === '' ? '\n' : `\\${before}\n`
  })
}
