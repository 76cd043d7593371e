/** Parses YAML into JSON values as kubectl does, which uses sigs.k8s.io/yaml over go-yaml v2. yaml-text.ts has the writer. */
import { type Document, visit } from 'yaml'
import { type DuplicateKey, duplicateKeysIn } from './duplicate-keys.js'
import { exact } from './exact-json.js'
import { JsonSyntaxError, parseJsonStream } from './json-text.js'
import { jsonOutline, type Outline, offsetIn } from './outline.js'
import { tokensMax } from './yaml-limits.js'
import { composeDocuments, YamlError, YamlLimitError, type YamlRules, YamlSource } from './yaml-syntax.js'
import { ValueReader } from './yaml-values.js'

export { YamlError, YamlLimitError, type YamlRules }

export interface YamlDocument {
  /** The document as a JSON value. */
  readonly value: unknown
  /** Duplicate key errors, such as `yaml: unmarshal errors:\n  line 3: key "a" already set in map`. */
  readonly strict: readonly string[]
}

export interface LocatedDocument extends YamlDocument {
  readonly duplicateKeys: readonly DuplicateKey[]
  /** The line of a field, or else of its nearest parent, counted from 1. */
  lineOf(path: readonly (string | number)[]): number
}

/** Parses the first document of a request body. The value is null if there is none. Throws YamlError. */
export function parseYaml(text: string): YamlDocument {
  const source = new YamlSource(withLineFeeds(text), 'kubectl')
  try {
    const [document] = composeDocuments(source, tokensMax.body)
    return document ? read(document, source, new ValueReader(source)) : { value: null, strict: [] }
  } catch (error) {
    throw withHints(error, text, source)
  }
}

/**
 * Parses all non-empty documents of a user's file, which holds YAML or concatenated JSON values. Throws YamlError, also for a non-breaking
 * space in place of a space.
 */
export function parseYamlDocuments(text: string, rules: YamlRules = 'kubectl'): YamlDocument[] {
  return Array.from(eachDocument(text, rules), ({ value, strict }) => ({ value, strict }))
}

/** Like parseYamlDocuments(). Syntax trees are large, so none is kept: the first lineOf() of a field parses its document again. */
export const parseLocatedDocuments = (text: string): LocatedDocument[] => [...eachDocument(text)]

/** Like parseLocatedDocuments(), but parses a YAML document only when the caller takes it. A caller with a limit can thus stop early. */
export function* eachDocument(text: string, rules: YamlRules = 'kubectl'): Generator<LocatedDocument, void> {
  const json = startsAsJson(text) ? readJson(text) : undefined
  if (Array.isArray(json)) return yield* json
  const source = new YamlSource(withLineFeeds(text.endsWith('\n') ? text : `${text}\n`), rules)
  try {
    yield* readAll(source)
  } catch (error) {
    throw json && error instanceof YamlError && !/^---/m.test(text) ? json : withHints(error, text, source)
  }
}

