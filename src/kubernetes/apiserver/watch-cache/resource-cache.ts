/**
 * The watch cache of one resource: its objects, their recent changes, and the watchers.
 *
 * Invariants:
 * 1. `items` is sorted by key and holds each key once.
 * 2. `log` holds every change after revision `start`, in order.
 * 3. A watcher has a cursor into the log and no buffer, so a slow one costs no memory. It gets 410 when its cursor is trimmed away.
 * 4. A waiting watcher's cursor is not updated. It has implicitly skipped all events before `dispatched`.
 * 5. For a key in `unreadable`, `items` keeps the last readable version, if there was one. Only the server's own lookups may use it.
 */

import { assert } from '../../../base/assert.js'
import type { StorageOf } from '../resource/keys.js'
import type { Form } from '../resource/wire-form.js'
import { defaultHistory, type HistoryLimits } from './limits.js'
import type { StoredItem } from './stored-item.js'
import type { Unreadable } from './unreadable.js'
import { type IndexKey, WatcherIndex } from './watcher-index.js'

/** A change to one object. For 'DELETED', `item` is the object's last state with the revision of the deletion. */
export interface CacheEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly revision: number
  readonly item: StoredItem
  readonly previous?: StoredItem
}

/** A watcher's subscription to the log. */
export interface Follower {
  /** The log position of the next unseen event. */
  cursor: number
  /** Whether the event matches the watcher's selectors. */
  readonly matches: (event: CacheEvent) => boolean
  /** Set while the watcher waits. Called on a matching event, when the cache is replaced, and when the kind is retired. */
  wake: (() => void) | undefined
  /** Sends a bookmark, unless the watcher has had one since the last change. Only the informers of Troupe's actors have it. */
  readonly confirm?: (() => void) | undefined
  /** Aborted when the watcher's client has left. */
  readonly signal?: AbortSignal
  /** The actor whose informer is watching. */
  readonly informer?: string | undefined
}

const byKey = (a: { key: string }, b: { key: string }): number => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)

function releaseReplaced({ type, item, previous }: CacheEvent): void {
  previous?.release()
  if (type === 'DELETED') item.release()
}

export class ResourceCache {
  readonly storage: string
  readonly namespaced: boolean
  readonly form: Form
  /** Counts rebuilds. A watch from an earlier generation must end. */
  generation = 0
  /** Bytes of the replaced and deleted versions in the log. */
  historyBytes = 0
  readonly #limits: HistoryLimits
  /** By key. */
  readonly unreadable = new Map<string, Unreadable>()
  #start = 0
  #mayShareStart = false
  #items: StoredItem[] = []
  #log: CacheEvent[] = []
  #first = 0
  #dispatched = 0
  readonly #followers = new WatcherIndex<Follower>()
  readonly #listeners = new Set<(event: CacheEvent) => void>()
  readonly #retired = new WeakSet<object>()

  constructor({ storage, namespaced }: StorageOf, form: Form, start: number, limits: HistoryLimits = defaultHistory) {
    this.#limits = limits
    this.storage = storage
    this.namespaced = namespaced
    this.form = form
    this.beginAt(start)
  }

  /** The oldest revision from which a watch can start. */
  get start(): number {
    return this.#start
  }

  /** Begins the history after a revision whose own changes are unknown. Revision 1 is the empty store, which has none. */
  beginAt(start: number): void {
    this.#start = start
    this.#mayShareStart = start > 1
  }

