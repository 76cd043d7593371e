/**
 * watch: the events of a kind from a revision on, through a selection. A watcher reads the resource cache's log at its own pace;
 * one that falls out of the log ends with 410 Expired and lists again, and nobody else notices.
 *
 *   initial     sendInitialEvents, which is implied by a resourceVersion that is unset or 0: ADDED for everything there is
 *   following   the log from its place on; BOOKMARK about every minute and two seconds before the end
 *   ended       timeoutSeconds, the client's leaving, the server's stop, another definition of a custom resource, or 410
 */

import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { expired } from '../../api/meta/status.js'
import type { Timer } from '../../base/clock.js'
import { Feed, later, over } from '../../base/feed.js'
import type { Context } from '../../kernel/context.js'
import { prefixEnd } from '../../store/client.js'
import type { Converter } from '../custom-resources/converter.js'
import { type ApiServerMutant, mutated } from '../mutants.js'
import type { Answer, ResourceTarget, ServedEvent } from '../pipeline/request.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { CacheEvent, Follower, ResourceCache } from '../watch-cache/resource-cache.js'
import { type StoredItem, serve } from '../watch-cache/stored-item.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { IndexKey } from '../watch-cache/watcher-index.js'
import { prefixOf } from './keys.js'
import { type ListOptions, parseListOptions, parseResourceVersion } from './list-options.js'
import { present } from './present.js'
import type { Reader } from './read.js'
import { type Selection, selectionOf } from './selection.js'

/** A watch without timeoutSeconds ends after this long, up to twice as long at random (--min-request-timeout). */
const watchMsMin = 1_800_000
const bookmarkEveryMs = 60_000
const bookmarkBeforeEndMs = 2_000
/** Events handed on at once. */
const batchEventsMax = 500

export interface Watching {
  readonly context: Context
  readonly watchCache: WatchCache
  readonly reader: Reader
  readonly converter: Pick<Converter, 'prepare'>
  /** Default 1800 (World). */
  readonly watchSecondsMin?: number | undefined
  readonly mutants?: readonly ApiServerMutant[] | undefined
}

/** Throws 400, 422 and 504 for options that cannot be; all that goes wrong later is thrown by the events. */
export async function watch(world: Watching, target: ResourceTarget, query: URLSearchParams, signal: AbortSignal): Promise<Answer> {
  const { kind, namespace, name } = target
  const options = parseListOptions(query, true)
  const fieldSelector = name === '' ? options.fieldSelector : [options.fieldSelector, `metadata.name=${name}`].filter(Boolean).join(',')
  const selection = selectionOf(kind, options.labelSelector, fieldSelector)
  const { resourceVersion, sendInitialEvents: initial = false } = options
  // A watch from "now" without the initial state needs to know what now is.
  if (resourceVersion === '' || (initial && resourceVersion !== '0')) await world.reader.fresh(resourceVersion, { signal })
  if (initial && kind.versions?.webhook) {
    const prefix = prefixOf(kind, namespace)
    const pending = (): Promise<void> | undefined =>
      world.converter.prepare(kind, world.watchCache.resource(kind).range(prefix, prefixEnd(prefix)))
    for (let next = pending(); next; next = pending()) await next
  }
  return { type: 'watch', kind, events: new Watch(world, { kind, namespace, options, selection, initial, signal }) }
}

interface WatchSettings {
  readonly kind: Kind
  readonly namespace: string
  readonly options: ListOptions
  readonly selection: Selection
  readonly initial: boolean
  readonly signal: AbortSignal
}

type Batch = readonly ServedEvent[]

/** What a watch holds on to once it is read. */
interface Following {
  readonly follower: Follower
  readonly initial: Iterator<Batch>
  cancel(): void
}

interface Beginning {
  /** Emptied when it is read, so that a long watch does not keep old objects alive. */
  readonly snapshot: StoredItem[]
  readonly revision: number
  readonly generation: number
  /** Place in the log; absent when it must be looked for. */
  readonly place?: number
}

class Watch extends Feed<Batch> {
  readonly #world: Watching
  readonly #settings: WatchSettings
  readonly #resourceCache: ResourceCache
  readonly #prefix: string
  /** Nothing up to this revision is told. */
  readonly #after: number
  /** The state that the watch begins with: taken when it is asked for, not when it is first read. */
  readonly #begin: Beginning
  #following: Following | undefined
  #due: 'bookmark' | 'last-bookmark' | 'end' | undefined
  #wake: (() => void) | undefined
  #hasWaited = false
  #judged: { readonly event: CacheEvent; readonly told: ServedEvent | undefined } | undefined
  /** A webhook's work on the next events, or what came of it when it failed. */
  #conversion: Promise<void> | Error | undefined

