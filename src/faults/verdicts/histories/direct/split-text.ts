/** Splits the strings that reads returned into the values that were put and appended. It assumes no separator. */
import { bisect } from '../../../../base/lists.js'

/** With a put of "p" and appends of "a" and "bc", the text "pbcax" splits into { base: "p", appended: ["bc", "a"], rest: "x" }. */
export interface Split {
  /** The value of the put that the text begins with, or ''. */
  readonly base: string
  readonly appended: readonly string[]
  /** The end of the text, from where no value matches. */
  readonly rest: string
}

/**
 * For each position in a text, the appended value that ends there. It is '' where the appends may begin, and undefined where no split
 * ends. For "pbca" it is ['', '', undefined, 'bc', 'a'].
 */
type Endings = (string | undefined)[]

/**
 * Limits the work of a scan, per character of its text. Overlapping values, such as "a" and "aaab", could otherwise take quadratic time.
 */
const comparisonsPerCharacterMax = 16

/**
 * Returns the split of each text. Returns undefined if the start of a text can be split in two ways, as "ab" can with the values "a", "b"
 * and "ab". The values must be distinct and not empty.
 */
export function splitTexts(texts: readonly string[], puts: Iterable<string>, appends: Iterable<string>): Map<string, Split> | undefined {
  const bases = new Dictionary(puts)
  const suffixes = new Dictionary(appends)
  const splits = new Map<string, Split>()
  let scanned = ''
  let endings: Endings | undefined = ['']
  // In descending order "ab" follows "abc", and can reuse its scan.
  for (const text of texts.toSorted().reverse()) {
    if (splits.has(text)) continue
    if (!scanned.startsWith(text)) {
      scanned = text
      endings = scan(text, bases, suffixes)
    }
    if (!endings) return undefined
    splits.set(text, splitAtEndings(text, endings))
  }
  return splits
}

/** Finds where values end in a text, from left to right. Returns undefined if two splits end at one position, or if it gives up. */
function scan(text: string, bases: Dictionary, suffixes: Dictionary): Endings | undefined {
  const endings: Endings = new Array(text.length + 1)
  const comparisonsMax = suffixes.comparisons + comparisonsPerCharacterMax * text.length
  for (const base of ['', ...bases.matches(text, 0)]) endings[base.length] = ''
  for (let start = 0; start < text.length; start++) {
    if (endings[start] === undefined) continue
    for (const value of suffixes.matches(text, start)) {
      const end = start + value.length
      const isAmbiguous = endings[end] !== undefined
      if (isAmbiguous || suffixes.comparisons > comparisonsMax) return undefined
      endings[end] = value
    }
  }
  return endings
}

/** Collects the values from right to left, starting at the last position where one ends. */
function splitAtEndings(text: string, endings: Endings): Split {
  let position = text.length
  while (endings[position] === undefined) position--
  const rest = text.slice(position)
  const appended: string[] = []
  for (let value = endings[position]; value; value = endings[position]) {
    appended.push(value)
    position -= value.length
  }
  return { base: text.slice(0, position), appended: appended.reverse(), rest }
}

/** A set of strings to look for in a text. */
class Dictionary {
  /** The number of characters compared so far. */
  comparisons = 0
  readonly #sorted: readonly string[]

  constructor(values: Iterable<string>) {
    this.#sorted = [...values].sort()
  }

  /** Returns the values that `text` has at `start`, shortest first. */
  matches(text: string, start: number): string[] {
    const valueAt = (index: number): string => this.#sorted[index] as string
    const found: string[] = []
    // The values in [from, to) agree with the text in their first `length` characters. A value of exactly that length sorts first.
    let from = 0
    let to = this.#sorted.length
    for (let length = 0; from < to; length++) {
      if (valueAt(from).length === length) found.push(valueAt(from++))
      if (start + length === text.length) break
      const code = text.charCodeAt(start + length)
      from = bisect(from, to, (index) => valueAt(index).charCodeAt(length) >= code)
      to = bisect(from, to, (index) => valueAt(index).charCodeAt(length) > code)
      this.comparisons++
    }
    return found
  }
}
