/**
 * Checks recorded store watches against the history of writes. The nine guarantees are etcd's
 * (https://etcd.io/docs/v3.6/learning/api_guarantees/), and its robustness tests check the same ones in validate/watch.go.
 *
 * A watch covers the revisions from its start revision, or from its first batch, up to its last batch.
 */
import type { WatchRecord } from '../history.js'
import { isInRange } from './key-range.js'
import type { RecordedEvent, RecordedItem, StoreWatchRequest } from './store-history.js'
import type { Violation } from './violation.js'

/** All changes in the revisions (from, to], in order. Other revisions are unknown. */
export interface Timeline {
  readonly from: number
  readonly to: number
  readonly events: readonly RecordedEvent[]
  /** The items at revision `from`. */
  readonly before?: readonly RecordedItem[]
}

/** Returns the first revision that a watch must deliver: the requested one, or else the one after the response that confirmed the watch. */
export function firstRevisionOf(startRevision: number, opening: StoreWatch['batches'][number]): number {
  if (startRevision > 0) return startRevision
  return opening.events[0]?.item.modRevision ?? opening.revision + 1
}

export type StoreWatch = WatchRecord<StoreWatchRequest, RecordedEvent>

export interface WatchGuarantee {
  readonly name: string
  readonly description: string
  readonly source: string
  check(watch: StoreWatch, timeline: IndexedTimeline): Finding | undefined
}

/** The first violation of a guarantee. */
interface Finding {
  readonly message: string
  readonly revision: number
  readonly instant?: number
}

const source = 'etcd API guarantees, Watch APIs'

/** The guarantees, in etcd's order. */
export const watchGuarantees: readonly WatchGuarantee[] = [
  {
    name: 'WatchFilter',
    description: 'A watch delivers events only for the requested keys.',
    source,
    check: ({ request, batches }) =>
      first(batches, ({ item }) => (isInRange(item.key, request) ? undefined : `event for "${item.key}" is outside the watched range`)),
  },
  {
    name: 'WatchOrdered',
    description: 'Events are delivered in revision order.',
    source,
    check: ({ batches }) => {
      let last = 0
      return first(batches, ({ item }) => {
        if (item.modRevision < last) return `revision ${item.modRevision} after revision ${last}`
        last = item.modRevision
        return undefined
      })
    },
  },
  {
    name: 'WatchUnique',
    description: 'No event is delivered twice.',
    source,
    check: ({ batches }) => {
      const seen = new Set<string>()
      return first(batches, ({ item }) => {
        const id = `${item.modRevision} ${item.key}`
        if (seen.has(id)) return `event for "${item.key}" at revision ${item.modRevision} was delivered twice`
        seen.add(id)
        return undefined
      })
    },
  },
  {
    name: 'WatchAtomic',
    description: 'All events of a revision are delivered in one response.',
    source,
    check: ({ batches }) => {
      let last = 0
      for (const { events, instant } of batches) {
        const [head] = events
        if (head && head.item.modRevision === last)
          return { message: `revision ${last} is split across two responses`, revision: last, instant }
        last = events.at(-1)?.item.modRevision ?? last
      }
      return undefined
    },
  },
  {
    name: 'WatchBookmarkable',
    description: 'After a progress notification, no earlier event or lower progress revision is delivered.',
    source,
    check: checkBookmarkable,
  },
  {
    name: 'WatchResumable',
    description: 'A watch from a revision starts with the first event at or after it.',
    source,
    check: checkResumable,
  },
  {
    name: 'WatchIsCreate',
    description:
      "An event that creates a key has version 1 and its own revision as createRevision. Other events continue the key's history.",
    source,
    check: ({ batches }, timeline) => first(batches, (event) => wrongCreation(event, timeline)),
  },
  {
    name: 'WatchReliable',
    description: 'No event is missing, and every event matches the write that caused it.',
    source,
    check: checkReliable,
  },
  {
    name: 'WatchPrevKv',
    description: 'When requested, the previous value in an event is the value that the key had before the change.',
    source,
    check: ({ request, batches }, timeline) => first(batches, (event) => wrongPrevious(event, request, timeline)),
  },
]

/** Returns each watch's first violation of each guarantee. */
export function checkWatches(watches: readonly StoreWatch[], timeline: Timeline): Violation[] {
  const indexed = new IndexedTimeline(timeline)
  return watches.flatMap((watch) =>
    watchGuarantees.flatMap(({ name, check }) => {
      const finding = check(watch, indexed)
      if (!finding) return []
      const { message, revision, instant = watch.opened } = finding
      return [{ invariant: name, objects: [`watch of ${watch.client}`], message, resourceVersion: String(revision), timeMs: instant }]
    }),
  )
}

/** Indexes a Timeline by key and revision. */
class IndexedTimeline {
  readonly timeline: Timeline
  readonly #at = new Map<string, RecordedEvent>()
  readonly #previous = new Map<RecordedEvent, RecordedItem | undefined>()

  constructor(timeline: Timeline) {
    this.timeline = timeline
    const items = new Map((timeline.before ?? []).map((item) => [item.key, item]))
    for (const event of timeline.events) {
      const { item } = event
      this.#at.set(`${item.modRevision} ${item.key}`, event)
      this.#previous.set(event, items.get(item.key))
      if (event.type === 'put') items.set(item.key, item)
      else items.delete(item.key)
    }
  }

