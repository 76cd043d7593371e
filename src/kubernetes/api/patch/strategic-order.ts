/**
 * List ordering for strategic merge patch. Items that the patch names follow the order of the patch or its $setElementOrder. The other
 * items keep the live order, which also decides how the two groups interleave. The precedence is $setElementOrder, then the patch list,
 * then the live list (design proposal "preserve order in strategic merge patch").
 */
import { isRecord } from '../../../base/records.js'
import { formatValue, goTypeOf } from './go-format.js'

/** A JSON object. */
export type Fields = Record<string, unknown>

/** A patch cannot be merged. `format` and `unprocessable` are client errors, and upstream does not classify the others. */
export class StrategicError extends Error {
  readonly kind: 'format' | 'unprocessable' | 'other'
  constructor(message: string, kind: StrategicError['kind'] = 'other') {
    super(message)
    this.kind = kind
  }
}

/** `map: map[...] does not contain declared merge key: name`. */
export const noMergeKey = (item: Fields, key: string): StrategicError =>
  new StrategicError(`map: ${formatValue(item)} does not contain declared merge key: ${key}`)

/** `expected a []interface {}, but received a string`. */
export const wrongType = (expected: unknown, actual: unknown): StrategicError =>
  new StrategicError(`expected a ${goTypeOf(expected)}, but received a ${goTypeOf(actual)}`)

/** Maps each value of the merge key to the index of the first element that has it. */
export function indexByKey(list: readonly unknown[], mergeKey: string): Map<unknown, number> {
  const indexes = new Map<unknown, number>()
  for (const [i, item] of list.entries()) {
    if (!isRecord(item)) throw new StrategicError(`value for key ${i} is not a map`)
    if (Object.hasOwn(item, mergeKey) && !indexes.has(item[mergeKey])) indexes.set(item[mergeKey], i)
  }
  return indexes
}

/** Splits a list into the elements that are also in `by`, matched by merge key or value, and the others. */
export function partition(list: readonly unknown[], by: readonly unknown[], mergeKey: string | undefined): [unknown[], unknown[]] {
  const listed: unknown[] = []
  const others: unknown[] = []
  const named = mergeKey === undefined ? new Set(by) : indexByKey(by, mergeKey)
  for (const item of list) {
    if (named.has(mergeKey === undefined ? item : keyOf(item, mergeKey))) listed.push(item)
    else others.push(item)
  }
  return [listed, others]
}

function keyOf(item: unknown, mergeKey: string): unknown {
  if (!isRecord(item)) throw wrongType({}, item)
  if (!Object.hasOwn(item, mergeKey)) throw noMergeKey(item, mergeKey)
  return item[mergeKey]
}

/** Sorts `patch` by `patchOrder` and `others` by `serverOrder`, then interleaves them by `serverOrder`. */
export function orderElements(lists: {
  readonly patch: readonly unknown[]
  readonly others: readonly unknown[]
  readonly patchOrder: readonly unknown[]
  readonly serverOrder: readonly unknown[]
  readonly mergeKey: string | undefined
}): unknown[] {
  const { mergeKey } = lists
  const rank = (order: readonly unknown[]): ((item: unknown) => number) => {
    const ranks = new Map<unknown, number>()
    for (const [i, item] of order.entries()) {
      const key = mergeKey === undefined ? item : keyOf(item, mergeKey)
      if (!ranks.has(key)) ranks.set(key, i)
    }
    return (item) => ranks.get(mergeKey === undefined ? item : keyOf(item, mergeKey)) ?? -1
  }
  const patchRank = rank(lists.patchOrder)
  const serverRank = rank(lists.serverOrder)
  const patch = sortByRank(lists.patch, patchRank)
  const others = sortByRank(lists.others, serverRank)
  const merged: unknown[] = []
  let i = 0
  let j = 0
  while (i < others.length && j < patch.length) {
    const left = serverRank(others[i])
    const right = serverRank(patch[j])
    merged.push(left >= 0 && right >= 0 && left < right ? others[i++] : patch[j++])
  }
  return [...merged, ...others.slice(i), ...patch.slice(j)]
}

const insertionSortedMax = 1_000

/**
 * Sorts stably by rank. If an element has no rank, it compares as less in both directions, as in upstream's insertion sort. That sort is
 * quadratic, so in a long list such elements simply come first.
 */
function sortByRank(list: readonly unknown[], rank: (item: unknown) => number): unknown[] {
  const ranked = list.map((item) => ({ item, rank: rank(item) }))
  if (list.length > insertionSortedMax || ranked.every((each) => each.rank >= 0))
    return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
  const sorted: typeof ranked = []
  for (const each of ranked) {
    let at = sorted.length
    while (at > 0 && sortsBefore(each.rank, sorted[at - 1]?.rank ?? -1)) at--
    sorted.splice(at, 0, each)
  }
  return sorted.map(({ item }) => item)
}

const sortsBefore = (rank: number, other: number): boolean => rank < 0 || other < 0 || rank < other
