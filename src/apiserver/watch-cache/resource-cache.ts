/**
 * The watch cache of one resource: its objects, their recent changes, and the watchers.
 *
 * Invariants:
 * 1. `items` is sorted by key and holds each key once.
 * 2. `log` holds every change after revision `start`, in order.
 * 3. A watcher has a cursor into the log and no buffer, so a slow one costs no memory. It gets 410 when its cursor is trimmed away.
 * 4. A waiting watcher's cursor is not updated. It has implicitly skipped all events before `dispatched`.
 */

import type { StorageOf } from '../resource/keys.js'
import type { Form } from '../resource/wire-form.js'
import type { StoredItem } from './stored-item.js'
import { type IndexKey, WatcherIndex } from './watcher-index.js'

/** A change of one object. For 'DELETED' `item` is the last object with the revision of its deletion. */
export interface CacheEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly revision: number
  readonly item: StoredItem
  readonly previous?: StoredItem
}

/** Somebody who follows the log. */
export interface Follower {
  /** The place in the log of the next event it has not seen. */
  cursor: number
  /** Whether it has something to say about this event. */
  readonly concerns: (event: CacheEvent) => boolean
  /** Set while it waits: called when an event concerns it, or when the resource cache was replaced or the kind retired. */
  wake: (() => void) | undefined
}

/** Changes of one kind that are remembered for watchers that come back, however young they are. */
export const historyEventsMax = 4_096
/** And however old they are, as upstream's watch cache has it. */
const historyEventsMin = 100

const byKey = (a: StoredItem, b: StoredItem): number => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)

export class ResourceCache {
  readonly storage: string
  readonly namespaced: boolean
  readonly form: Form
  /** Watches can start after any revision from here on. */
  start: number
  /** Counts rebuilds: a watcher of an earlier one must end. */
  generation = 0
  /** Bytes of the replaced and deleted versions in the log. */
  historyBytes = 0
  #items: StoredItem[] = []
  #log: CacheEvent[] = []
  #first = 0
  #dispatched = 0
  readonly #followers = new WatcherIndex<Follower>()
  readonly #listeners = new Set<(event: CacheEvent) => void>()
  readonly #retired = new WeakSet<object>()

  constructor({ storage, namespaced }: StorageOf, form: Form, start: number) {
    this.storage = storage
    this.namespaced = namespaced
    this.form = form
    this.start = start
  }

  get size(): number {
    return this.#items.length
  }

  get(key: string): StoredItem | undefined {
    const item = this.#items[this.#position(key)]
    return item?.key === key ? item : undefined
  }

  /** The items from `from` (included) to `to` (excluded), in order of key. */
  range(from: string, to: string): StoredItem[] {
    return this.#items.slice(this.#position(from), this.#position(to))
  }

  /** The same range as it was at `revision`, which must not be below `start`. */
  rangeAt(from: string, to: string, revision: number): StoredItem[] {
    const then = new Map<string, StoredItem | undefined>()
    for (const { item, previous } of this.#log.slice(this.placeAfter(revision) - this.#first))
      if (item.key >= from && item.key < to && !then.has(item.key)) then.set(item.key, previous)
    if (then.size === 0) return this.range(from, to)
    const items = this.range(from, to).filter((item) => item.revision <= revision)
    for (const item of then.values()) if (item) items.push(item)
    return items.sort(byKey)
  }

  /** The place after the newest event. */
  get end(): number {
    return this.#first + this.#log.length
  }

  /** The event at a place; undefined when it is forgotten or has not come yet. */
  event(place: number): CacheEvent | undefined {
    return this.#log[place - this.#first]
  }

  /** Whether the event at this place is no longer known. */
  forgotten(place: number): boolean {
    return place < this.#first
  }

  /** The place of the first event after `revision`, which must not be below `start`. */
  placeAfter(revision: number): number {
    let low = 0
    let high = this.#log.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#log[middle] as CacheEvent).revision <= revision) low = middle + 1
      else high = middle
    }
    return this.#first + low
  }

  /** The events of one key after `revision`, oldest first; undefined when they may be forgotten. */
  eventsOf(key: string, revision: number): CacheEvent[] | undefined {
    if (revision < this.start) return undefined
    return this.#log.slice(this.placeAfter(revision) - this.#first).filter(({ item }) => item.key === key)
  }

  /** Takes the object in without an event: the state that the log starts from. */
  fill(item: StoredItem): void {
    const at = this.#position(item.key)
    this.#items.splice(at, this.#items[at]?.key === item.key ? 1 : 0, item)
  }