  constructor(world: Watching, settings: WatchSettings) {
    super()
    this.#world = world
    this.#settings = settings
    this.#resourceCache = world.watchCache.resource(settings.kind)
    this.#prefix = prefixOf(settings.kind, settings.namespace)
    const after = settings.initial ? 0 : parseResourceVersion(settings.options.resourceVersion)
    this.#after = after > 0 && mutated(world.mutants, 'watch-before-its-list') ? Math.max(1, this.#resourceCache.start, after - 30) : after
    const resourceCache = this.#resourceCache
    this.#begin = {
      snapshot: settings.initial ? resourceCache.range(this.#prefix, prefixEnd(this.#prefix)) : [],
      revision: world.watchCache.revision,
      generation: resourceCache.generation,
      ...(this.#after === 0 || mutated(world.mutants, 'watch-from-now') ? { place: resourceCache.end } : {}),
    }
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    const { follower, initial } = (this.#following ??= this.#follow())
    this.#resourceCache.resume(follower)
    const beginning = initial.next()
    if (!beginning.done) return beginning.value
    if (this.#hasWaited && mutated(this.#world.mutants, 'watch-goes-back'))
      follower.cursor = Math.max(this.#begin.place ?? this.#place(), follower.cursor - 2)
    this.#hasWaited = false
    for (;;) {
      if (this.#settings.signal.aborted || this.#world.context.signal.aborted || this.#resourceCache.isRetired(this.#settings.kind))
        return over
      if (this.#resourceCache.generation !== this.#begin.generation) throw expired('too old resource version: the watch cache was rebuilt')
      const end = this.#told(follower)
      if (end === undefined) return this.#wait(wake)
      const batch = this.#batch(follower, end)
      if (batch.length > 0) return batch
      if (follower.cursor < this.#resourceCache.end) continue
      if (this.#due === 'end') return over
      if (this.#due === undefined) return this.#wait(wake, follower)
      this.#due = undefined
      if (this.#settings.options.allowWatchBookmarks) return [this.#bookmark(this.#world.watchCache.revision, false)]
    }
  }

  close(): void {
    this.#following?.cancel()
  }

  /** Throws 410 when the place to begin at is forgotten. */
  #follow(): Following {
    const { signal, kind } = this.#settings
    const follower: Follower = {
      cursor: this.#begin.place ?? this.#place(),
      // What a webhook has still to convert cannot be judged yet.
      concerns: kind.versions?.webhook ? () => true : (event) => this.#eventOf(event) !== undefined,
      wake: undefined,
    }
    const following = this.#resourceCache.follow(follower, indexKeyOf(this.#settings))
    const wake = (): void => this.#wake?.()
    const timers = this.#timers(wake)
    signal.addEventListener('abort', wake, { once: true })
    const stopping = onStop(this.#world.context.signal, wake)
    return {
      follower,
      initial: this.#initialEvents(),
      cancel() {
        following.cancel()
        for (const timer of timers) timer.cancel()
        signal.removeEventListener('abort', wake)
        stopping.cancel()
      },
    }
  }

  *#initialEvents(): Generator<Batch, void, void> {
    const { kind, options, selection } = this.#settings
    const { snapshot, revision } = this.#begin
    const batch: ServedEvent[] = []
    let bytes = 0
    for (const item of snapshot) {
      if (!selection.matches(item)) continue
      batch.push({ type: 'ADDED', served: present(kind, item) })
      bytes += item.size
      if (!isFull(batch, bytes)) continue
      yield batch.splice(0)
      bytes = 0
    }
    snapshot.length = 0
    if (batch.length > 0) yield batch
    if (options.sendInitialEvents && options.allowWatchBookmarks) yield [this.#bookmark(revision, true)]
  }

  /** Where a watch after this revision begins. Throws 410 when that is forgotten. */
  #place(): number {
    if (this.#world.watchCache.wasLost(this.#after))
      throw expired(`resource version ${this.#after} was lost when the store was rolled back`)
    if (this.#after < this.#resourceCache.start) throw expired(`too old resource version: ${this.#after} (${this.#resourceCache.start})`)
    return this.#resourceCache.placeAfter(this.#after)
  }

  /** The place up to which events can be told; undefined while a webhook converts the next ones. Throws an ApiError 500. */
  #told({ cursor }: Follower): number | undefined {
    const { kind } = this.#settings
    if (!kind.versions?.webhook) return this.#resourceCache.end
    if (this.#conversion instanceof Error) throw this.#conversion
    if (this.#conversion) return undefined
    const end = Math.min(this.#resourceCache.end, cursor + batchEventsMax)
    const items: StoredItem[] = []
    for (let at = cursor; at < end; at++) {
      const event = this.#resourceCache.event(at)
      if (event) items.push(event.item, ...(event.previous ? [event.previous] : []))
    }
    const pending = this.#world.converter.prepare(kind, items)
    if (!pending) return end
    const done = (failure?: Error): void => {
      this.#conversion = failure
      this.#wake?.()
    }
    this.#conversion = pending.then(() => done(), done)
    return undefined
  }

  /** The next events up to a place that concern this watch. Throws 410 when its own is forgotten. */
  #batch(follower: Follower, end: number): ServedEvent[] {
    const batch: ServedEvent[] = []
    for (let bytes = 0; follower.cursor < end && !isFull(batch, bytes); follower.cursor++) {
      if (this.#resourceCache.forgotten(follower.cursor)) throw expired('too old resource version: the watch fell too far behind')
      const event = this.#eventOf(this.#resourceCache.event(follower.cursor) as CacheEvent)
      if (event) batch.push(event)
      bytes += event?.served.size ?? 0
    }
    return batch
  }

  /** What the watcher is told of an event; asked twice in a row: to be woken, and when it comes. */
  #eventOf(event: CacheEvent): ServedEvent | undefined {
    if (event !== this.#judged?.event) this.#judged = { event, told: this.#judge(event) }
    return this.#judged.told
  }

  /** An object that leaves the selection is DELETED, one that enters it ADDED. */
  #judge({ type, revision, item, previous }: CacheEvent): ServedEvent | undefined {
    const { kind, namespace, selection } = this.#settings
    if (namespace !== '' && item.namespace !== namespace) return undefined
    // A watch from a revision that is still to come says nothing until then.
    if (revision <= this.#after) return undefined
    const now = type !== 'DELETED' && selection.matches(item)
    const before = previous !== undefined && selection.matches(previous)
    if (now)
      return {
        type: before && !mutated(this.#world.mutants, 'watch-modified-as-added') ? 'MODIFIED' : 'ADDED',
        served: present(kind, item),
      }
    if (!before) return undefined
    return { type: 'DELETED', served: present(kind, type === 'DELETED' ? item : leaving(previous as StoredItem, revision)) }
  }

  #bookmark(revision: number, initialEnd: boolean): ServedEvent {
    const { kind } = this.#settings
    const object = {
      kind: kind.kind,
      apiVersion: apiVersionOf(kind),
      metadata: { resourceVersion: String(revision), ...(initialEnd ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}) },
    }
    return { type: 'BOOKMARK', served: serve(object as unknown as KubeObject) }
  }

  #timers(wake: () => void): Timer[] {
    const { clock, random } = this.#world.context
    const { timeoutSeconds } = this.#settings.options
    const { watchSecondsMin } = this.#world
    const leastMs = watchSecondsMin === undefined ? watchMsMin : watchSecondsMin * 1000
    const totalMs = timeoutSeconds !== undefined && timeoutSeconds > 0 ? timeoutSeconds * 1000 : leastMs * (1 + random.float())
    const set = (due: 'bookmark' | 'last-bookmark' | 'end') => () => {
      if (this.#due !== 'end') this.#due = due
      wake()
    }
    return [
      clock.every(bookmarkEveryMs, set('bookmark')),
      clock.after(totalMs, set('end')),
      ...(totalMs > bookmarkBeforeEndMs ? [clock.after(totalMs - bookmarkBeforeEndMs, set('last-bookmark'))] : []),
    ]
  }

  /** Until a timer is due or the watch has to end, and until an event concerns the follower if one is given. */
  #wait(wake: () => void, follower?: Follower): typeof later {
    this.#judged = undefined
    const once = (): void => {
      if (follower) this.#resourceCache.resume(follower)
      this.#wake = undefined
      wake()
    }
    if (follower) follower.wake = once
    this.#wake = once
    this.#hasWaited = true
    return later
  }
}

const isFull = (batch: Batch, bytes: number): boolean => batch.length >= batchEventsMax || bytes >= cacheLimits.chunkBytes

function indexKeyOf({ selection: { name, nodeName }, namespace }: WatchSettings): IndexKey | undefined {
  if (name !== undefined) return { field: 'name', value: name }
  if (nodeName !== undefined) return { field: 'nodeName', value: nodeName }
  return namespace === '' ? undefined : { field: 'namespace', value: namespace }
}

/** The object as its leaving is told: as it was, at the revision of the change; made once for all watchers. */
function leaving(previous: StoredItem, revision: number): StoredItem {
  const known = left.get(previous)
  if (known?.revision === revision) return known
  const item = previous.at(revision)
  left.set(previous, item)
  return item
}
const left = new WeakMap<StoredItem, StoredItem>()

/** Everybody who waits for the server's stop, behind one listener: there may be thousands. */
const stops = new WeakMap<AbortSignal, Set<() => void>>()

function onStop(signal: AbortSignal, wake: () => void): { cancel(): void } {
  let waiting = stops.get(signal)
  if (!waiting) {
    const all = new Set<() => void>()
    waiting = all
    stops.set(signal, all)
    signal.addEventListener('abort', () => wakeAll(all), { once: true })
  }
  waiting.add(wake)
  return { cancel: () => void waiting.delete(wake) }
}

function wakeAll(waiting: ReadonlySet<() => void>): void {
  for (const wake of [...waiting]) wake()
}