const startsAsJson = (text: string): boolean => /^\s*\{\s*"/.test(text)

function readJson(text: string): LocatedDocument[] | YamlError {
  const source = new YamlSource(withLineFeeds(text), 'kubectl')
  let outline: Outline | undefined
  try {
    return parseJsonStream(text).flatMap(({ value, repeated }, i): LocatedDocument[] => {
      const keys = [...repeated.values()].flatMap((entries) => {
        const seen = new Set<string>()
        return entries.flatMap(([key]) => (seen.size === seen.add(key).size ? [`json: key "${key}" already set in map`] : []))
      })
      if (value === null) return []
      return [
        {
          value: exact(value),
          strict: keys,
          duplicateKeys: duplicateKeysIn({ value, repeated }),
          lineOf: (path) => source.lineOf(offsetIn((outline ??= jsonOutline(source.text)), [i, ...path])),
        },
      ]
    })
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error
    const line = text.slice(0, error.offset).split('\n').length
    return new YamlError(`json: line ${line}: ${error.message}`, line)
  }
}

function* readAll(source: YamlSource): Generator<LocatedDocument, void> {
  const values = new ValueReader(source)
  const hasNonBreakingSpaces = source.text.includes('\u00a0')
  let start = 0
  for (const document of composeDocuments(source, tokensMax.file)) {
    const tab = document.errors.find(({ code }) => code === 'TAB_AS_INDENT')
    if (tab) throw source.error(tab.pos[0], `${goYamlMessage(tab.message)}; indent with spaces, not tabs`)
    const parsed = read(document, source, values)
    if (hasNonBreakingSpaces) rejectNonBreakingSpaces(document, source)
    const end = document.range[2]
    if (parsed.value !== null) yield { ...parsed, lineOf: locator(source, start, document.contents?.range[0] ?? start, end) }
    start = end
  }
}

/** For the document between the offsets `start` and `end`, whose value begins at `valueAt`. */
function locator(source: YamlSource, start: number, valueAt: number, end: number): LocatedDocument['lineOf'] {
  let outline: Outline | undefined
  return (path) => {
    if (path.length > 0 && !outline) {
      const part = new YamlSource(source.text.slice(start, end), source.rules)
      for (const document of composeDocuments(part, Number.POSITIVE_INFINITY)) outline = new ValueReader(part).outline(document)
    }
    return source.lineOf(outline ? start + offsetIn(outline, path) : valueAt)
  }
}

function read(document: Document.Parsed, source: YamlSource, values: ValueReader): Omit<LocatedDocument, 'lineOf'> {
  const [error] = document.errors
  if (error) throw source.error(error.pos[0], goYamlMessage(error.message))
  const { value, repeated, duplicateKeys } = values.read(document)
  return {
    value,
    duplicateKeys,
    strict: repeated.length ? [`yaml: unmarshal errors:\n${repeated.map((line) => `  ${line}`).join('\n')}`] : [],
  }
}

const nonBreakingSpace = 'a non-breaking space (U+00A0)'

/** Usual causes of a syntax error that the parser reports as something else, or that an editor does not show. */
const suspects: readonly (readonly [RegExp, string])[] = [
  [/\u00a0/, nonBreakingSpace],
  [/^```/m, 'a Markdown code fence'],
  [/^\/\//m, 'a // comment'],
  [/^\t/m, 'tabs'],
]

/** A lone CR is a line end too, as in go-yaml. */
const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, '\n')

/** Adds the likely cause to a syntax error. `text` is the source's text with its original line ends. */
function withHints(error: unknown, text: string, source: YamlSource): unknown {
  if (!(error instanceof YamlError) || error instanceof YamlLimitError) return error
  const hints = suspects.flatMap(([pattern, name]) => {
    const at = error.message.includes(name) ? -1 : source.text.search(pattern)
    return at < 0 ? [] : [`line ${source.lineOf(at)} contains ${name}`]
  })
  if (/\r(?![\n\0])/.test(text)) hints.push('the text has CR line ends, each counted as a line')
  return new YamlError([error.message, ...hints].join('; '), error.line)
}

/**
 * A non-breaking space used as indentation, after `-` or `key:`, or after a single word is valid YAML, but silently becomes part of a key
 * or value.
 */
function rejectNonBreakingSpaces(document: Document.Parsed, source: YamlSource): void {
  visit(document, {
    Scalar(_, { type, source: text = '', range }) {
      if (type === 'PLAIN' && /^(-?\u00a0|[\w./-]+(:\u00a0|\u00a0+($|#)))/.test(text))
        throw source.error(range?.[0] ?? 0, `found ${nonBreakingSpace}; replace it with a space, or quote the text`)
    },
  })
}

/** Returns the first line of the parser's message, in go-yaml's wording for common errors. */
function goYamlMessage(message: string): string {
  const line = message.split('\n')[0] ?? ''
  if (/Nested mappings are not allowed in compact mappings|Implicit keys need to be on a single line/.test(line))
    return 'mapping values are not allowed in this context'
  if (/tab/i.test(line)) return 'found character that cannot start any token'
  return line.charAt(0).toLowerCase() + line.slice(1)
}