  /** Whether this revision may have changed several objects that pass the filter. It must not be below `start`. */
  mayBeShared(revision: number, filter: (event: CacheEvent) => boolean = () => true): boolean {
    assert(revision >= this.#start, 'the log reaches back to the revision')
    if (revision === this.#start) return this.#mayShareStart
    const from = this.positionAfter(revision - 1)
    const to = this.positionAfter(revision)
    return to - from > 1 && this.#log.slice(from - this.#first, to - this.#first).filter(filter).length > 1
  }

  get size(): number {
    return this.#items.length
  }

  /** Nothing has changed after this revision. */
  get changedAt(): number {
    return this.#log.at(-1)?.revision ?? this.start
  }

  get followers(): Iterable<Follower> {
    return this.#followers.all
  }

  get(key: string): StoredItem | undefined {
    const item = this.#items[this.#position(key)]
    return item?.key === key ? item : undefined
  }

  /** Returns the items with keys in [from, to), in key order. */
  range(from: string, to: string): StoredItem[] {
    return this.#items.slice(this.#position(from), this.#position(to))
  }

  /** Like range(), for the unreadable values. */
  unreadableIn(from: string, to: string): Unreadable[] {
    return this.unreadable.size === 0 ? [] : [...this.unreadable.values()].filter(({ key }) => key >= from && key < to).sort(byKey)
  }

  /** Like range(), but as of `revision`, which must not be below `start`. */
  rangeAt(from: string, to: string, revision: number): StoredItem[] {
    assert(revision >= this.#start, 'the log reaches back to the revision of a list')
    const then = new Map<string, StoredItem | undefined>()
    for (const { item, previous } of this.#log.slice(this.positionAfter(revision) - this.#first))
      if (item.key >= from && item.key < to && !then.has(item.key)) then.set(item.key, previous)
    if (then.size === 0) return this.range(from, to)
    const items = this.range(from, to).filter((item) => item.revision <= revision)
    for (const item of then.values()) if (item) items.push(item)
    return items.sort(byKey)
  }

  /** The log position after the newest event. */
  get end(): number {
    return this.#first + this.#log.length
  }

  /** Returns undefined if the position has been trimmed or is still in the future. */
  event(position: number): CacheEvent | undefined {
    return this.#log[position - this.#first]
  }

  /** Whether the position has been trimmed from the log. */
  isTrimmed(position: number): boolean {
    return position < this.#first
  }

  /** The position of the first event after `revision`, which must not be below `start`. */
  positionAfter(revision: number): number {
    let low = 0
    let high = this.#log.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#log[middle] as CacheEvent).revision <= revision) low = middle + 1
      else high = middle
    }
    return this.#first + low
  }

  /** Adds an item to the initial state, without logging an event. */
  fill(item: StoredItem): void {
    const at = this.#position(item.key)
    this.#items.splice(at, this.#items[at]?.key === item.key ? 1 : 0, item)
    this.#checkPlace(at, item)
  }

  /** Discards all decoded objects after a schema change. Logs no events. */
  renew(): void {
    this.#items = this.#items.map((item) => item.renewed())
  }

  /** Adds or replaces an item and logs the event. */
  put(item: StoredItem): void {
    const at = this.#position(item.key)
    const found = this.#items[at]
    const previous = found?.key === item.key ? found : undefined
    if (previous) this.#items[at] = item
    else if (at === this.#items.length) this.#items.push(item)
    else this.#items.splice(at, 0, item)
    this.#checkPlace(at, item)
    this.#append({ type: previous ? 'MODIFIED' : 'ADDED', revision: item.revision, item, ...(previous ? { previous } : {}) })
  }

  /** Removes an item and logs the event. An unknown key is ignored. */
  delete(key: string, revision: number): void {
    const at = this.#position(key)
    const previous = this.#items[at]
    if (previous?.key !== key) return
    this.#items.splice(at, 1)
    assert(this.#items[at]?.key !== key, 'a deleted key is gone')
    this.#append({ type: 'DELETED', revision, item: previous.at(revision), previous })
  }

  /** Trims the events up to `revision`, but keeps at least `eventsMin`. */
  trim(revision: number): void {
    const count = Math.min(this.positionAfter(revision) - this.#first, this.#log.length - this.#limits.eventsMin)
    if (count > 0) this.#cut(count)
  }

  /** Drops the oldest changes until half of the history's bytes are freed. */
  halveHistory(): void {
    let count = 0
    for (let freed = 0; freed < this.historyBytes / 2; count++) freed += this.#log[count]?.previous?.size ?? 0
    if (count > 0) this.#cut(count)
  }

  /** Wakes the waiting watchers that new events match. Call it once after a batch of changes. */
  notify(): void {
    if (this.isTrimmed(this.#dispatched)) this.#wakeAll()
    for (this.#dispatched = Math.max(this.#dispatched, this.#first); this.#dispatched < this.end; this.#dispatched++) {
      const event = this.event(this.#dispatched) as CacheEvent
      this.#followers.forCandidates(event.item, event.previous, (follower) => {
        if (follower.wake && follower.cursor <= this.#dispatched && follower.matches(event)) follower.wake()
      })
      releaseReplaced(event)
    }
    assert(this.#dispatched === this.end, 'every event has been offered to the watchers')
  }

  follow(follower: Follower, key: IndexKey | undefined): { cancel(): void } {
    return this.#followers.add(follower, key)
  }

  /** Ends a watcher's wait, and moves its cursor past the events that did not match. */
  resume(follower: Follower): void {
    if (follower.wake) follower.cursor = Math.max(follower.cursor, this.#dispatched)
    follower.wake = undefined
    assert(follower.cursor <= this.end, 'a cursor is never ahead of the log')
  }

  listen(listener: (event: CacheEvent) => void): { cancel(): void } {
    this.#listeners.add(listener)
    return { cancel: () => void this.#listeners.delete(listener) }
  }

  /** Replaces everything and ends all watches. History begins again at `start`. Returns the differences, for publish(). */
  replace(items: StoredItem[], start: number): CacheEvent[] {
    const old = new Map(this.#items.map((item) => [item.key, item]))
    this.#items = items.sort(byKey)
    const differences: CacheEvent[] = []
    for (const item of items) {
      const previous = old.get(item.key)
      old.delete(item.key)
      if (previous !== item)
        differences.push({ type: previous ? 'MODIFIED' : 'ADDED', revision: item.revision, item, ...(previous ? { previous } : {}) })
    }
    for (const previous of old.values()) differences.push({ type: 'DELETED', revision: start, item: previous.at(start), previous })
    this.restartHistory(start)
    this.beginAt(start)
    assert(this.#log.length === 0 && this.changedAt === start, 'no event from before a rebuild is left')
    return differences
  }

  /** Ends all watches, and lets none start before `start`. */
  restartHistory(start: number): void {
    this.#first = this.#dispatched = this.end
    this.#log = []
    this.historyBytes = 0
    this.#start = start
    this.#mayShareStart = false
    this.generation++
    this.#wakeAll()
  }

  /** Ends the watches that use this Kind object, after its CRD was changed or deleted. */
  retire(kind: object): void {
    this.#retired.add(kind)
    this.#wakeAll()
  }

  isRetired(kind: object): boolean {
    return this.#retired.has(kind)
  }

  #wakeAll(): void {
    for (const follower of this.#followers.all) follower.wake?.()
  }

  #append(event: CacheEvent): void {
    assert(event.revision >= this.changedAt, 'the log is in the order of revisions')
    assert((event.type === 'ADDED') === (event.previous === undefined), 'only an added object has no previous state')
    this.#log.push(event)
    this.historyBytes += event.previous?.size ?? 0
    // Trimming half at a time keeps the amortized cost per event constant.
    if (this.#log.length >= this.#limits.eventsMax * 2) this.#cut(this.#limits.eventsMax)
    assert(this.#log.length < this.#limits.eventsMax * 2, 'the log stays within its limit')
    assert(this.#log.at(-1) === event, 'a new event is not trimmed at once')
    this.publish(event)
  }

  /** Drops the `count` oldest events. */
  #cut(count: number): void {
    assert(count > 0 && count <= this.#log.length, 'only events of the log are dropped')
    const { revision } = this.#log[count - 1] as CacheEvent
    this.#mayShareStart = this.mayBeShared(revision)
    this.#start = revision
    const gone = this.#log.splice(0, count)
    this.#first += gone.length
    for (const event of gone) {
      this.historyBytes -= event.previous?.size ?? 0
      // A watcher may have decoded them again since notify().
      releaseReplaced(event)
    }
    assert(this.#log.length > 0 ? this.historyBytes >= 0 : this.historyBytes === 0, "the history's bytes are those of the log")
  }

  publish(event: CacheEvent): void {
    for (const listener of this.#listeners) listener(event)
  }

  /** Asserts invariant 1 around an item that has just been stored at this index. */
  #checkPlace(at: number, item: StoredItem): void {
    const before = at > 0 ? this.#items[at - 1] : undefined
    const after = this.#items[at + 1]
    assert(this.#items[at] === item, 'an item is stored at its position')
    assert(!before || before.key < item.key, 'the previous item has a lower key')
    assert(!after || after.key > item.key, 'the next item has a higher key')
  }

  /** Binary search: the index at which the key is or would be inserted. */
  #position(key: string): number {
    let low = 0
    let high = this.#items.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#items[middle] as StoredItem).key < key) low = middle + 1
      else high = middle
    }
    return low
  }
}