  /** Has every object read again from what is stored: its schema is another. Nobody is told. */
  renew(): void {
    this.#items = this.#items.map((item) => item.renewed())
  }

  /** Takes a new value of an object in. */
  put(item: StoredItem): void {
    const at = this.#position(item.key)
    const found = this.#items[at]
    const previous = found?.key === item.key ? found : undefined
    if (previous) this.#items[at] = item
    else if (at === this.#items.length) this.#items.push(item)
    else this.#items.splice(at, 0, item)
    this.#append({ type: previous ? 'MODIFIED' : 'ADDED', revision: item.revision, item, ...(previous ? { previous } : {}) })
  }

  /** Takes a deletion in; of an unknown key it is ignored. */
  delete(key: string, revision: number): void {
    const at = this.#position(key)
    const previous = this.#items[at]
    if (previous?.key !== key) return
    this.#items.splice(at, 1)
    this.#append({ type: 'DELETED', revision, item: previous.at(revision), previous })
  }

  /** Forgets the changes up to a revision, but for the last few. */
  forget(revision: number): void {
    const count = Math.min(this.placeAfter(revision) - this.#first, this.#log.length - historyEventsMin)
    if (count > 0) this.#cut(count)
  }

  /** Drops the oldest changes until half of the history's bytes are freed. */
  halveHistory(): void {
    let count = 0
    for (let freed = 0; freed < this.historyBytes / 2; count++) freed += this.#log[count]?.previous?.size ?? 0
    if (count > 0) this.#cut(count)
  }

  /** Wakes the waiting followers that new events concern. Called once after a batch of changes. */
  notify(): void {
    if (this.forgotten(this.#dispatched)) this.#wakeAll()
    for (this.#dispatched = Math.max(this.#dispatched, this.#first); this.#dispatched < this.end; this.#dispatched++) {
      const event = this.event(this.#dispatched) as CacheEvent
      this.#followers.forCandidates(event.item, event.previous, (follower) => {
        if (follower.wake && follower.cursor <= this.#dispatched && follower.concerns(event)) follower.wake()
      })
      event.previous?.release()
      if (event.type === 'DELETED') event.item.release()
    }
  }

  follow(follower: Follower, key: IndexKey | undefined): { cancel(): void } {
    return this.#followers.add(follower, key)
  }

  /** Ends a follower's wait, and moves its cursor past the events that did not concern it. */
  resume(follower: Follower): void {
    if (follower.wake) follower.cursor = Math.max(follower.cursor, this.#dispatched)
    follower.wake = undefined
  }

  listen(listener: (event: CacheEvent) => void): { cancel(): void } {
    this.#listeners.add(listener)
    return { cancel: () => void this.#listeners.delete(listener) }
  }

  /** Replaces everything and ends all watches. History begins again at `start`. Returns the differences, for publish(). */
  replace(items: StoredItem[], start: number): CacheEvent[] {
    const old = new Map(this.#items.map((item) => [item.key, item]))
    this.#items = items.sort(byKey)
    this.#first = this.#dispatched = this.end
    this.#log = []
    this.historyBytes = 0
    this.start = start
    this.generation++
    const differences: CacheEvent[] = []
    for (const item of items) {
      const previous = old.get(item.key)
      old.delete(item.key)
      if (previous !== item)
        differences.push({ type: previous ? 'MODIFIED' : 'ADDED', revision: item.revision, item, ...(previous ? { previous } : {}) })
    }
    for (const previous of old.values()) differences.push({ type: 'DELETED', revision: start, item: previous.at(start), previous })
    this.#wakeAll()
    return differences
  }

  /** Has those end who watch by this kind: its objects are read by another one now, or by none. */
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
    this.#log.push(event)
    this.historyBytes += event.previous?.size ?? 0
    // Cut by halves so that forgetting costs the same, whatever the size.
    if (this.#log.length >= historyEventsMax * 2) this.#cut(historyEventsMax)
    this.publish(event)
  }

  /** Forgets so many changes. */
  #cut(count: number): void {
    const gone = this.#log.splice(0, count)
    this.#first += gone.length
    for (const { previous } of gone) this.historyBytes -= previous?.size ?? 0
    this.start = (gone.at(-1) as CacheEvent).revision
  }

  /** Calls the listeners. */
  publish(event: CacheEvent): void {
    for (const listener of this.#listeners) listener(event)
  }

  /** Where the key is or would be. */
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
