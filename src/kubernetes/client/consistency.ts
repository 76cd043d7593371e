/**
 * Read-your-own-writes for controllers (KEP-5647). A controller must not reconcile an object from caches that are older than its own last
 * writes for that object. Each write is recorded under the reconciled object's key, with the informer that must observe it, and fresh()
 * reports whether all have been observed. Unlike the counted expectations of older controllers, this cannot be satisfied by someone else's
 * event, never expires, and also covers updates.
 *
 * What the cache must show depends on the write:
 * - wrote: the response's resourceVersion, or a list that started after the write. If the informer's interest excludes the result, the
 *   write's event may never arrive, so it is enough that the object has left the cache.
 * - deleted: that the object is gone or terminating.
 * - unknown (no response): a list that starts after the write. One is requested immediately.
 */
import { hasObserved, type Informer } from './informer.js'
import { type ApiObject, keyOf } from './resources.js'

export interface ReadYourWrites {
  wrote(
    key: string,
    informer: Informer<ApiObject>,
    written: { readonly metadata?: { readonly resourceVersion?: string | undefined } },
  ): void
  deleted(key: string, informer: Informer<ApiObject>, object: ApiObject): void
  unknown(key: string, informer: Informer<ApiObject>): void
  /** Whether the caches have observed every write recorded under `key`. */
  fresh(key: string): boolean
  /** Drops the records of an object that has been deleted. */
  forget(key: string): void
}

/** Returns true once the cache has observed a write. */
type Expectation = () => boolean

export function createReadYourWrites(): ReadYourWrites {
  const expectations = new Map<string, Expectation[]>()
  const expect = (key: string, one: Expectation) => {
    const list = expectations.get(key)
    if (list) list.push(one)
    else expectations.set(key, [one])
  }
  return {
    wrote(key, informer, { metadata }) {
      const written = metadata?.resourceVersion
      if (!written) return
      const listsAtWrite = informer.progress().listsAsked
      const result = { metadata } as ApiObject
      const hasLeft = (): boolean => informer.excludes(result) && !informer.cache.get(keyOf(result))
      expect(key, () => hasObserved(informer.progress(), written, listsAtWrite) || hasLeft())
    },
    deleted(key, informer, object) {
      const { uid } = object.metadata
      const cacheKey = keyOf(object)
      expect(key, () => {
        const seen = informer.cache.get(cacheKey)
        return !seen || seen.metadata.uid !== uid || seen.metadata.deletionTimestamp !== undefined
      })
    },
    unknown(key, informer) {
      const listsAtWrite = informer.progress().listsAsked
      informer.refresh()
      expect(key, () => informer.progress().listSeen > listsAtWrite)
    },
    fresh(key) {
      const left = (expectations.get(key) ?? []).filter((isObserved) => !isObserved())
      if (left.length > 0) expectations.set(key, left)
      else expectations.delete(key)
      return left.length === 0
    },
    forget(key) {
      expectations.delete(key)
    },
  }
}

/** Disables read-your-own-writes by treating every cache as fresh. Tests use it to show what goes wrong without it. */
export const blindTrust: ReadYourWrites = { wrote() {}, deleted() {}, unknown() {}, fresh: () => true, forget() {} }
