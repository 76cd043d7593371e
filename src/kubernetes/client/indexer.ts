/** A cache of objects by key, with secondary indexes. Cached objects must not be modified. */
import { assert, defined } from '../../base/assert.js'
import { type ApiObject, keyOf } from './resources.js'

/** Returns the index values of an object: none, one or many. They must depend only on the object. */
export type IndexFunction<T> = (object: T) => readonly string[]

/** A read-only view of a cache. Results are in insertion order. */
export interface Lister<T extends ApiObject> {
  get(key: string): T | undefined
  list(): T[]
  /** Returns the objects that have `value` in the named index. */
  byIndex(index: string, value: string): T[]
  readonly size: number
}

export interface Indexer<T extends ApiObject> extends Lister<T> {
  /** Stores `object`, and returns the object that it replaces. */
  set(object: T): T | undefined
  delete(key: string): T | undefined
}

export function createIndexer<T extends ApiObject>(indexes: Readonly<Record<string, IndexFunction<T>>> = {}): Indexer<T> {
  const objects = new Map<string, T>()
  const indexed = new Map(Object.keys(indexes).map((name) => [name, new Map<string, Set<string>>()] as const))

  const addToIndexes = (key: string, object: T) => {
    for (const [name, values] of indexed)
      for (const value of indexes[name]?.(object) ?? []) {
        const keys = values.get(value)
        if (keys) keys.add(key)
        else values.set(value, new Set([key]))
      }
  }
  const removeFromIndexes = (key: string, object: T) => {
    for (const [name, values] of indexed)
      for (const value of indexes[name]?.(object) ?? []) {
        const keys = values.get(value)
        keys?.delete(key)
        if (keys?.size === 0) values.delete(value)
      }
  }
  return {
    get: (key) => objects.get(key),
    list: () => [...objects.values()],
    byIndex(index, value) {
      const found: T[] = []
      for (const key of indexed.get(index)?.get(value) ?? []) found.push(defined(objects.get(key), 'an index names only cached objects'))
      return found
    },
    get size() {
      return objects.size
    },
    set(object) {
      const key = keyOf(object)
      const old = objects.get(key)
      if (old) removeFromIndexes(key, old)
      objects.set(key, object)
      addToIndexes(key, object)
      return old
    },
    delete(key) {
      const old = objects.get(key)
      if (old) removeFromIndexes(key, old)
      objects.delete(key)
      if (objects.size === 0) for (const values of indexed.values()) assert(values.size === 0, 'an empty cache has empty indexes')
      return old
    },
  }
}

/** An index by namespace. */
export const byNamespace = (object: ApiObject): readonly string[] => [object.metadata.namespace ?? '']
