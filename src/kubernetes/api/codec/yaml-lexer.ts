/** Makes the lexer of the `yaml` package divide a text as go-yaml does. */

type Step<Result> = () => Generator<string, Result>

/** The private members of Lexer that are used here. test/kubernetes/api/codec/yaml.test.ts fails if they change. */
export interface LexerState {
  readonly buffer: string
  pos: number
  /** The least indentation of a line that continues the current value. */
  indentNext: number
  readonly flowLevel: number
  lex(text: string): Generator<string, void>
  parseFlowCollection: Step<string>
  parseQuotedScalar: Step<string>
  parsePlainScalar: Step<string>
  parseLineStart: Step<string>
  pushTag: Step<number>
  pushCount(count: number): Generator<string, number>
  pushUntil(isEnd: (character: string) => boolean): Generator<string, number>
}

/** Patches a lexer in place. Where go-yaml and the YAML specification read the same text differently, `isKubectl` chooses go-yaml. */
export function adaptLexer(original: object, isKubectl: boolean, isInValue: () => boolean): LexerState {
  const lexer = original as LexerState
  ignoreIndentationInFlow(lexer)
  ignoreIndentationOfComments(lexer)
  if (isKubectl) splitWordsAsGo(lexer)
  endDocumentsEarly(lexer, isKubectl, isInValue)
  return lexer
}

/** What a sticky pattern matches at the lexer's position. */
export function ahead({ buffer, pos }: Pick<LexerState, 'buffer' | 'pos'>, pattern: RegExp): string {
  pattern.lastIndex = pos
  return pattern.exec(buffer)?.[0] ?? ''
}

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

/** Keeps a comment's indentation from affecting the lexer. Otherwise a value that follows a comment could run on into the next key. */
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

/** Matches a line that is not blank, a comment or a well-formed directive. */
const contentLine = /^(?!%(YAML[ \t]+\d\.\d|TAG[ \t]+\S+[ \t]+[^\s#]+)[ \t]*(#|$))[ \t]*[^\s#]/m

/** kubectl reads only one document between two `---` lines. A `...` line or a directive ends that document, and the rest is ignored. */
function endDocumentsEarly(lexer: LexerState, isKubectl: boolean, isInValue: () => boolean): void {
  const { parseLineStart } = lexer
  function* skip({ length }: string): Generator<string, string> {
    lexer.pos += length
    yield* ['...', ' '.repeat(length - '...'.length)]
    return 'stream'
  }
  const ending = isKubectl ? /(\.\.\.|%YAML|%TAG)(?=\s).*?(?=\n---\s|$)/sy : /%(YAML|TAG) .*/y
  lexer.parseLineStart = () => {
    const rest = isInValue() ? ahead(lexer, ending) : ''
    // Directives after `...` are valid YAML, and belong to the next document.
    return rest.startsWith('%') || contentLine.test(rest.slice('...'.length)) ? skip(rest) : parseLineStart.call(lexer)
  }
}
