/**
 * The watch cache holds every object in the store. One list followed by one watch feeds it, for all resources together. It serves reads and
 * watches. A linearizable read fetches only the store's revision and waits for the cache to reach it. limits.ts has the memory bounds.
 *
 * The first list is taken at a past revision, so that the previous server's watchers can resume after a restart.
 *
 * Invariants:
 * 1. At `revision` R, the resource caches show exactly the store's state at R.
 * 2. `revision` decreases only if the store's does. The cache is then rebuilt and every watch ends with 410.
 * 3. Keys of unknown resources are kept, with their events, until a resource claims them, as custom resources do after startup.
 */

import { assert } from '../../../base/assert.js'
import type { Timer } from '../../../base/clock.js'
import { sleep } from '../../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { StoreClient } from '../../../store/client.js'
import { prefixEnd } from '../../../store/client.js'
import { gapAround, gapRevisionsMin, type KeyValue, type RevisionGap, type StoreEvent, type WatchItem } from '../../../store/protocol.js'
import { prefixOf, registryPrefix, type StorageOf, splitKey } from '../resource/keys.js'
import type { Form } from '../resource/wire-form.js'
import { cacheLimits, defaultHistory, type HistoryLimits } from './limits.js'
import { createPacer } from './pacer.js'
import { ResourceCache } from './resource-cache.js'
import { StoredItem } from './stored-item.js'
import { findUnreadable } from './unreadable.js'

const listPageKeys = 2_000
const retryMs = 100
/** The number of unclaimed events kept individually. Older ones are folded into #unclaimed. */
const unclaimedEventsMax = 4_096

/** A value from the store is a view that keeps its whole message in memory. Copies the value unless it is nearly all of the message. */
const detach = (value: Uint8Array): Uint8Array => (value.length >= value.buffer.byteLength * 0.9 ? value : new Uint8Array(value))
const detached = (item: KeyValue): KeyValue => ({ ...item, value: detach(item.value) })

export interface WatchCache {
  readonly revision: number
  /** The number of objects of all served resources. */
  readonly size: number
  /** The store's compaction revision. Reads of earlier revisions must fail, even if the cache could serve them. */
  compacted: number
  /** Returns the kind's cache. The first call creates it and fills it with the existing objects. */
  resource(kind: StorageOf): ResourceCache
  /** Resolves to true when the cache reaches `revision`, or false after `timeoutMs`. Rejects if the signal is aborted. */
  reached(revision: number, timeoutMs: number, signal?: AbortSignal): Promise<boolean>
  /** The store's linearizable revision. Starts a rebuild if it has gone backwards. */
  storeRevision(): Promise<number>
  has(revision: number): boolean
  /** Drops the history up to this revision, apart from each resource's latest events. */
  trim(revision: number): void
  /** Whether a restore has skipped this revision. It knows only the gaps within the cache's history. */
  wasLost(revision: number): boolean
  /** Lists and watches the store until the context's signal is aborted. */
  run(): Promise<void>
  /** Resolves when the cache has caught up with the store's revision at the start of run(). */
  readonly filled: Promise<void>
}

/** A listed key. It is a StoredItem if its resource is known and its value is readable. */
type Listed = StoredItem | KeyValue

interface Waiter {
  readonly revision: number
  readonly settle: (reached: boolean) => void
}

interface WatchCacheOptions {
  readonly context: Context
  readonly store: StoreClient
  readonly formOf: (kind: StorageOf) => Form
  readonly history?: HistoryLimits | undefined
}

export function createWatchCache(options: WatchCacheOptions): WatchCache {
  return new StoreWatchCache(options)
}

class StoreWatchCache implements WatchCache {
  readonly #context: Context
  readonly #history: HistoryLimits
  readonly #store: StoreClient
  readonly #formOf: (kind: StorageOf) => Form
  readonly #resources = new Map<string, ResourceCache>()
  readonly #waiters = new Set<Waiter>()
  readonly #unclaimed = new Map<string, KeyValue>()
  #unclaimedEvents: StoreEvent[] = []
  /** Unclaimed events up to this revision have been folded into #unclaimed. */
  #folded = 0
  #start = 0
  /** Recent samples of the revision, oldest first, for age-based trimming. */
  #samples: { readonly atMs: number; readonly revision: number }[] = []
  #unclaimedBytes = 0
  #rebuilds = 0
  /** True from a lost watch or a rollback until the rebuild. */
  #isStale = true
  #gaps: RevisionGap[] = []
  #watching: AbortController | undefined
  revision = 0
  compacted = 0
  readonly filled: Promise<void>
  #markFilled: () => void = () => {}

