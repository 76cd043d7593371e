/**
 * Learns from several versions of a text which parts of it vary, and checks the fixed parts of another version. For example, the versions
 * "size=3,pw=x7" and "size=3,pw=k2" give the template "size=3,pw=<varies>", which "size=3,pw=m9" matches and "size=4,pw=m9" does not. In a
 * hunt, the versions come from the runs without faults.
 */
import { tally } from '../../../base/lists.js'
import { hasPlaceholder } from '../outside/renaming.js'

/** The placeholder for a varying part when a template is printed. */
export const varyingMark = '<varies>'

/** The shapes of generated values. Such a value can be equal in all versions by coincidence, because the runs were made together. */
const shapes = {
  uid: /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/,
  time: /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)/,
  counter: /(?<=(?:generation|resource[-_]?version|revision)\\?["']?\s?[:= ]\s?\\?["']?)\d+(?![a-z\d])/,
  address: /\d{1,3}(?:[.-]\d{1,3}){3}(?!\d)/,
  /** A date or a time of day in any other notation, or as a number. */
  date: RegExp(
    [
      /\d{4}[-/.]\d\d[-/.]\d\d(?:[T_ -]\d\d(?:[:.-]?\d\d){0,2}(?:\.\d+)?Z?)?/,
      /\d\d?[/.]\d\d?[/.]\d{4}/,
      /[0-2]?\d:[0-5]\d(?::\d\d(?:\.\d+)?)?(?!\d)(?: [AP]M)?(?: (?:UTC|GMT|[+-]\d{4}))*(?: 20\d\d)?/,
      /(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? )?(?:\d\d? )?(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)(?:r?uary|ch|il|e|y|ust|(?:t?em|o)ber)? +\d+(?:,? 20\d\d)?/,
      /20\d\d[01]\d[0-3]\d(?:[T_-]?\d{4,6}Z?)?(?![a-z\d])/,
      /(?:1[6-9]|20)\d{8}(?:\d{3}){0,3}(?:\.\d+)?(?![a-z\d])/,
    ]
      .map(({ source }) => source)
      .join('|'),
  ),
}
type Shape = keyof typeof shapes

/** Encoded data (PEM, a JWT or base64) is one token, because pieces of it can agree by coincidence. */
const encoded = /-----BEGIN [^-]+-----[^-]+-----END [^-]+-----|eyJ[\w-]+(?:\.[\w-]+){2,4}|(?=[a-z\d+/]*[+])[a-z\d+/]{20,}=*/
/** A decimal number is one token, because the whole seconds of a duration such as 1.52s often agree. */
const decimal = /\d+\.\d+[a-z]{0,2}(?![a-z\d.])/
const shapeNames = Object.keys(shapes) as Shape[]
const tokenPattern = RegExp(
  `${shapeNames.map((name) => `(${shapes[name].source})`).join('|')}|${encoded.source}|${decimal.source}|<id of [^>]*>|[\\p{L}\\p{N}]+|[^]`,
  'giu',
)

export interface Token {
  readonly text: string
  readonly shape: Shape | undefined
}

const tokensOf = (text: string): Token[] =>
  [...text.matchAll(tokenPattern)].map((match) => ({ text: match[0], shape: shapeNames.find((_, i) => match[i + 1] !== undefined) }))
const isWord = ({ text }: Token): boolean => /[\p{L}\p{N}]/u.test(text)
const textOf = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join('')
const areEqual = (values: readonly unknown[]): boolean => values.every((value) => value === values[0])

export const shapedIn = (text: string): Token[] => tokensOf(text).filter(({ shape }) => shape)
export const wordsOf = (text: string): string[] => tokensOf(text).flatMap((token) => (isWord(token) ? token.text : []))

/** Splits a text into lines, ignoring a final newline. Encoded data that spans several lines counts as one line. */
function linesOf(text: string): string[] {
  const lines = ['']
  for (const token of tokensOf(text.replace(/\n$/, ''))) lines.push(...(token.text === '\n' ? [''] : [lines.pop() + token.text]))
  return lines
}

/** Cuts a text at commas, semicolons, brackets and white space, but not within a token such as a date. */
function itemsOf(text: string): string[] {
  const items = ['']
  for (const token of tokensOf(text)) items.push(/^[\s,;&{}[\]]$/.test(token.text) ? '' : items.pop() + token.text)
  return items.filter(Boolean)
}

/** One section of the text. It has the tokens of that section for each version, in the order of the versions. */
type Part = readonly (readonly Token[])[]
const isFixed = (part: Part): boolean => areEqual(part.map(textOf))
const joinParts = (parts: readonly Part[]): Part => (parts[0] ?? []).map((_, i) => parts.flatMap((part) => part[i] ?? []))

/**
 * Cuts the versions into parts, each of which is either the same in all versions, or a varying part that is as short as possible. It
 * removes the common head and tail, cuts the middle at tokens that all versions share, and recurses on the pieces.
 */
function align(versions: Part): Part[] {
  if (isFixed(versions)) return [versions]
  const shortest = Math.min(...versions.map(({ length }) => length))
  const isSameAt = (index: number): boolean => areEqual(versions.map((tokens) => tokens.at(index)?.text))
  let head = 0
  let tail = 0
  while (head < shortest && isSameAt(head)) head++
  while (head + tail < shortest && isSameAt(-1 - tail)) tail++
  const middles = versions.map((tokens) => tokens.slice(head, tokens.length - tail))
  const cuts = cutsOf(middles)
  const pieces = (cuts[0] ?? []).flatMap((_, n) => [
    ...align(middles.map((tokens, i) => tokens.slice((cuts[i]?.[n - 1] ?? -1) + 1, cuts[i]?.[n]))),
    middles.map((tokens, i) => tokens.slice(cuts[i]?.[n], (cuts[i]?.[n] ?? 0) + 1)),
  ])
  const last = middles.map((tokens, i) => tokens.slice((cuts[i]?.at(-1) ?? -1) + 1))
  return [
    versions.map((tokens) => tokens.slice(0, head)),
    ...pieces,
    ...(pieces.length > 0 ? align(last) : [last]),
    versions.map((tokens) => tokens.slice(tokens.length - tail)),
  ]
}

/**
 * Returns, for each version, the indexes of the tokens at which to cut. It uses the first of these kinds of token that all versions have in
 * the same order: newlines, punctuation, or words that occur once.
 */
function cutsOf(versions: Part): number[][] {
  const once = versions.map((tokens) => tally(tokens.map(({ text }) => text)))
  const tests: ((token: Token) => boolean)[] = [
    ({ text }) => text === '\n',
    (token) => !isWord(token),
    ({ text }) => text.length >= 4 && once.every((counts) => counts.get(text) === 1),
  ]
  for (const isCut of tests) {
    const cuts = versions.map((tokens) => tokens.flatMap((token, index) => (isCut(token) ? index : [])))
    if (cuts[0]?.length && areEqual(versions.map((tokens) => textOf(tokens.filter(isCut))))) return cuts
  }
  return []
}

/**
 * Merges parts so that fixed and varying ones alternate. Punctuation next to a varying part joins it, as it may belong to a random
 * password.
 */
function alternating(parts: readonly Part[]): Part[] {
  const merge = (all: readonly Part[]): Part[] => {
    const merged: { parts: Part[]; isFixed: boolean }[] = []
    for (const part of all.filter((one) => one.some(({ length }) => length > 0))) {
      const last = merged.at(-1)
      if (last?.isFixed === isFixed(part)) last.parts.push(part)
      else merged.push({ parts: [part], isFixed: isFixed(part) })
    }
    return merged.map((one) => joinParts(one.parts))
  }
  const merged = merge(parts)
  const result: Part[] = []
  let pending: Part | undefined
  for (const [index, part] of merged.entries()) {
    const [tokens = []] = part
    const add = (some: Part): void => {
      pending = pending ? joinParts([pending, some]) : some
    }
    if (!isFixed(part) || (merged.length > 1 && !tokens.some(isWord))) {
      add(part)
      continue
    }
    // One character stays on each side of the words, so that 'size=1' does not match 'size=10'.
    const start = index === 0 ? 0 : Math.max(0, tokens.findIndex(isWord) - 1)
    const end = index === merged.length - 1 ? tokens.length : tokens.findLastIndex(isWord) + 2
    if (pending) result.push(joinParts([pending, part.map((some) => some.slice(0, start))]))
    result.push(part.map((some) => some.slice(start, end)))
    pending = index === merged.length - 1 ? undefined : part.map((some) => some.slice(end))
  }
  return pending ? [...result, pending] : result
}

/** Decides whether a token with a generated shape may be `actual`, although it is `expected` in all versions. */
export type Excuse = (shape: Shape, expected: string, actual: string) => boolean

const punctuationOf = (text: string): string => text.replace(/[\p{L}\p{N}_+/=.:-]/gu, '')
const lineCountOf = (text: string): number => text.split('\n').length

/**
 * Whether `text` can take the place of a varying part. If all versions of the part have the same punctuation, or else the same number of
 * lines, `text` must have that too. Otherwise the part could hide a setting that was added next to it.
 */
function fitsVarying(part: Part, text: string): boolean {
  const texts = part.map(textOf)
  // Anything fits in place of PEM data, whose number of lines varies, or of a placeholder such as <id of ...>, which looks unlike a real
  // id.
  if (texts.some((one) => one.includes('-----BEGIN') || hasPlaceholder(one))) return true
  const measure = [punctuationOf, lineCountOf].find((one) => areEqual(texts.map((version) => one(version))))
  return !measure || measure(text) === measure(texts[0] ?? '')
}

export class Template {
  readonly #versions: readonly string[]
  readonly #parts: readonly Part[]
  /** Set if the versions have the same words in different orders, as from a Go map. It counts the words that all versions share. */
  readonly #words: ReadonlyMap<string, number> | undefined

  constructor(versions: readonly string[]) {
    this.#versions = versions
    const tokens = versions.map(tokensOf)
    const parts = align(tokens)
    const plainWords = (some: readonly Token[]): string[] => some.flatMap((one) => (isWord(one) && !one.shape ? one.text : []))
    const varying = parts.filter((part) => !isFixed(part))
    const loose = sharedOf(versions.map((_, i) => plainWords(varying.flatMap((part) => part[i] ?? []))))
    const hasMoved = [...loose.keys()].some((word) => word.length > 1 || varying.length > 1)
    // A short word that occurs in the varying parts may be a piece of a random value.
    const words = [...sharedOf(tokens.map(plainWords))].filter(([word]) => word.length > 2 || !loose.has(word))
    this.#words = hasMoved ? new Map(words) : undefined
    this.#parts = alternating(parts)
  }

  /** Returns the template as text, with `mark` in place of each varying part. */
  show(mark = varyingMark): string {
    return this.#parts.map((part) => (isFixed(part) ? textOf(part[0] ?? []) : mark)).join('')
  }

  matches(text: string, excuse: Excuse): boolean {
    if (this.#versions.includes(text)) return true
    if (!this.#parts.some(isFixed)) return !this.#differOnlyInOrder() || this.#hasSharedItems(text, excuse)
    if (!this.#words) return this.#matchesInOrder(text, excuse)
    const counts = tally(wordsOf(text))
    return [...this.#words].every(([word, count]) => (counts.get(word) ?? 0) >= count) && this.#hasSharedItems(text, excuse)
  }

  #differOnlyInOrder(): boolean {
    return areEqual(this.#versions.map((text) => itemsOf(text).sort().join()))
  }

  /** Whether the text has each item, such as 'size=3', that all versions have. */
  #hasSharedItems(text: string, excuse: Excuse): boolean {
    const versions = this.#versions.map(itemsOf)
    const items = itemsOf(text)
    // A random password can contain separators, so the number of items is compared only if the versions differ in nothing but their order.
    if (this.#differOnlyInOrder() && items.length !== versions[0]?.length) return false
    const own = new Set(items)
    return [...sharedOf(versions).keys()]
      .filter((item) => item.length > 2 && !own.has(item))
      .every((item) => items.some((one) => new Template([item]).matches(one, excuse)))
  }

  /** Whether the text matches if its lines are reordered. The few versions can agree on the order of a Go map by coincidence. */
  matchesReordered(text: string, excuse: Excuse): boolean {
    const versions = this.#versions.map(linesOf)
    const lines = linesOf(text)
    if (lines.length < 2 || this.#words || versions.some(({ length }) => length !== lines.length)) return false
    const byLine = lines.map((_, index) => versions.map((all) => all[index] ?? ''))
    // The lines that are the same in all versions are matched first, because the template of a varying line could take their match.
    return [...byLine.filter(areEqual), ...byLine.filter((line) => !areEqual(line))].every((line) => {
      const template = new Template(line)
      const same = lines.findIndex((one) => line.includes(one))
      const index = same >= 0 ? same : lines.findIndex((one) => template.matches(one, excuse))
      return index >= 0 && lines.splice(index, 1).length > 0
    })
  }

  #matchesInOrder(text: string, excuse: Excuse): boolean {
    const tokens = tokensOf(text)
    const isAlike = (expected: Token, actual: Token | undefined): boolean =>
      expected.text === actual?.text ||
      (expected.shape !== undefined && expected.shape === actual?.shape && excuse(expected.shape, expected.text, actual.text))
    let at = 0
    let varying = undefined as Part | undefined
    for (const [index, part] of this.#parts.entries()) {
      if (!isFixed(part)) {
        varying = part
        continue
      }
      const [fixed = []] = part
      const fits = (start: number): boolean =>
        (index < this.#parts.length - 1 || start + fixed.length === tokens.length) &&
        fixed.every((token, i) => isAlike(token, tokens[start + i])) &&
        (!varying || fitsVarying(varying, textOf(tokens.slice(at, start))))
      let start = at
      while (!fits(start)) if (!varying || ++start > tokens.length) return false
      ;[at, varying] = [start + fixed.length, undefined]
    }
    return !varying || fitsVarying(varying, textOf(tokens.slice(at)))
  }
}

/** The words that all lists have, each with its lowest count. */
function sharedOf(lists: readonly (readonly string[])[]): Map<string, number> {
  const counts = lists.map(tally)
  const lowest = [...(counts[0]?.keys() ?? [])].map((word) => [word, Math.min(...counts.map((one) => one.get(word) ?? 0))] as const)
  return new Map(lowest.filter(([, count]) => count > 0))
}
