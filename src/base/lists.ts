/** Grouping, counting and searching in lists. */

export function grouped<T, Key>(all: readonly T[], keyOf: (one: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>()
  for (const one of all) addToGroup(groups, keyOf(one), one)
  return groups
}

export function addToGroup<T, Key>(groups: Map<Key, T[]>, key: Key, item: T): void {
  const group = groups.get(key)
  if (group) group.push(item)
  else groups.set(key, [item])
}

export function tally<T>(values: readonly T[]): Map<T, number> {
  const counts = new Map<T, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return counts
}

export const areDistinct = (values: readonly unknown[]): boolean => new Set(values).size === values.length

/** Whether each value equals an earlier one. */
export function repeats(values: readonly unknown[]): boolean[] {
  const seen = new Set<unknown>()
  return values.map((value) => seen.size === seen.add(value).size)
}

/** The first index in [from, to) for which `isPast` holds, or `to`. It must hold for all later ones. */
export function bisect(from: number, to: number, isPast: (at: number) => boolean): number {
  let low = from
  let high = to
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isPast(middle)) high = middle
    else low = middle + 1
  }
  return low
}

/** The first item of each list, then the second of each, and so on. */
export function alternate<T>(lists: readonly (readonly T[])[]): T[] {
  const length = Math.max(0, ...lists.map((list) => list.length))
  return Array.from({ length }, (_, i) => lists.flatMap((list) => list.slice(i, i + 1))).flat()
}

/** Makes the entry the newest, and drops the oldest one if there are more than `sizeMax`. */
export function keepRecent<T>(entries: Map<string, T>, key: string, value: T, sizeMax: number): void {
  entries.delete(key)
  entries.set(key, value)
  if (entries.size > sizeMax) entries.delete(entries.keys().next().value ?? '')
}

/** Math.min() for a list of any length. A call with spread arguments throws beyond about 100,000 of them. */
export function minOf(values: Iterable<number>): number {
  let least = Number.POSITIVE_INFINITY
  for (const value of values) least = Math.min(least, value)
  return least
}

/** Math.max() for a list of any length. */
export function maxOf(values: Iterable<number>): number {
  let most = Number.NEGATIVE_INFINITY
  for (const value of values) most = Math.max(most, value)
  return most
}

/** push() for any number of items. */
export function pushAll<T>(list: T[], items: Iterable<T>): void {
  for (const item of items) list.push(item)
}
