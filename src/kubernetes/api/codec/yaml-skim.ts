/**
 * Skims YAML or JSON: a fast, approximate scan that rejects a text over a limit before the parser, which can take minutes, reads it. A skim
 * checks the limits of yaml-limits.ts. For each document it also returns a sketch, which holds a few fields for the caller's own limits.
 *
 * Only common syntax is supported. At anything else, such as `? key`, the skim skips to the next document. It can therefore count too
 * little, so a text that passes the skim may still be rejected by the parser.
 */
import { getOwn, isRecord } from '../../../base/records.js'
import { jsonDepthMax } from './json-text.js'
import { Cursor, type Style } from './yaml-cursor.js'
import { depthMax, expansionBytesMax, nodeBytes, tokensMax, tooDeep, tooManyAliases } from './yaml-limits.js'
import { resolvePlain } from './yaml-plain.js'
import { startsAsJson, YamlError } from './yaml-syntax.js'

/** The fields to keep, such as `{kind: {}, metadata: {name: {}}}`. The fields given for a list apply to each of its items. */
export interface Fields {
  readonly [name: string]: Fields
}

export interface Sketch {
  /** A document with only the wanted fields. */
  readonly value: unknown
  /** If false, fields and items can be missing, and '' stands for what only the parser can read, such as an alias. */
  readonly isExact: boolean
}

/** The maximum number of items that a sketch keeps of one list. It is higher than any limit that callers put on a count. */
const itemsMax = 6_000

/** Texts up to this length are not skimmed, because the parser rejects them fast enough. */
const longText = 2 ** 16

/** The sketches of a file's documents. Throws YamlError for a text past a limit, but not for a syntax error. */
export function* skim(text: string, fields?: Fields): Generator<Sketch, void> {
  if (!startsAsJson(text) || /[\r\n]---/.test(text)) return yield* skimYaml(text, tokensMax.file, fields)
  const cursor = new Cursor(withoutLoneCr(text), Number.POSITIVE_INFINITY)
  for (cursor.skipBlank(); cursor.next !== ''; cursor.skipBlank()) yield new Skimmer(cursor, { bytes: 0 }, 'json').document(fields)
}

/** Throws YamlError if a skim finds that the text is past a limit. */
export function checkFileLimits(text: string): void {
  if (text.length > longText) for (const _ of skim(text));
}

/** Like checkFileLimits(), but for a request body, of which only the first document is read. */
export function checkBodyLimits(text: string): void {
  if (text.length > longText) skimYaml(text, tokensMax.body).next()
}

/** The sketched values of a long text. There are none for a short one, or for one that checkFileLimits() refuses. */
export function sketchesOf(text: string, fields: Fields): unknown[] {
  try {
    return text.length > longText ? Array.from(skim(text, fields), ({ value }) => value) : []
  } catch (error) {
    if (error instanceof YamlError) return []
    throw error
  }
}

/** The list in a field of a sketched value, or else an empty one. */
export const listAt = (value: unknown, field: string): unknown[] => (isRecord(value) && Array.isArray(value[field]) ? value[field] : [])

/** Replaces each lone CR with LF. CRLF is left as it is, because replacing millions of line ends takes seconds. */
const withoutLoneCr = (text: string): string => (text.includes('\r') ? text.replace(/\r(?!\n)/g, '\n') : text)

