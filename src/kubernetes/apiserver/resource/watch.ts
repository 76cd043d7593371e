/**
 * Handles watch: streams a kind's events after a revision, filtered by selectors. Each watcher reads the resource cache's event log at its
 * own pace. One that falls off the end of the log gets 410 Expired and relists, without affecting other watchers.
 *
 * A watch has three phases:
 *   initial     An ADDED event for each existing object, if sendInitialEvents is set or resourceVersion is unset or 0.
 *   following   Events from the log, with a BOOKMARK about every minute and two seconds before the timeout.
 *   ended       By timeoutSeconds, a client disconnect, server shutdown, a change of the CRD, or a 410.
 *
 * A watch from a resourceVersion misses nothing, or gets 410. That is the case if the version is too old, if the store does not have it,
 * or if several of the watched objects share it, because the client may then have seen only the first (distinct-versions.ts).
 */

import { assert, defined } from '../../../base/assert.js'
import type { Timer } from '../../../base/clock.js'
import { Feed, later, over } from '../../../base/feed.js'
import type { Context } from '../../../kernel/context.js'
import { prefixEnd } from '../../../store/client.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { expired } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { Converter } from '../custom-resources/converter.js'
import type { HandlerResult, ResourceTarget, ServedEvent } from '../pipeline/request.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { CacheEvent, Follower, ResourceCache } from '../watch-cache/resource-cache.js'
import { type StoredItem, serve } from '../watch-cache/stored-item.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { IndexKey } from '../watch-cache/watcher-index.js'
import { prefixOf } from './keys.js'
import { type ListOptions, parseListOptions, parseResourceVersion } from './list-options.js'
import { present } from './present.js'
import { keyRange, type Reader } from './read.js'
import { type Selection, selectionOf } from './selection.js'
import type { WakeBatcher } from './wake-batcher.js'

/** A watch without timeoutSeconds ends after a random time between this and twice this (--min-request-timeout). */
const watchMsMin = 1_800_000
const bookmarkEveryMs = 60_000
const bookmarkBeforeEndMs = 2_000
/** The maximum number of events per batch. */
const batchEventsMax = 500

export interface WatchScope {
  readonly registry: Registry
  readonly context: Context
  readonly watchCache: WatchCache
  readonly reader: Reader
  readonly converter: Pick<Converter, 'prepare'>
  readonly wakeBatcher: WakeBatcher
  /** Default: 1800. */
  readonly watchSecondsMin?: number | undefined
}

/** Throws 400, 422 or 504 if the watch cannot start. Later errors are thrown by the event feed. */
export async function watch(
  scope: WatchScope,
  target: ResourceTarget,
  query: URLSearchParams,
  signal: AbortSignal,
  informer?: string,
  interest?: Selection['matches'],
): Promise<HandlerResult> {
  const { kind, namespace, name } = target
  const hasWatchList = isGateOn('WatchList', scope.registry.gates)
  const parsed = parseListOptions(query, true, hasWatchList)
  // Without the feature, a watch still begins with the existing objects, but no bookmark marks their end.
  const options = hasWatchList ? parsed : { ...parsed, sendInitialEvents: undefined }
  const fieldSelector = name === '' ? options.fieldSelector : [options.fieldSelector, `metadata.name=${name}`].filter(Boolean).join(',')
  const selection = selectionOf(kind, options.labelSelector, fieldSelector)
  const { resourceVersion, sendInitialEvents: initial = false } = parsed
  // A watch from the most recent state, or with initial events at a given revision, waits for the cache to catch up.
  if (resourceVersion === '' || (initial && resourceVersion !== '0')) await scope.reader.fresh(resourceVersion, { signal })
  // Otherwise a bookmark could name an older revision than the client's.
  else if (resourceVersion !== '0') await scope.reader.follow(parseResourceVersion(resourceVersion), { signal })
  if (initial) await scope.reader.leaveSharedRevision(kind, { signal })
  if (initial && kind.versions?.webhook) {
    const prefix = prefixOf(kind, namespace)
    const pending = (): Promise<void> | undefined =>
      scope.converter.prepare(kind, scope.watchCache.resource(kind).range(prefix, prefixEnd(prefix)))
    for (let next = pending(); next; next = pending()) await next
  }
  if (initial) scope.reader.checkReadable(kind, ...keyRange(target, selection))
  const isWatchList = options.sendInitialEvents === true && options.allowWatchBookmarks
  const isCompressible = isWatchList && isGateOn('WatchListCompression', scope.registry.gates)
  return {
    type: 'watch',
    kind,
    isCompressible,
    events: new Watch(scope, { kind, namespace, options, selection, initial, signal, informer, interest }),
  }
}