  constructor({ context, store, formOf, history = defaultHistory }: WatchCacheOptions) {
    this.#history = history
    this.#context = context
    this.#store = store
    this.#formOf = formOf
    this.filled = new Promise((resolve) => {
      this.#markFilled = resolve
    })
  }

  get size(): number {
    let size = 0
    for (const resourceCache of this.#resources.values()) size += resourceCache.size
    return size
  }

  resource(kind: StorageOf): ResourceCache {
    const known = this.#resources.get(kind.storage)
    if (known) return known
    const resourceCache = new ResourceCache(kind, this.#formOf(kind), this.#start, this.#history)
    this.#resources.set(kind.storage, resourceCache)
    this.#claim(resourceCache)
    assert(resourceCache.start >= this.#folded, 'no watch starts before the events that were folded')
    return resourceCache
  }

  async storeRevision(): Promise<number> {
    const known = this.revision
    const rebuilds = this.#rebuilds
    // Without a signal, so that concurrent callers share one request.
    const revision = await this.#store.readRevision()
    if (revision < known && rebuilds === this.#rebuilds) {
      this.#isStale = true
      this.#watching?.abort()
    }
    return revision
  }

  has(revision: number): boolean {
    return !this.#isStale && this.revision >= revision
  }

  wasLost(revision: number): boolean {
    return gapAround(this.#gaps, revision) !== undefined
  }

  reached(revision: number, timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    if (this.has(revision)) return Promise.resolve(true)
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const done = (): void => {
        timer.cancel()
        signal?.removeEventListener('abort', abort)
        this.#waiters.delete(waiter)
      }
      const waiter: Waiter = {
        revision,
        settle: (reached) => {
          done()
          resolve(reached)
        },
      }
      const abort = (): void => {
        done()
        reject(signal?.reason)
      }
      const timer: Timer = this.#context.clock.after(timeoutMs, () => waiter.settle(false))
      signal?.addEventListener('abort', abort, { once: true })
      this.#waiters.add(waiter)
    })
  }

  async run(): Promise<void> {
    const { signal, clock, log } = this.#context
    signal.addEventListener('abort', () => this.#watching?.abort(), { once: true })
    while (!signal.aborted) {
      try {
        const watching = (this.#watching = new AbortController())
        if (this.#isStale) {
          const goal = await this.#list()
          void this.reached(goal, Number.MAX_SAFE_INTEGER, signal).then(this.#markFilled, () => {})
        }
        assert(this.revision > 0, 'a list precedes the watch')
        // Watch all keys, not only /registry/, so that the cache sees every revision regardless of its writer.
        for await (const item of this.#store.watch({ key: '\0', end: '\0', startRevision: this.revision + 1 }, { signal: watching.signal }))
          this.#take(item)
      } catch (error) {
        if (signal.aborted) return
        if (codeOf(error) === 'Compacted') this.#isStale = true
        else if (!(error instanceof CodedError)) throw error
        log.warn('The watch cache lost its watch of the store; retrying', { code: codeOf(error), message: messageOf(error) })
      }
      if (!signal.aborted) await sleep(clock, retryMs, signal).catch(() => {})
    }
  }

  /** Fills the resource caches. Returns the store's current revision. */
  async #list(): Promise<number> {
    const current = await this.#store.readRevision({ signal: this.#context.signal })
    if (current < this.revision)
      this.#context.log.warn("The store's revision went backwards; rebuilding the watch cache", { from: this.revision, to: current })
    const again = this.revision > 0
    let at = Math.max(1, again ? current : current - this.#history.revisionsAtStart)
    let items: Listed[] | undefined
    while (!items)
      try {
        items = await this.#listAt(at)
      } catch (error) {
        if (codeOf(error) !== 'Compacted' || at === current) throw error
        const { compactRevision = current, gap } = ((error as CodedError).details ?? {}) as { compactRevision?: number; gap?: RevisionGap }
        // Revisions that a restore skipped do not count as history.
        if (gap) at = Math.max(1, gap.after - (gap.next - at - 1))
        else at = compactRevision > at ? Math.min(current, compactRevision) : current
      }
    await this.#reset(items, at)
    assert(this.revision === at, 'the cache is at the revision of its list')
    return current
  }

  async #listAt(revision: number): Promise<Listed[]> {
    const { signal } = this.#context
    const items: Listed[] = []
    const end = prefixEnd(registryPrefix)
    let previousKey: string | undefined
    for (let key = registryPrefix; ;) {
      const page = await this.#store.range({ key, end, revision, limit: listPageKeys, skipCount: true }, { signal, onePage: true })
      for (const item of page.items) items.push(this.#listed(item))
      const last = page.items.at(-1)
      assert(!last || page.items[0]?.key !== previousKey, 'pages do not overlap')
      if (!page.more || !last) return items
      previousKey = last.key
      key = `${last.key}\0`
    }
  }

  /** Reuses an unchanged item, so that a rebuild does not hold everything twice. After a rollback equal revisions prove nothing. */
  #listed(item: KeyValue): Listed {
    const resourceCache = this.#resourceOf(item.key)
    if (resourceCache && findUnreadable(item, resourceCache.form)) return detached(item)
    const stored = resourceCache && this.#itemOf(resourceCache, item)
    const known = resourceCache?.get(item.key)
    return known?.revision === item.modRevision && known.text === stored?.text ? known : (stored ?? detached(item))
  }

  async #reset(items: readonly Listed[], at: number): Promise<void> {
    const perResource = new Map([...this.#resources.values()].map((one) => [one, [] as StoredItem[]]))
    this.#unclaimed.clear()
    this.#unclaimedEvents = []
    this.#samples = []
    this.#gaps = []
    this.#folded = this.#unclaimedBytes = this.compacted = 0
    for (const resourceCache of perResource.keys()) resourceCache.unreadable.clear()
    for (const listed of items) {
      // Its resource may have become known while the list was read.
      const item = listed instanceof StoredItem ? listed : this.#listed(listed)
      const resourceCache = this.#resourceOf(item.key)
      if (item instanceof StoredItem) perResource.get(resourceCache as ResourceCache)?.push(item)
      else if (resourceCache && this.#markUnreadable(resourceCache, item)) {
        const lastReadable = resourceCache.get(item.key)
        if (lastReadable) perResource.get(resourceCache)?.push(lastReadable)
      } else this.#unclaimed.set(item.key, item)
    }
    this.revision = this.#start = at
    this.#rebuilds++
    const changes = [...perResource].map(([resourceCache, own]) => ({ resourceCache, events: resourceCache.replace(own, at) }))
    const pace = createPacer(this.#context.clock)
    for (const { resourceCache, events } of changes)
      for (const event of events) {
        resourceCache.publish(event)
        const pause = pace(event.item.size)
        if (pause) await pause
      }
    this.#isStale = false
    this.#advance(at)
  }

  #take({ revision, events }: WatchItem): void {
    if (this.#isStale) return
    const touched = new Set<ResourceCache>()
    let after = this.revision
    for (const event of events) {
      const next = event.item.modRevision
      if (next - after >= gapRevisionsMin) this.#gaps.push({ after, next })
      after = next
      if (!event.item.key.startsWith(registryPrefix)) continue
      const resourceCache = this.#resourceOf(event.item.key)
      if (!resourceCache) this.#keepUnclaimed({ ...event, item: detached(event.item) })
      else {
        this.#apply(resourceCache, event)
        touched.add(resourceCache)
      }
    }
    this.#advance(revision)
    assert(this.has(revision), 'the cache has the revision of the events that it took')
    for (const resourceCache of touched) resourceCache.notify()
    if (touched.size > 0) this.#boundHistory()
    this.#trimHistory()
  }

  /** Trims the resource with the largest history, so that one busy resource does not expire the watches of the others. */
  #boundHistory(): void {
    for (;;) {
      let total = 0
      let largest: ResourceCache | undefined
      for (const one of this.#resources.values()) {
        total += one.historyBytes
        if (!largest || one.historyBytes > largest.historyBytes) largest = one
      }
      if (total <= cacheLimits.historyBytesMax) return
      largest?.halveHistory()
    }
  }

  /** Trims old events. It needs no timer, because the store sends a progress notification every second. */
  #trimHistory(): void {
    const now = this.#context.clock.monotonic()
    const last = this.#samples.at(-1)
    if (last && now < last.atMs + this.#history.trimEveryMs) return
    this.#samples.push({ atMs: now, revision: this.revision })
    const old = this.#samples.findLastIndex(({ atMs }) => atMs <= now - this.#history.keptMs)
    const sample = this.#samples[old]
    if (!sample) return
    this.#samples = this.#samples.slice(old + 1)
    this.trim(sample.revision)
  }

  trim(revision: number): void {
    for (const resourceCache of this.#resources.values()) resourceCache.trim(revision)
  }

  #apply(resourceCache: ResourceCache, { type, item }: StoreEvent): void {
    // No event can describe a change to or from an unreadable value, so watchers must list again.
    if (type !== 'delete' && this.#markUnreadable(resourceCache, item)) return resourceCache.restartHistory(item.modRevision)
    if (type === 'delete') resourceCache.delete(item.key, item.modRevision)
    else {
      const stored = this.#itemOf(resourceCache, item)
      if (stored) resourceCache.put(stored)
    }
    if (resourceCache.unreadable.size > 0 && resourceCache.unreadable.delete(item.key)) resourceCache.restartHistory(item.modRevision)
  }

  /** Returns false if the value is readable, or the key is not an object's. */
  #markUnreadable(resourceCache: ResourceCache, item: KeyValue): boolean {
    const found = findUnreadable(item, resourceCache.form)
    if (!found || !this.#itemOf(resourceCache, item)) return false
    resourceCache.unreadable.set(item.key, found)
    return true
  }

  #advance(revision: number): void {
    if (revision < this.revision || this.#isStale) return
    this.revision = revision
    for (const waiter of this.#waiters) if (waiter.revision <= revision) waiter.settle(true)
  }

  #itemOf(resourceCache: ResourceCache, { key, value, modRevision }: KeyValue): StoredItem | undefined {
    const location = splitKey(key.slice(prefixOf(resourceCache).length), resourceCache.namespaced)
    return location && new StoredItem({ key, ...location }, modRevision, detach(value), resourceCache.form)
  }

  /** Finds the resource cache with the longest matching prefix. One resource's prefix may be nested in another's. */
  #resourceOf(key: string): ResourceCache | undefined {
    let found: ResourceCache | undefined
    let slash = key.indexOf('/', registryPrefix.length)
    for (let parts = 0; parts < 3 && slash > 0; parts++) {
      found = this.#resources.get(key.slice(registryPrefix.length, slash)) ?? found
      slash = key.indexOf('/', slash + 1)
    }
    return found
  }

  #keepUnclaimed(event: StoreEvent): void {
    assert(!this.#resourceOf(event.item.key), 'only the keys of unknown resources are kept aside')
    this.#unclaimedEvents.push(event)
    this.#unclaimedBytes += event.item.value.length
    if (this.#unclaimedEvents.length <= unclaimedEventsMax * 2 && this.#unclaimedBytes <= cacheLimits.historyBytesMax) return
    for (const { type, item } of this.#unclaimedEvents.splice(0, this.#unclaimedEvents.length >> 1)) {
      this.#unclaimedBytes -= item.value.length
      this.#folded = item.modRevision
      if (type === 'delete') this.#unclaimed.delete(item.key)
      else this.#unclaimed.set(item.key, item)
    }
  }

  /** Moves the unclaimed keys and events under a new resource cache's prefix into it. */
  #claim(resourceCache: ResourceCache): void {
    const mine = (key: string): boolean => this.#resourceOf(key) === resourceCache
    resourceCache.beginAt(Math.max(this.#start, this.#folded))
    for (const item of [...this.#unclaimed.values()].filter(({ key }) => mine(key))) {
      this.#unclaimed.delete(item.key)
      const stored = this.#itemOf(resourceCache, item)
      if (stored && !this.#markUnreadable(resourceCache, item)) resourceCache.fill(stored)
    }
    const events = this.#unclaimedEvents.filter(({ item }) => mine(item.key))
    if (events.length === 0) return
    this.#unclaimedEvents = this.#unclaimedEvents.filter(({ item }) => !mine(item.key))
    for (const event of events) {
      this.#unclaimedBytes -= event.item.value.length
      this.#apply(resourceCache, event)
    }
    assert(this.#unclaimedEvents.length > 0 || this.#unclaimedBytes === 0, 'the unclaimed bytes are those of the unclaimed events')
    resourceCache.notify()
  }
}
