/**
 * Serves watches from the keyspace's history. A watcher is only a position in that history. It is sent matching events as fast as its
 * stream accepts them. A slow watcher falls behind and catches up later, without affecting others, so there are no queues that could grow.
 *
 * `next` is the first revision that a watcher has not scanned, and `lastSent` is the revision of its last item. A watcher is idle when it
 * has scanned everything. A write needs to check only the idle watchers.
 *
 * The guarantees are etcd's: events are ordered, have no gaps or duplicates, a revision is never split, and progress never runs ahead of
 * events.
 */
import { CodedError } from '../../base/errors.js'
import type { Stream } from '../../kernel/stream.js'
import { bounds } from '../bounds.js'
import type { StoreEvent, WatchItem, WatchParams } from '../protocol.js'
import type { Change } from './change.js'
import { inRange, type OrderRange, orderRange } from './key-order.js'
import type { Keyspace } from './keyspace.js'
import { gapAround } from './revision-gaps.js'

interface Watcher {
  readonly owner: string
  readonly range: OrderRange
  readonly previous: boolean
  readonly without: readonly StoreEvent['type'][]
  readonly stream: WatchStream
  next: number
  lastSent: number
  /** Set while the watcher is idle. */
  wake: (() => void) | undefined
}

/** The stream methods that a watch uses. */
export type WatchStream = Pick<Stream<never, WatchItem>, 'send' | 'trySend' | 'close' | 'closed'>

export interface WatchHub {
  /** Serves a watch until its stream closes. Throws code 'Compacted'. `owner` identifies the caller for progress(). */
  serve(params: WatchParams, stream: WatchStream, owner: string): Promise<void>
  /** Must be called after the keyspace has changed or been replaced. */
  changed(): void
  /** Sends a progress notification to the idle watchers that need one, optionally only to those of `owner`. */
  progress(owner?: string): void
  /** Ends all watches with this error. */
  closeAll(error: CodedError): void
  readonly watchers: number
  /** The owner of each watch. */
  owners(): string[]
}

/** `keyspace` is a function, because installing a snapshot replaces the keyspace. */
export function createWatchHub(keyspace: () => Keyspace): WatchHub {
  const watchers = new Set<Watcher>()

  function wake(watcher: Watcher): void {
    const { wake } = watcher
    watcher.wake = undefined
    wake?.()
  }

  return {
    get watchers() {
      return watchers.size
    },
    owners: () => [...watchers].map(({ owner }) => owner),
    async serve(params, stream, owner) {
      const cursor = cursorOf(keyspace(), params)
      const start = cursor.next
      const watcher: Watcher = { ...cursor, owner, stream, lastSent: start - 1, wake: undefined }
      let open = true
      void stream.closed.then(() => {
        open = false
        wake(watcher)
      })
      watchers.add(watcher)
      try {
        await stream.send({ revision: start - 1, events: [] })
        while (open) {
          const item = collect(keyspace(), watcher)
          if (item) {
            watcher.lastSent = item.revision
            await stream.send(item)
          } else {
            await new Promise<void>((resolve) => {
              watcher.wake = resolve
            })
          }
        }
      } finally {
        watchers.delete(watcher)
      }
    },
    changed() {
      const now = keyspace()
      for (const watcher of watchers) if (watcher.wake && !skipUnmatched(now, watcher)) wake(watcher)
    },
    progress(owner) {
      const { revision } = keyspace()
      for (const watcher of watchers) {
        if (!watcher.wake || (owner !== undefined && watcher.owner !== owner)) continue
        if (watcher.next !== revision + 1 || watcher.lastSent >= revision) continue
        if (watcher.stream.trySend({ revision, events: [] })) watcher.lastSent = revision
      }
    },
    closeAll(error) {
      for (const watcher of [...watchers]) watcher.stream.close(error)
    },
  }
}

/** Advances an idle watcher past revisions that do not match. Returns false if it must wake, for a match or for a compaction error. */
function skipUnmatched(keyspace: Keyspace, watcher: Watcher): boolean {
  const { history, revision } = keyspace
  if (watcher.next > revision) return true
  watcher.next = history.after(watcher.next - 1)
  if (watcher.next < history.first || watcher.next < keyspace.compactRevision) return false
  for (; watcher.next <= revision; watcher.next++) {
    watcher.next = history.after(watcher.next - 1)
    for (const change of history.at(watcher.next)) if (matches(change, watcher)) return false
  }
  return true
}

/** Returns the watcher's next item, or undefined if it is up to date. Throws code 'Compacted'. */
export function collect(keyspace: Keyspace, watcher: WatchCursor): WatchItem | undefined {
  const { revision, history } = keyspace
  if (watcher.next > revision) return undefined
  throwIfCompacted(keyspace, watcher.next)
  const events: StoreEvent[] = []
  let bytes = 0
  const scanEnd = watcher.next + bounds.watchScanRevisionsMax
  while (
    watcher.next <= revision &&
    watcher.next < scanEnd &&
    events.length < bounds.watchItemEventsMax &&
    bytes < bounds.watchItemBytesMax
  ) {
    watcher.next = history.after(watcher.next - 1)
    for (const change of history.at(watcher.next)) {
      if (!matches(change, watcher)) continue
      const { event, full } = change
      events.push(watcher.previous ? full : event)
      bytes += event.item.value.length + (watcher.previous ? (full.previous?.value.length ?? 0) : 0)
    }
    watcher.next++
  }
  // Nothing matched and nothing is left to scan, so the watcher becomes idle. progress() reports its position later.
  if (events.length === 0 && watcher.next > revision) return undefined
  return { revision: watcher.next - 1, events }
}

function matches({ order, event }: Change, { range, without }: WatchCursor): boolean {
  return inRange(order, range) && (without.length === 0 || !without.includes(event.type))
}

function throwIfCompacted({ compactRevision, history }: Keyspace, start: number): void {
  if (history.after(start - 1) >= compactRevision) return
  throw new CodedError('Compacted', 'mvcc: required revision has been compacted', { details: { compactRevision } })
}

/** What a watch selects, and how far it has read. */
type WatchCursor = Pick<Watcher, 'range' | 'previous' | 'without' | 'next'>

/** Throws code 'Compacted'. */
export function cursorOf(keyspace: Keyspace, params: WatchParams): WatchCursor {
  const next = params.startRevision || keyspace.revision + 1
  throwIfCompacted(keyspace, next)
  // The watcher has seen revision `next` - 1. If a restore skipped that one, it saw changes that this store does not have.
  const gap = gapAround(keyspace.history.gaps, next)
  if (gap && gap.after !== next - 1) throw keyspace.readError(next)
  return { range: orderRange(params), previous: params.previous ?? false, without: params.without ?? [], next }
}