interface WatchSettings {
  readonly kind: Kind
  readonly namespace: string
  readonly options: ListOptions
  readonly selection: Selection
  readonly initial: boolean
  readonly signal: AbortSignal
  /** The name of the actor, if the watcher is an informer in one of Troupe's. */
  readonly informer: string | undefined
  /** A change is sent only if this accepts the object before or after it. Unlike a selector, it does not alter the event's type. */
  readonly interest: Selection['matches'] | undefined
}

type Batch = readonly ServedEvent[]

/** The state of a watch, created at its first read. */
interface Subscription {
  readonly follower: Follower
  readonly initial: Iterator<Batch>
  cancel(): void
}

interface StartState {
  /** Emptied when it is read, so that a long watch does not keep old objects alive. */
  readonly snapshot: StoredItem[]
  readonly revision: number
  readonly generation: number
  /** The starting position in the log. If absent, it is looked up by revision. */
  readonly position?: number
}

class Watch extends Feed<Batch> {
  readonly #scope: WatchScope
  readonly #settings: WatchSettings
  readonly #resourceCache: ResourceCache
  readonly #prefix: string
  /** Events up to this revision are skipped. */
  readonly #after: number
  /** The starting state, captured when the request arrives and not at the first read. */
  readonly #begin: StartState
  #following: Subscription | undefined
  #due: 'bookmark' | 'last-bookmark' | 'end' | undefined
  /** The revision of the last bookmark, or 0. */
  #confirmed = 0
  #wake: (() => void) | undefined
  #lastEvaluated: { readonly event: CacheEvent; readonly result: ServedEvent | undefined } | undefined
  /** A pending webhook conversion of the next events, or its error. */
  #conversion: Promise<void> | Error | undefined

