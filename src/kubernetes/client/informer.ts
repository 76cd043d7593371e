/**
 * An informer uses a reflector to maintain a cache of one collection, and notifies handlers of changes. Handlers run in order, after the
 * cache has been updated, and must not throw. A failed assertion in a handler rejects run(), which crashes the actor.
 *
 * It also reports its progress, so that a controller can wait until it has observed its own writes (consistency.ts).
 */

import { eitherSignal } from '../../base/abort.js'
import { assert } from '../../base/assert.js'
import { isRecord } from '../../base/records.js'
import type { Context } from '../../kernel/context.js'
import type { InterestTerm } from '../api/meta/interest.js'
import { type Delivery, deliver, noteRead } from './causes.js'
import type { Client, ListOptions } from './client.js'
import { createIndexer, type IndexFunction, type Lister } from './indexer.js'
import type { KeptWatches, WatchReader } from './kept-watches.js'
import { createReflector, type Reflector, reflectorEnvironment } from './reflector.js'
import { type ApiObject, compareResourceVersions, keyOf, type ResourceType } from './resources.js'

export interface InformerHandler<T extends ApiObject> {
  add?(object: T): void
  update?(old: T, object: T): void
  /** `object` is the last known state. It may be stale if a relist revealed the deletion. */
  delete?(object: T): void
}

export interface Informer<T extends ApiObject> extends Pick<Reflector, 'excludes'> {
  readonly resource: ResourceType<T>
  readonly cache: Lister<T>
  /** The handler's `add` is also called for every object that is already cached. */
  addHandler(handler: InformerHandler<T>): void
  hasSynced(): boolean
  /** Resolves when the first list is in the cache. */
  synced(): Promise<void>
  progress(): Progress
  /**
   * Adds a term to the interest of an informer that has synced. Returns undefined if the term is covered already.
   *
   * Once cover(term) has resolved, and for as long as the informer runs, the cache holds every object that the term includes, as of the
   * informer's resourceVersion, and the handlers are called for every change to them in the cache.
   */
  cover(term: InterestTerm): Promise<void> | undefined
  /** Requests a relist. */
  refresh(): void
  /** Lists and watches until the context's signal is aborted. */
  run(): Promise<void>
}

/** How up to date a cache is. */
export interface Progress {
  /** The cache reflects every change up to this resourceVersion. Empty before the first list. */
  readonly resourceVersion: string
  /** The number of lists started so far. */
  readonly listsAsked: number
  /** The number of the latest list that is in the cache, or 0 for none. */
  readonly listSeen: number
}

/** How an object reached the informer. */
interface Arrival extends Partial<Pick<Delivery, 'list' | 'isWidening'>> {
  /** The object comes from an earlier informer's cache, so `trim` has been applied. */
  readonly isTrimmed?: boolean | undefined
  /** The object came in a MODIFIED event. It may still be new to the cache, if the change brought it into the interest. */
  readonly isModified?: boolean
}

/** Where a list of objects came from. */
interface ListOrigin extends Pick<Delivery, 'isWidening'> {
  /** The objects that come from an earlier informer's cache. */
  readonly trimmed?: ReadonlySet<ApiObject>
}

export interface InformerOptions<T extends ApiObject> {
  readonly select?: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector' | 'metadataOnly'>
  /**
   * Limits the cache to an interest, which only grows. This is called before each list, and returns terms to add to it. Call cover()
   * before reading a term's objects. The cache may hold other objects too. An object that the interest stops including gets one last
   * `update` and then leaves the cache, or gets a `delete` if a list reveals the change. `trim` must keep the metadata that the terms read.
   */
  readonly interest?: () => readonly InterestTerm[]
  readonly indexes?: Readonly<Record<string, IndexFunction<T>>>
  /** Removes unneeded fields before an object is cached. managedFields are always removed. */
  readonly trim?: (object: T) => void
  /** Normally only this controller writes these objects, so `troupe why` prefers any other event as the cause of a reconcile. */
  readonly isOutput?: boolean
  /**
   * Called after each list has been applied to the cache. Use it to account for objects that were created and deleted while the informer
   * was not watching, because no handler is called for them.
   */
  readonly onListed?: () => void
  /** Stops this informer before its actor stops. */
  readonly signal?: AbortSignal
  /** The client is that of another cluster, to which this one's barrier and resets do not apply. */
  readonly isRemote?: boolean
}

/** A component's context has its watches (component.ts). */
export interface InformerContext extends Context {
  readonly watches?: KeptWatches
}

