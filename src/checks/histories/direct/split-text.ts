/** Splits the strings that reads returned into the values that were put and appended. It assumes no separator. */
import { bisect } from '../../../base/lists.js'

export interface Split {
  /** The value of the put that the text begins with, or ''. */
  readonly base: string
  readonly appended: readonly string[]
  /** The end of the text, from where no value matches. */
  readonly rest: string
}

/** Values that overlap themselves, such as "a" and "aaab", could otherwise take quadratic time. */
const comparisonsPerCharacterMax = 16

class Dictionary {
  /** The characters compared so far. */
  comparisons = 0
  readonly #sorted: readonly string[]

  constructor(values: Iterable<string>) {
    this.#sorted = [...values].sort()
  }

  /** The values that `text` has at `start`. */
  matches(text: string, start: number): string[] {
    const [sorted, found] = [this.#sorted, [] as string[]]
    for (let from = 0, to = sorted.length, depth = 0; from < to; depth++, this.comparisons++) {
      if (sorted[from]?.length === depth) found.push(sorted[from++] as string)
      if (start + depth === text.length) break
      const code = text.charCodeAt(start + depth)
      from = bisect(from, to, (at) => (sorted[at] as string).charCodeAt(depth) >= code)
      to = bisect(from, to, (at) => (sorted[at] as string).charCodeAt(depth) > code)
    }
    return found
  }
}

/** The values must be distinct and not empty. Returns undefined if the start of a text can be split in two ways. */
export function splitTexts(texts: readonly string[], puts: Iterable<string>, appends: Iterable<string>): Map<string, Split> | undefined {
  const [bases, suffixes] = [new Dictionary(puts), new Dictionary(appends)]
  const splits = new Map<string, Split>()
  let [scanned, endings]: [string, Endings | undefined] = ['', ['']]
  // In this order a text follows those that it is a prefix of, and shares their scan.
  for (const text of texts.toSorted().reverse()) {
    if (splits.has(text)) continue
    if (!scanned.startsWith(text)) [scanned, endings] = [text, scan(text, bases, suffixes)]
    if (!endings) return undefined
    let at = text.length
    while (endings[at] === undefined) at--
    const [rest, appended] = [text.slice(at), [] as string[]]
    for (let value = endings[at]; value; value = endings[at]) {
      appended.push(value)
      at -= value.length
    }
    splits.set(text, { base: text.slice(0, at), appended: appended.reverse(), rest })
  }
  return splits
}

/** For each position that a split reaches: the appended value that ends there, or '' at the end of a base. */
type Endings = (string | undefined)[]

function scan(text: string, bases: Dictionary, suffixes: Dictionary): Endings | undefined {
  const endings: Endings = new Array(text.length + 1)
  const limit = suffixes.comparisons + comparisonsPerCharacterMax * text.length
  for (const base of ['', ...bases.matches(text, 0)]) endings[base.length] = ''
  for (let at = 0; at < text.length; at++) {
    if (endings[at] === undefined) continue
    for (const value of suffixes.matches(text, at)) {
      if (endings[at + value.length] !== undefined || suffixes.comparisons > limit) return undefined
      endings[at + value.length] = value
    }
  }
  return endings
}