  constructor(scope: WatchScope, settings: WatchSettings) {
    super()
    this.#scope = scope
    this.#settings = settings
    this.#resourceCache = scope.watchCache.resource(settings.kind)
    this.#prefix = prefixOf(settings.kind, settings.namespace)
    this.#after = settings.initial ? 0 : parseResourceVersion(settings.options.resourceVersion)
    const resourceCache = this.#resourceCache
    this.#begin = {
      snapshot: settings.initial ? resourceCache.range(this.#prefix, prefixEnd(this.#prefix)) : [],
      revision: scope.watchCache.revision,
      generation: resourceCache.generation,
      ...(this.#after === 0 ? { position: resourceCache.end } : {}),
    }
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    const { follower, initial } = (this.#following ??= this.#follow())
    this.#resourceCache.resume(follower)
    const beginning = initial.next()
    if (!beginning.done) return beginning.value
    for (;;) {
      if (this.#settings.signal.aborted || this.#scope.context.signal.aborted || this.#resourceCache.isRetired(this.#settings.kind))
        return over
      if (this.#resourceCache.generation !== this.#begin.generation) throw expired('too old resource version: the watch cache was rebuilt')
      const end = this.#sendableEnd(follower)
      if (end === undefined) return this.#wait(wake)
      const batch = this.#batch(follower, end)
      if (batch.length > 0) return batch
      if (follower.cursor < this.#resourceCache.end) continue
      assert(follower.cursor === this.#resourceCache.end, 'a watch has sent every event before it waits, ends or sends a bookmark')
      if (this.#due === 'end') return over
      if (this.#due === undefined) return this.#wait(wake, follower)
      this.#due = undefined
      if (this.#settings.options.allowWatchBookmarks) return [this.#bookmark(this.#scope.watchCache.revision, false)]
    }
  }

  close(): void {
    this.#following?.cancel()
  }

  /** Throws 410 if the starting position has been trimmed from the log. */
  #follow(): Subscription {
    const { signal, kind } = this.#settings
    const follower: Follower = {
      cursor: this.#begin.position ?? this.#startPosition(),
      // Selectors cannot be evaluated before webhook conversion, so every event wakes the watcher.
      matches: kind.versions?.webhook ? () => true : (event) => this.#eventOf(event) !== undefined,
      wake: undefined,
      signal,
      informer: this.#settings.informer,
      confirm: this.#settings.informer ? () => this.#confirm() : undefined,
    }
    const following = this.#resourceCache.follow(follower, indexKeyOf(this.#settings))
    const wake = (): void => this.#wake?.()
    const timers = this.#timers(wake)
    signal.addEventListener('abort', wake, { once: true })
    const stopping = onStop(this.#scope.context.signal, wake)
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

  /** Schedules a bookmark, unless the watcher already knows that it has received the resource's latest change. */
  #confirm(): void {
    // A revision can have several events, so resuming from #after only proves to the watcher that it has everything up to #after - 1.
    if (Math.max(this.#confirmed, this.#after - 1) >= this.#resourceCache.changedAt) return
    this.#due ??= 'bookmark'
    this.#wake?.()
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

  /** Returns the log position of the first event after #after. Throws 410 if the watch cannot start there. */
  #startPosition(): number {
    if (this.#after > this.#begin.revision || this.#scope.watchCache.wasLost(this.#after))
      throw expired(`resource version ${this.#after} is not in the store's history: it was lost in a restore, or never existed`)
    if (this.#after < this.#resourceCache.start) throw expired(`too old resource version: ${this.#after} (${this.#resourceCache.start})`)
    if (this.#isSharedVersion()) throw expired(`cannot resume from resource version ${this.#after}: several objects may share it`)
    const position = this.#resourceCache.positionAfter(this.#after)
    const skipped = this.#resourceCache.event(position - 1)
    const first = this.#resourceCache.event(position)
    assert(!skipped || skipped.revision <= this.#after, 'a watch skips no event after its resourceVersion')
    assert(!first || first.revision > this.#after, 'a watch repeats no event up to its resourceVersion')
    return position
  }

  /** Whether revision #after may have several events for this client, which may then have received only some of them. */
  #isSharedVersion(): boolean {
    const { kind, namespace, selection } = this.#settings
    // A watch of a single object has at most one event in each revision.
    if (selection.name !== undefined && (namespace !== '' || !kind.namespaced)) return false
    // Only the events that this watch would send are counted. With a conversion webhook all are, because selectors cannot be evaluated yet.
    return this.#resourceCache.mayBeShared(
      this.#after,
      kind.versions?.webhook ? undefined : (event) => this.#toWatchEvent(event) !== undefined,
    )
  }

  /** Returns the log position up to which events can be sent, or undefined while a webhook converts them. Throws ApiError 500. */
  #sendableEnd({ cursor }: Follower): number | undefined {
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
    const pending = this.#scope.converter.prepare(kind, items)
    if (!pending) return end
    const done = (failure?: Error): void => {
      this.#conversion = failure
      this.#wake?.()
    }
    this.#conversion = pending.then(() => done(), done)
    return undefined
  }

  /** Collects the matching events before position `end`. Throws 410 if the cursor has been trimmed from the log. */
  #batch(follower: Follower, end: number): ServedEvent[] {
    const batch: ServedEvent[] = []
    for (let bytes = 0; follower.cursor < end && !isFull(batch, bytes); follower.cursor++) {
      if (this.#resourceCache.isTrimmed(follower.cursor)) throw this.#fellBehind()
      const change = defined(this.#resourceCache.event(follower.cursor), 'the log has every event from its start to its end')
      const event = this.#eventOf(change)
      if (event) batch.push(event)
      bytes += event?.served.size ?? 0
    }
    assert(batch.length <= batchEventsMax, 'a batch stays within its limit')
    return batch
  }

  #fellBehind(): Error {
    const { group, plural: resource } = this.#settings.kind
    const help = 'Counter of watchers closed because they read too slowly.'
    this.#scope.context.metrics.counter('apiserver_terminated_watchers_total', help).add(1, { group, resource })
    return expired('too old resource version: the watch fell too far behind')
  }

  /** Memoizes the last result, because each event is evaluated twice in a row: to wake the watcher and to send it. */
  #eventOf(event: CacheEvent): ServedEvent | undefined {
    if (event !== this.#lastEvaluated?.event) this.#lastEvaluated = { event, result: this.#toWatchEvent(event) }
    return this.#lastEvaluated.result
  }

  /** An object that stops matching the selectors is sent as DELETED, and one that starts matching as ADDED. */
  #toWatchEvent({ type, revision, item, previous }: CacheEvent): ServedEvent | undefined {
    const { kind, namespace, selection, interest } = this.#settings
    if (namespace !== '' && item.namespace !== namespace) return undefined
    if (interest && !interest(item) && !(previous && interest(previous))) return undefined
    const now = type !== 'DELETED' && selection.matches(item)
    const before = previous !== undefined && selection.matches(previous)
    if (now) return { type: before ? 'MODIFIED' : 'ADDED', served: present(kind, item) }
    if (!before) return undefined
    return { type: 'DELETED', served: present(kind, type === 'DELETED' ? item : leftSelection(kind, previous as StoredItem, revision)) }
  }

  #bookmark(revision: number, initialEnd: boolean): ServedEvent {
    assert(this.#settings.options.allowWatchBookmarks, 'only a client that allows bookmarks gets one')
    assert(revision >= this.#confirmed, 'bookmarks do not go back')
    this.#confirmed = revision
    const { kind } = this.#settings
    const object = {
      kind: kind.kind,
      apiVersion: apiVersionOf(kind),
      metadata: { resourceVersion: String(revision), ...(initialEnd ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}) },
    }
    return { type: 'BOOKMARK', served: serve(object as unknown as KubeObject) }
  }

  #timers(wake: () => void): Timer[] {
    const { clock, random } = this.#scope.context
    const { timeoutSeconds } = this.#settings.options
    const { watchSecondsMin } = this.#scope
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

  /** Waits for a timer or the end of the watch, and for a matching event if `follower` is given. */
  #wait(wake: () => void, follower?: Follower): typeof later {
    assert(!this.#settings.signal.aborted && !this.#scope.context.signal.aborted, 'a watch that was stopped does not wait')
    assert(follower ? this.#due === undefined : this.#conversion, 'a watch waits only for an event or a conversion')
    this.#lastEvaluated = undefined
    const once = (): void => {
      if (follower) this.#resourceCache.resume(follower)
      this.#wake = undefined
      wake()
    }
    if (follower)
      follower.wake = () => {
        // The cursor must stay at this event while the wake-up is delayed.
        this.#resourceCache.resume(follower)
        this.#scope.wakeBatcher.wake(this.#settings.informer, () => this.#wake?.())
      }
    this.#wake = once
    return later
  }
}

const isFull = (batch: Batch, bytes: number): boolean => batch.length >= batchEventsMax || bytes >= cacheLimits.chunkBytes

function indexKeyOf({ selection: { name, nodeName }, namespace }: WatchSettings): IndexKey | undefined {
  if (name !== undefined) return { field: 'name', value: name }
  if (nodeName !== undefined) return { field: 'nodeName', value: nodeName }
  return namespace === '' ? undefined : { field: 'namespace', value: namespace }
}

/** The object for a synthetic DELETED event: its previous state, at the change's revision. All watchers share one copy. */
function leftSelection(kind: Kind, previous: StoredItem, revision: number): StoredItem {
  // A shared copy would lack the versions that a webhook has converted since it was made.
  if (kind.versions?.webhook) return previous.at(revision)
  const known = leftItems.get(previous)
  if (known?.revision === revision) return known
  const item = previous.at(revision)
  leftItems.set(previous, item)
  return item
}
const leftItems = new WeakMap<StoredItem, StoredItem>()

/** Watchers share one abort listener on the server's signal, because there may be thousands of them. */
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
