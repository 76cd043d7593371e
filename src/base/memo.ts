/** Values that are derived from an object once, and kept for as long as it lives. The object must not change afterwards. */
import { grouped } from './lists.js'

/** Returns `derive` with a cache by the identity of its argument. */
export function memoized<Source extends object, Value>(derive: (source: Source) => Value): (source: Source) => Value {
  const values = new WeakMap<Source, Value>()
  return (source) => {
    if (!values.has(source)) values.set(source, derive(source))
    return values.get(source) as Value
  }
}

/** Up to this length, searching a list is cheaper than keeping an index of it. */
const unindexedItemsMax = 16

/** Returns a function that finds the items of a list that have a key, in their order. It indexes a long list at the first search. */
export function lookupBy<T, Key = string>(keyOf: (item: T) => Key): (list: readonly T[] | null | undefined, key: Key) => readonly T[] {
  const indexOf = memoized((list: readonly T[]) => grouped(list, keyOf))
  return (list, key) => {
    if (!list) return []
    return list.length > unindexedItemsMax ? (indexOf(list).get(key) ?? []) : list.filter((item) => keyOf(item) === key)
  }
}

const lookUpName = lookupBy(({ name }: { readonly name: string }) => name)

/** Returns the first item with this name. For searches inside a loop. */
export function findNamed<T extends { readonly name: string }>(list: readonly T[] | undefined, name: string): T | undefined {
  return lookUpName(list, name)[0] as T | undefined
}
