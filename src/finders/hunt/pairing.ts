/** Pairs the items of two runs by similarity, for items whose names differ between the runs. */
import { grouped } from '../../base/lists.js'

/** Facts about an item, each with its weight. */
export type Features = ReadonlyMap<string, number>

/** The weight of a fact that only decides between items that are otherwise equal. */
export const tieBreak = 0.001

function similarity(a: Features, b: Features): number {
  let sum = 0
  for (const [key, weight] of a) if (b.has(key)) sum += weight
  return sum
}

/** For each of `expected`, the index of its partner in `actual`, or undefined. The most similar pairs are made first. */
export function pairUp(
  expected: readonly Features[],
  actual: readonly Features[],
  mayPair: (expected: number, actual: number) => boolean,
): (number | undefined)[] {
  const partners: (number | undefined)[] = expected.map(() => undefined)
  const free = new Set(actual.keys())
  const take = (i: number, j: number): void => {
    if (partners[i] === undefined && free.has(j) && mayPair(i, j) && free.delete(j)) partners[i] = j
  }
  // Fast path: most items have exactly one partner with the same features, ignoring tie-breakers. Pairing those first avoids comparing
  // every item with every other.
  const textOf = (features: Features = new Map()): string =>
    [...features]
      .flatMap(([key, weight]) => (weight > tieBreak ? key : []))
      .sort()
      .join('\n')
  const equals = grouped([...free], (j) => textOf(actual[j]))
  for (const [text, [i = 0, ...others]] of grouped([...expected.keys()], (index) => textOf(expected[index]))) {
    const [j, ...rivals] = equals.get(text) ?? []
    if (j !== undefined && others.length + rivals.length === 0) take(i, j)
  }
  const pairs = expected.flatMap((features, i) =>
    partners[i] === undefined ? [...free].map((j) => ({ i, j, score: similarity(features, actual[j] ?? new Map()) })) : [],
  )
  for (const { i, j } of pairs.sort((a, b) => b.score - a.score)) take(i, j)
  return partners
}
