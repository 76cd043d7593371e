/**
 * A watch cache of all the store holds for the API server: one list, then one watch, for all kinds together. Reads and watches
 * are answered from it; a linearizable read asks the store for its revision only and waits until the watch cache is there.
 *
 * The list is taken at a revision some way below the current one, so that right after a start the recent past is known
 * and watchers of the server before this one can go on where they were.
 *
 * Invariants:
 * 1. At `revision` R the resource caches show exactly the store's state at R.
 * 2. `revision` never falls.
 * 3. Keys that no kind claims are kept, with their changes, until one does (custom resources after a start).
 *
 * Next: resource-cache.ts for one kind's part; lookup.ts for who reads it without waiting.
 */
import type { Timer } from '../../base/clock.js'
import { sleep } from '../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { StoreClient } from '../../store/client.js'
import { prefixEnd } from '../../store/client.js'
import type { KeyValue, StoreEvent, WatchItem } from '../../store/protocol.js'
import { prefixOf, registryPrefix, type StorageOf, splitKey } from '../resource/keys.js'
import type { Form } from '../resource/wire-form.js'
import { ResourceCache } from './resource-cache.js'
import { StoredItem } from './stored-item.js'

/** How far below the current revision the list is taken. */
const historyRevisions = 5_000
const listPageKeys = 2_000
const retryMs = 100
/**
 * Changes are remembered for so long at least, as upstream's watch cache does it: bookmarks come every minute, so a watcher that comes back
 * seldom knows less. What many objects were is most of a busy server's memory.
 */
const rememberedMs = 75_000
/** How often it is looked what is older. */
const forgetEveryMs = 15_000
/** Changes of unclaimed keys that are remembered one by one. */
const unclaimedEventsMax = 4_096

export interface WatchCache {
  readonly revision: number
  /** The store has forgotten what was before this revision; nobody is to read it here either, be it as it was. */
  compacted: number
  /** The kind's part; made, and filled with what is there, at the first call. */
  resource(kind: StorageOf): ResourceCache
  /** True when the watch cache has reached `revision`, false when it did not within `timeoutMs`. Rejects when the signal is aborted. */
  reached(revision: number, timeoutMs: number, signal?: AbortSignal): Promise<boolean>
  /** Follows the store until the context's signal is aborted. */
  run(): Promise<void>
  /** Resolves when the watch cache is as new as the store was when run() began. */
  readonly filled: Promise<void>
}

interface Waiter {
  readonly revision: number
  readonly settle: (reached: boolean) => void
}

export function createWatchCache(options: { context: Context; store: StoreClient; formOf: (kind: StorageOf) => Form }): WatchCache {
  return new StoreWatchCache(options)
}

class StoreWatchCache implements WatchCache {
  readonly #context: Context
  readonly #store: StoreClient
  readonly #formOf: (kind: StorageOf) => Form
  readonly #resources = new Map<string, ResourceCache>()
  readonly #waiters = new Set<Waiter>()
  readonly #unclaimed = new Map<string, KeyValue>()
  #unclaimedEvents: StoreEvent[] = []
  /** Unclaimed changes up to this revision are in #unclaimed only. */
  #folded = 0
  #start = 0
  /** The revision at some times of the recent past, oldest first. */
  #notes: { readonly atMs: number; readonly revision: number }[] = []
  revision = 0
  compacted = 0
  readonly filled: Promise<void>
  #markFilled: () => void = () => {}

  constructor({ context, store, formOf }: { context: Context; store: StoreClient; formOf: (kind: StorageOf) => Form }) {
    this.#context = context
    this.#store = store
    this.#formOf = formOf
    this.filled = new Promise((resolve) => {
      this.#markFilled = resolve
    })
  }

