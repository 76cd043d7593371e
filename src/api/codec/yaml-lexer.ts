/** The `yaml` package follows YAML 1.2. This adapts its lexer where kubectl and go-yaml accept more or read differently. */
import { CST, Lexer, type Parser } from 'yaml'

type Step<Result> = () => Generator<string, Result>

/** The private members of Lexer that are used here. test/api/codec/yaml.test.ts fails if they change. */
interface LexerState extends Pick<Lexer, 'lex'> {
  readonly buffer: string
  pos: number
  /** The least indentation of a line that continues the current value. */
  indentNext: number
  readonly flowLevel: number
  parseFlowCollection: Step<string>
  parseQuotedScalar: Step<string>
  parsePlainScalar: Step<string>
  parseLineStart: Step<string>
  pushTag: Step<number>
  pushCount(count: number): Generator<string, number>
  pushUntil(isEnd: (character: string) => boolean): Generator<string, number>
}

/** The same for Parser. */
interface ParserState extends Pick<Parser, 'stack'> {
  indent: number
  offset: number
}

/**
 * The lexemes for a parser, which must take each before it asks for the next. Its offsets stay those of the text. `isKubectl` decides
 * where go-yaml and the specification give one text two meanings.
 */
export function* lexemesOf(text: string, isKubectl: boolean, consumer: Parser): Generator<string, void> {
  const [lexer, parser] = [new Lexer() as unknown as LexerState, consumer as unknown as ParserState]
  ignoreIndentationInFlow(lexer)
  ignoreIndentationOfComments(lexer)
  if (isKubectl) splitWordsAsGo(lexer)
  endDocumentsEarly(lexer, parser, isKubectl)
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
      for (const length = scalar.length + colon.length; scalar.length < length; ) scalar += lexemes.next().value
      yield* [CST.SCALAR, scalar]
      continue
    }
    const [first, end] = [lexeme.charAt(0), parser.offset + lexeme.length]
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

/** What a sticky pattern matches at the lexer's position. */
function ahead({ buffer, pos }: Pick<LexerState, 'buffer' | 'pos'>, pattern: RegExp): string {
  pattern.lastIndex = pos
  return pattern.exec(buffer)?.[0] ?? ''
}

/** kubectl cuts a file at each `---` before it parses the parts. So a comment can touch the dashes, and each part can have a byte order mark. */
const withPlainSeparators = (text: string): string =>
  text.replace(/^---#.*/gm, (line) => '---'.padEnd(line.length)).replace(/^(---(?:[ \t].*)?)\n\ufeff/gm, '$1 \n')

/** go-yaml ignores indentation inside brackets and quotes, and many manifests rely on that. */
function ignoreIndentationInFlow(lexer: LexerState): void {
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
}

/** A comment between a key and its value would let that value run on into the next key. */
function ignoreIndentationOfComments(lexer: LexerState): void {
  const { parseLineStart } = lexer
  function* beforeComment(): Generator<string, string> {
    yield* lexer.pushCount(ahead(lexer, / */y).length)
    return 'doc'
  }
  lexer.parseLineStart = () => (ahead(lexer, / *#/y) ? beforeComment() : parseLineStart.call(lexer))
}

/** In go-yaml, a colon ends the name of an anchor, a tag can have commas, and `[?x]` has a key. */
function splitWordsAsGo(lexer: LexerState): void {
  const { pushUntil, pushTag, parsePlainScalar } = lexer
  const push = (pattern: RegExp): Generator<string, number> | undefined => {
    const { length } = ahead(lexer, pattern)
    return length > 0 ? lexer.pushCount(length) : undefined
  }
  function* explicitKey(): Generator<string, string> {
    yield* lexer.pushCount(1)
    return 'flow'
  }
  lexer.pushUntil = (isEnd) => push(/[&*][\w-]+(?=[?:])/y) ?? pushUntil.call(lexer, isEnd)
  lexer.pushTag = () => push(/![\w;/?:@&=+$,.!~*'()[\]%-]{0,256}(?=\s)/y) ?? pushTag.call(lexer)
  lexer.parsePlainScalar = () => (lexer.flowLevel > 0 && lexer.buffer[lexer.pos] === '?' ? explicitKey() : parsePlainScalar.call(lexer))
}

/** kubectl reads one document between two `---` lines. `...` or a directive ends it, and the rest is ignored. */
function endDocumentsEarly(lexer: LexerState, parser: ParserState, isKubectl: boolean): void {
  const { parseLineStart } = lexer
  function* skip({ length }: string): Generator<string, string> {
    lexer.pos += length
    yield* ['...', ' '.repeat(length - '...'.length)]
    return 'stream'
  }
  const ending = isKubectl ? /(\.\.\.|%YAML|%TAG)(?=\s).*?(?=\n---\s|$)/sy : /%(YAML|TAG) .*/y
  lexer.parseLineStart = () => {
    const rest = parser.stack.length > 1 ? ahead(lexer, ending) : ''
    // Directives after `...` are valid YAML, and belong to the next document.
    return rest.startsWith('%') || /^[ \t]*[^\s#%]/m.test(rest.slice('...'.length)) ? skip(rest) : parseLineStart.call(lexer)
  }
}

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
