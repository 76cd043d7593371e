/** YAML text to syntax trees, with limits on their size. */
import { Composer, CST, type Document, Parser } from 'yaml'
import { lexemesOf } from './yaml-lexer.js'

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
  for (const lexeme of lexemesOf(source.text, source.rules === 'kubectl', parser)) {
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