  resource(kind: StorageOf): ResourceCache {
    const known = this.#resources.get(kind.storage)
    if (known) return known
    const resourceCache = new ResourceCache(kind, this.#formOf(kind), this.#start)
    this.#resources.set(kind.storage, resourceCache)
    this.#claim(resourceCache)
    return resourceCache
  }

  reached(revision: number, timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    if (this.revision >= revision) return Promise.resolve(true)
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
    let listed = false
    while (!signal.aborted) {
      try {
        if (!listed) {
          const goal = await this.#list()
          listed = true
          void this.reached(goal, Number.MAX_SAFE_INTEGER, signal).then(this.#markFilled, () => {})
        }
        // All keys, not only ours: so every revision is seen to pass, whoever wrote it.
        for await (const item of this.#store.watch({ key: '\0', end: '\0', startRevision: this.revision + 1 }, { signal })) this.#take(item)
      } catch (error) {
        if (signal.aborted) return
        if (codeOf(error) === 'Compacted') listed = false
        else if (!(error instanceof CodedError)) throw error
        log.warn('The watchCache lost the store and starts again', { code: codeOf(error), message: messageOf(error) })
      }
      if (!signal.aborted) await sleep(clock, retryMs, signal).catch(() => {})
    }
  }

  /** Fills the resource caches and gives the revision the store had reached. */
  async #list(): Promise<number> {
    const current = await this.#store.readRevision({ signal: this.#context.signal })
    const again = this.revision > 0
    let at = Math.max(1, again ? current : current - historyRevisions)
    let items: KeyValue[]
    try {
      items = await this.#listAt(at)
    } catch (error) {
      if (codeOf(error) !== 'Compacted') throw error
      const details = (error as CodedError).details as { compactRevision?: number } | undefined
      at = Math.min(current, Math.max(details?.compactRevision ?? current, at))
      items = await this.#listAt(at)
    }
    this.#reset(items, at)
    return current
  }

  async #listAt(revision: number): Promise<KeyValue[]> {
    const { signal } = this.#context
    const items: KeyValue[] = []
    const end = prefixEnd(registryPrefix)
    for (let key = registryPrefix; ; ) {
      const page = await this.#store.range({ key, end, revision, limit: listPageKeys }, { signal })
      items.push(...page.items)
      const last = page.items.at(-1)
      if (!page.more || !last) return items
      key = `${last.key}\0`
    }
  }

  #reset(items: readonly KeyValue[], at: number): void {
    const perResource = new Map<ResourceCache, StoredItem[]>()
    this.#unclaimed.clear()
    this.#unclaimedEvents = []
    this.#folded = 0
    for (const item of items) {
      const resourceCache = this.#resourceOf(item.key)
      const stored = resourceCache && this.#itemOf(resourceCache, item)
      if (!resourceCache || !stored) this.#unclaimed.set(item.key, item)
      else {
        const list = perResource.get(resourceCache)
        if (list) list.push(stored)
        else perResource.set(resourceCache, [stored])
      }
    }
    this.#start = at
    for (const resourceCache of this.#resources.values()) resourceCache.replace(perResource.get(resourceCache) ?? [], at)
    this.#advance(at)
  }

  #take({ revision, events }: WatchItem): void {
    const touched = new Set<ResourceCache>()
    for (const event of events) {
      if (!event.item.key.startsWith(registryPrefix)) continue
      const resourceCache = this.#resourceOf(event.item.key)
      if (!resourceCache) this.#keepUnclaimed(event)
      else {
        this.#apply(resourceCache, event)
        touched.add(resourceCache)
      }
    }
    this.#advance(revision)
    for (const resourceCache of touched) resourceCache.notify()
    this.#forget()
  }

  /** Called for everything the store tells, which it does every second, be it that nothing has changed. */
  #forget(): void {
    const now = this.#context.clock.monotonic()
    const last = this.#notes.at(-1)
    if (last && now < last.atMs + forgetEveryMs) return
    this.#notes.push({ atMs: now, revision: this.revision })
    const old = this.#notes.findLastIndex(({ atMs }) => atMs <= now - rememberedMs)
    const note = this.#notes[old]
    if (!note) return
    this.#notes = this.#notes.slice(old + 1)
    for (const resourceCache of this.#resources.values()) resourceCache.forget(note.revision)
  }

  #apply(resourceCache: ResourceCache, { type, item }: StoreEvent): void {
    if (type === 'delete') return resourceCache.delete(item.key, item.modRevision)
    const stored = this.#itemOf(resourceCache, item)
    if (stored) resourceCache.put(stored)
  }

  #advance(revision: number): void {
    if (revision <= this.revision) return
    this.revision = revision
    for (const waiter of this.#waiters) if (waiter.revision <= revision) waiter.settle(true)
  }

  #itemOf(resourceCache: ResourceCache, { key, value, modRevision }: KeyValue): StoredItem | undefined {
    const place = splitKey(key.slice(prefixOf(resourceCache).length), resourceCache.namespaced)
    return place && new StoredItem({ key, ...place }, modRevision, value, resourceCache.form)
  }

  /** The resource cache whose prefix the key has; the longest, as one storage may lie below another. */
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
    this.#unclaimedEvents.push(event)
    if (this.#unclaimedEvents.length <= unclaimedEventsMax * 2) return
    for (const { type, item } of this.#unclaimedEvents.splice(0, unclaimedEventsMax)) {
      this.#folded = item.modRevision
      if (type === 'delete') this.#unclaimed.delete(item.key)
      else this.#unclaimed.set(item.key, item)
    }
  }

  /** Gives a new resource cache the keys below its prefix that nobody had claimed. */
  #claim(resourceCache: ResourceCache): void {
    const mine = (key: string): boolean => this.#resourceOf(key) === resourceCache
    resourceCache.start = Math.max(this.#start, this.#folded)
    for (const item of [...this.#unclaimed.values()].filter(({ key }) => mine(key))) {
      this.#unclaimed.delete(item.key)
      const stored = this.#itemOf(resourceCache, item)
      if (stored) resourceCache.fill(stored)
    }
    const events = this.#unclaimedEvents.filter(({ item }) => mine(item.key))
    if (events.length === 0) return
    this.#unclaimedEvents = this.#unclaimedEvents.filter(({ item }) => !mine(item.key))
    for (const event of events) this.#apply(resourceCache, event)
  }
}