function* skimYaml(given: string, tokens: number, fields?: Fields): Generator<Sketch, void> {
  const text = withoutLoneCr(given)
  // Three dashes at the start of a line cannot be a part of any value, even between quotes.
  const separator = /(?:^|\n)---(?![^ \t\r\n#])|$/g
  const expansion = { bytes: 0 }
  for (let start = 0; start < text.length; start = separator.lastIndex) {
    const document = text.slice(start, separator.exec(text)?.index)
    const cursor = new Cursor(document.replace(/^(.*\r?\n)\ufeff/, '$1'), tokens)
    cursor.skipBlank()
    const isPreamble = start === 0 && cursor.next === ''
    if (!isPreamble) yield new Skimmer(cursor, expansion, 'yaml').document(fields)
  }
}

type Mapping = Record<string, unknown>

/** The fields to keep of a value, or undefined if the value is skipped. */
type Wanted = Fields | undefined

const fieldsOf = (wanted: Wanted, key: unknown): Wanted => wanted && getOwn(wanted, String(key))

/** Reads one document by recursive descent. `parent` is always the column of the enclosing key or dash. */
class Skimmer {
  readonly #cursor: Cursor
  /** The bytes that aliases have added so far. All documents of the text share this counter. */
  readonly #expansion: { bytes: number }
  readonly #format: 'yaml' | 'json'
  readonly #anchors = new Map<string, { nodes: number }>()
  #nodes = 0
  #depth = 0
  #isExact = true
  #hasGivenUp = false
  /** The start of the last line that had an anchor or a tag. */
  #propertyLine = -1

  constructor(cursor: Cursor, expansion: { bytes: number }, format: 'yaml' | 'json') {
    this.#cursor = cursor
    this.#expansion = expansion
    this.#format = format
  }

  document(wanted: Wanted): Sketch {
    const value = this.#format === 'json' ? this.#inline('flow', wanted) : this.#block(-1, wanted)
    if (this.#format === 'yaml' && this.#cursor.next !== '') this.#giveUp()
    return { value, isExact: this.#isExact }
  }

  /** Any value outside brackets, and the blank text after it. */
  #block(parent: number, wanted: Wanted, isAfterKey = false): unknown {
    const cursor = this.#cursor
    cursor.skipBlank()
    const { column, next } = cursor
    const isList = cursor.isAtIndicator('-')
    const isText = next === '|' || next === '>'
    const mayShareColumn = isText || (isList && isAfterKey)
    if (column < parent || (column === parent && !mayShareColumn)) return null
    if (isList) return this.#blockList(column, wanted)
    if (next === '&' || next === '!') return this.#withProperties(wanted, () => this.#block(parent, wanted, isAfterKey))
    if (isText) {
      // A block scalar counts as two tokens: its header, and the text below the header.
      cursor.skipToken()
      cursor.skipToken(cursor.at)
      return this.#lines(parent, wanted)
    }
    const value = this.#inline('block', wanted)
    cursor.skipSpaces()
    if (cursor.isAtIndicator(':')) return this.#blockMapping(column, value, wanted)
    if (cursor.continuesRightOf(parent)) return this.#lines(parent, wanted)
    cursor.skipBlank()
    return value
  }

  /** The rest of a scalar that has several lines. */
  #lines(parent: number, wanted: Wanted): unknown {
    this.#cursor.skipLinesRightOf(parent)
    this.#cursor.skipBlank()
    return this.#unknown(wanted)
  }

  #blockList(column: number, wanted: Wanted): unknown {
    const cursor = this.#cursor
    const list = wanted && []
    this.#descend()
    while (cursor.column === column && cursor.isAtIndicator('-')) {
      cursor.skipToken()
      this.#addItem(list, this.#block(column, this.#itemFields(list, wanted)))
    }
    this.#depth--
    return list
  }

  /** Reads a mapping in block style. The cursor must be at the colon after the first key. */
  #blockMapping(column: number, firstKey: unknown, wanted: Wanted): unknown {
    const cursor = this.#cursor
    // In `&a key: value`, the anchor belongs to the key.
    if (this.#propertyLine === cursor.lineStart) return this.#giveUp()
    const mapping = wanted && {}
    this.#descend()
    for (let key = firstKey; cursor.next !== '';) {
      cursor.skipToken()
      this.#addField(mapping, key, wanted, this.#block(column, fieldsOf(wanted, key), true))
      if (cursor.column !== column) break
      key = this.#inline('block', wanted)
      cursor.skipSpaces()
      if (!cursor.isAtIndicator(':')) this.#giveUp()
    }
    this.#depth--
    return mapping
  }

  /** A scalar, an alias, or a value in brackets. */
  #inline(style: Style, wanted: Wanted): unknown {
    switch (this.#cursor.next) {
      case '"':
      case "'":
        return this.#quoted(wanted)
      case '{':
        return this.#flow('}', wanted)
      case '[':
        return this.#flow(']', wanted)
      case '*':
        return this.#alias(wanted)
      case '&':
      case '!':
        return style === 'flow' ? this.#withProperties(wanted, () => this.#inline(style, wanted)) : this.#giveUp()
      case '?':
      case '%':
        return this.#giveUp()
      default:
        return this.#plain(style, wanted)
    }
  }

  #flow(closing: ']' | '}', wanted: Wanted): unknown {
    const cursor = this.#cursor
    const list = closing === ']' ? wanted && [] : undefined
    const mapping = closing === '}' ? wanted && {} : undefined
    this.#descend()
    do {
      cursor.skipToken()
      cursor.skipBlank()
      if (cursor.next === closing) break
      const first = this.#inline('flow', this.#itemFields(list, wanted))
      cursor.skipBlank()
      const isKey = cursor.next === ':'
      const value = isKey ? this.#flowValue(fieldsOf(wanted, first)) : null
      if (closing === '}') this.#addField(mapping, first, wanted, value)
      else this.#addItem(list, isKey ? this.#unknown(wanted) : first)
    } while (cursor.next === ',')
    if (cursor.next === closing) cursor.skipToken()
    else this.#giveUp()
    this.#depth--
    return list ?? mapping
  }

  /** Reads the value of a key between brackets. The cursor must be at the colon after the key. */
  #flowValue(wanted: Wanted): unknown {
    this.#cursor.skipToken()
    this.#cursor.skipBlank()
    const value = this.#inline('flow', wanted)
    this.#cursor.skipBlank()
    return value
  }

  #quoted(wanted: Wanted): unknown {
    const { text, at } = this.#cursor
    this.#cursor.skipQuoted()
    if (!wanted) return undefined
    const content = text.slice(at + 1, this.#cursor.at - 1)
    return /[\\'\n]/.test(content) ? this.#unknown(wanted) : content
  }

  #plain(style: Style, wanted: Wanted): unknown {
    const { text, at, column } = this.#cursor
    if (column === 0 && text.startsWith('...', at)) return this.#giveUp()
    this.#cursor.skipPlain(style)
    if (this.#cursor.at === at) return this.#giveUp()
    if (!wanted) return undefined
    const content = text.slice(at, this.#cursor.at)
    if (content.includes('\n')) return this.#unknown(wanted)
    const value = resolvePlain(content)
    return typeof value === 'bigint' ? Number(value) : value
  }

  /** An anchor or a tag, as in `&name` or `!!str`, and then the value that `read` reads. */
  #withProperties(wanted: Wanted, read: () => unknown): unknown {
    const cursor = this.#cursor
    const property = cursor.take(/[&!][\w!./-]*(?=[ \r\n])/y)
    this.#propertyLine = cursor.lineStart
    cursor.skipBlank()
    if (!property || cursor.next === '&' || cursor.next === '!') return this.#giveUp()
    const isAnchor = property.startsWith('&')
    const size = { nodes: 0 }
    const before = this.#nodes
    if (isAnchor) this.#anchors.set(property.slice(1), size)
    const value = read()
    size.nodes = this.#nodes - before
    return isAnchor ? value : this.#unknown(wanted)
  }

  #alias(wanted: Wanted): unknown {
    const name = this.#cursor.take(/\*[\w./-]+(?![^ \r\n,\]}])/y)?.slice(1)
    if (!name) return this.#giveUp()
    const nodes = this.#anchors.get(name)?.nodes ?? 0
    this.#nodes += nodes
    this.#expansion.bytes += nodes * nodeBytes
    if (this.#expansion.bytes > expansionBytesMax) throw new YamlError(tooManyAliases)
    return this.#unknown(wanted)
  }

  #addField(mapping: Mapping | undefined, key: unknown, wanted: Wanted, value: unknown): void {
    this.#nodes++
    if (!mapping) return
    if (fieldsOf(wanted, key)) mapping[String(key)] = value
    // A merge key (`<<`), or a key that the skim could not read (''), might replace any earlier field, so those become unknown.
    if (key !== '<<' && key !== '') return
    this.#isExact = false
    for (const name of Object.keys(mapping)) mapping[name] = ''
  }

  #itemFields(list: unknown[] | undefined, wanted: Wanted): Wanted {
    return list?.length === itemsMax ? undefined : wanted
  }

  #addItem(list: unknown[] | undefined, item: unknown): void {
    this.#nodes++
    if (list?.length === itemsMax) this.#isExact = false
    else if (!this.#hasGivenUp) list?.push(item)
  }

  #descend(): void {
    this.#depth++
    if (this.#depth > depthMax && this.#format === 'yaml') throw new YamlError(tooDeep)
    if (this.#depth > jsonDepthMax) throw new YamlError('json: exceeded max depth')
  }

  #unknown(wanted: Wanted): '' {
    if (wanted) this.#isExact = false
    return ''
  }

  /** Moves to the end of the document, so that every caller returns what it has read. */
  #giveUp(): '' {
    this.#cursor.at = this.#cursor.text.length
    this.#hasGivenUp = true
    this.#isExact = false
    return ''
  }
}