  /** Returns the write with the same key and revision as this event. */
  at({ item }: RecordedEvent): RecordedEvent | undefined {
    return this.#at.get(`${item.modRevision} ${item.key}`)
  }

  /** Returns the key's item before this event, or 'unknown' if the timeline does not reach back far enough. */
  previous(event: RecordedEvent): RecordedItem | undefined | 'unknown' {
    const own = this.at(event)
    if (!own) return 'unknown'
    return this.#previous.get(own) ?? (this.timeline.before ? undefined : 'unknown')
  }
}

function first(batches: StoreWatch['batches'], check: (event: RecordedEvent) => string | undefined): Finding | undefined {
  for (const { events, instant } of batches)
    for (const event of events) {
      const message = check(event)
      if (message !== undefined) return { message, revision: event.item.modRevision, instant }
    }
  return undefined
}

function checkBookmarkable({ batches }: StoreWatch): Finding | undefined {
  let progress = 0
  for (const { events, revision, instant } of batches) {
    const early = events.find(({ item }) => item.modRevision <= progress)
    if (early)
      return {
        message: `event at revision ${early.item.modRevision} after progress to ${progress}`,
        revision: early.item.modRevision,
        instant,
      }
    const late = events.find(({ item }) => item.modRevision > revision)
    if (late)
      return { message: `event at revision ${late.item.modRevision} in a response that ends at revision ${revision}`, revision, instant }
    if (revision < progress) return { message: `progress to ${revision} after progress to ${progress}`, revision, instant }
    progress = revision
  }
  return undefined
}

function checkResumable({ request, batches }: StoreWatch, { timeline }: IndexedTimeline): Finding | undefined {
  const { startRevision = 0 } = request
  const batch = batches.find(({ events }) => events.length > 0)
  const event = batch?.events[0]
  if (startRevision === 0 || startRevision <= timeline.from || !batch || !event) return undefined
  const { instant } = batch
  const revision = event.item.modRevision
  if (revision < startRevision) return { message: `requested revision ${startRevision}, but started at ${revision}`, revision, instant }
  const due = timeline.events.find(({ item }) => item.modRevision >= startRevision && isInRange(item.key, request))
  if (!due || due.item.modRevision >= revision) return undefined
  return {
    message: `requested revision ${startRevision} and started at ${revision}, but the first event is at ${due.item.modRevision}`,
    revision,
    instant,
  }
}

function wrongCreation(event: RecordedEvent, timeline: IndexedTimeline): string | undefined {
  const { type, item } = event
  const before = timeline.previous(event)
  if (before === 'unknown') return undefined
  if (type === 'delete') return before ? undefined : `"${item.key}" was deleted at ${item.modRevision}, but did not exist`
  const saysCreated = item.version === 1 && item.createRevision === item.modRevision
  if (!before && !saysCreated)
    return `"${item.key}" was created at ${item.modRevision}, but has version ${item.version} and createRevision ${item.createRevision}`
  if (before && (item.version !== before.version + 1 || item.createRevision !== before.createRevision))
    return `"${item.key}" has version ${item.version} and createRevision ${item.createRevision}, after version ${before.version} and createRevision ${before.createRevision}`
  return undefined
}

function checkReliable({ request, batches }: StoreWatch, indexed: IndexedTimeline): Finding | undefined {
  const { timeline } = indexed
  const [opening] = batches
  const last = batches.at(-1)
  if (!opening || !last) return undefined
  const received = new Set<RecordedEvent>()
  const mismatch = first(batches, (event) => {
    const written = indexed.at(event)
    if (written) received.add(written)
    const { modRevision, key } = event.item
    if (modRevision <= timeline.from || modRevision > timeline.to) return undefined
    if (!written) return `event for "${key}" at revision ${modRevision} has no corresponding write`
    const isSame = written.type === event.type && (event.type === 'delete' || written.item.value === event.item.value)
    return isSame ? undefined : `event for "${key}" at revision ${modRevision} differs from the write`
  })
  if (mismatch) return mismatch
  const start = firstRevisionOf(request.startRevision ?? 0, opening)
  const lost = timeline.events.find((event) => {
    const { modRevision, key } = event.item
    return modRevision >= start && modRevision <= last.revision && isInRange(key, request) && !received.has(event)
  })
  if (!lost) return undefined
  const { key, modRevision } = lost.item
  const { instant } = batches.find(({ revision }) => revision >= modRevision) ?? last
  return { message: `event for "${key}" at revision ${modRevision} is missing`, revision: modRevision, instant }
}

function wrongPrevious(event: RecordedEvent, request: StoreWatchRequest, timeline: IndexedTimeline): string | undefined {
  const { previous, item } = event
  const name = `"${item.key}" at revision ${item.modRevision}`
  if (!request.previous) return previous ? `previous value of ${name} was sent but not requested` : undefined
  const before = timeline.previous(event)
  if (before === 'unknown') return undefined
  if (!before) return previous ? `previous value of ${name} was sent, but the key did not exist` : undefined
  if (!previous) return `previous value of ${name} is missing`
  const isSame = previous.value === before.value && previous.modRevision === before.modRevision
  return isSame ? undefined : `previous value of ${name} is from revision ${previous.modRevision}, expected ${before.modRevision}`
}