export function createInformer<T extends ApiObject>(
  context: InformerContext,
  client: Client,
  resource: ResourceType<T>,
  options: InformerOptions<T> = {},
): Informer<T> {
  const cache = createIndexer<T>(options.indexes)
  const handlers: InformerHandler<T>[] = []
  const waiting: (() => void)[] = []
  let resourceVersion = ''
  let listsAsked = 0
  let listSeen = 0

  function put(given: T, { list, isTrimmed, isModified, isWidening }: Arrival = {}): void {
    const object = options.trim && Object.isFrozen(given) ? trimmableCopy(given) : given
    delete object.metadata.managedFields
    if (!isTrimmed) options.trim?.(object)
    const old = cache.get(keyOf(object))
    // The object was deleted and recreated between two observations, so report a delete and an add.
    if (old && old.metadata.uid !== object.metadata.uid) remove(keyOf(object), undefined, list)
    const before = old?.metadata.uid === object.metadata.uid ? old : undefined
    assert(
      cache.get(keyOf(object))?.metadata.uid === (before && object.metadata.uid),
      'a namesake leaves the cache before its successor enters',
    )
    cache.set(object)
    deliver(
      { resource, change: before || isModified ? 'modified' : 'added', object, old: before, list, isWidening, isOutput: options.isOutput },
      () => {
        for (const handler of handlers)
          if (before) handler.update?.(before, object)
          else handler.add?.(object)
      },
    )
  }
  function remove(key: string, last: T | undefined, list?: Delivery['list']): void {
    const old = cache.delete(key)
    if (!old) return
    deliver({ resource, change: 'deleted', object: old, list, at: resourceVersion }, () => {
      for (const handler of handlers) handler.delete?.(last ?? old)
    })
  }
  function replace(items: readonly T[], at: string, { isWidening, trimmed }: ListOrigin): void {
    assert(listsAsked > 0, 'a list is announced before it arrives')
    const list = listSeen === 0 ? 'start' : 'relist'
    resourceVersion = at
    listSeen = listsAsked
    const kept = new Set(items.map(keyOf))
    for (const object of cache.list()) if (!kept.has(keyOf(object))) remove(keyOf(object), undefined, list)
    for (const object of items) {
      const known = cache.get(keyOf(object))?.metadata
      // Compare the uid too, because a restored store reuses resourceVersions.
      if (!known || known.resourceVersion !== object.metadata.resourceVersion || known.uid !== object.metadata.uid)
        put(object, { list, isWidening, isTrimmed: trimmed?.has(object) })
    }
    assert(cache.size === kept.size, 'after a list, the cache has the listed objects and no others')
    for (const resolve of waiting.splice(0)) resolve()
    options.onListed?.()
  }
  function advance(at: string): void {
    assert(listSeen > 0, 'no event arrives before the first list')
    resourceVersion = at
  }
  const reader: WatchReader<T> = {
    resource,
    signal: options.signal ? eitherSignal(context.signal, options.signal) : context.signal,
    ...(options.select ? { select: options.select } : {}),
    interest: options.interest,
    cached: () => cache.list(),
    inherit: (items, at, trimmed) => replace(items, at, { trimmed }),
    sink: {
      listing() {
        listsAsked++
      },
      replace: (items, at, isWidening) => replace(items, at, { isWidening }),
      apply(type, object, at) {
        advance(at)
        if (type === 'DELETED') {
          delete object.metadata.managedFields
          remove(keyOf(object), object)
        } else put(object, { isModified: type === 'MODIFIED' })
      },
      leave(object, at) {
        advance(at)
        assert(options.interest, 'only an interest makes an object leave')
        if (!cache.get(keyOf(object))) return
        put(object)
        cache.delete(keyOf(object))
      },
      bookmark: advance,
    },
  }
  const actor = options.isRemote ? undefined : context
  const reflector =
    actor?.watches?.reflectorFor(reader) ?? createReflector<T>({ ...reflectorEnvironment(context), ...reader, client, actor })
  return {
    resource,
    cache: {
      ...cache,
      get(key) {
        const object = cache.get(key)
        if (object) noteRead(resource, object)
        return object
      },
      get size() {
        return cache.size
      },
    },
    addHandler(handler) {
      handlers.push(handler)
      for (const object of cache.list()) deliver({ resource, change: 'added', object, list: 'start' }, () => handler.add?.(object))
    },
    hasSynced: () => listSeen > 0,
    synced: () => (listSeen > 0 ? Promise.resolve() : new Promise((resolve) => waiting.push(resolve))),
    progress: () => ({ resourceVersion, listsAsked, listSeen }),
    refresh: () => reflector.relist(),
    cover: (term) => reflector.cover(term),
    excludes: (object) => reflector.excludes(object),
    run: () => reflector.run(),
  }
}

/** Whether the cache has observed a write with resourceVersion `written`, made when `listsAtWrite` lists had been started. */
export function hasObserved({ resourceVersion, listSeen, listsAsked }: Progress, written: string, listsAtWrite: number): boolean {
  assert(listSeen <= listsAsked, 'a list is started before it is seen')
  // A list started after the write always counts, because resourceVersions go backwards when a store is restored.
  return listSeen > listsAtWrite || compareResourceVersions(resourceVersion, written) >= 0
}

/** Troupe's own `trim` functions change only the object and its direct members, so anything deeper can stay shared. */
function trimmableCopy<T extends ApiObject>(object: T): T {
  const copy = { ...object }
  for (const field in copy) if (isRecord(copy[field])) copy[field] = { ...copy[field] }
  return copy
}
