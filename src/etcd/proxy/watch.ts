/**
 * One watch of the store's, from the feed; from a watch of its own at etcd while it is further back than the feed goes. A reader that is slow
 * holds up nobody: his place is a revision, and what is no longer kept he reads from etcd. Next: actor.ts.
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { Stream } from '../../kernel/stream.js'
import { inRange, type OrderRange, orderOf, orderRange } from '../../store/mvcc/key-order.js'
import type { StoreEvent, WatchItem, WatchParams } from '../../store/protocol.js'
import { type Change, changesFrom, type Feed } from './feed.js'
import type { EtcdLink } from './link.js'
import type { Answers } from './requests.js'

/** How often watches are told how far they are, when nothing matched. */
const progressMs = 1_000

export interface Watches {
  /** Sends until the stream is over. Rejects with 'Compacted'. */
  serve(params: WatchParams, stream: Stream<never, WatchItem>, owner: string): Promise<void>
  /** Tells the watches of this owner how far they are, as soon as they have got to this revision. */
  progress(owner: string, revision: number): void
  /** Ends every watch with 'Compacted', so that its owner lists again. */
  expire(revision: number): void
  readonly count: number
}

interface Watcher {
  readonly owner: string
  readonly range: OrderRange
  readonly params: WatchParams
  readonly fail: (error: CodedError) => void
  /** The first revision that it has not seen. */
  next: number
  /** The last revision it was told of. */
  told: number
  /** The revision at which it wants to be told how far it is. */
  wanted: number
  /** Set while it waits for what concerns it. */
  wake: (() => void) | undefined
}

export function createWatches(context: Context, link: EtcdLink, answers: Answers, feed: Feed, now: () => Promise<number>): Watches {
  const watchers = new Set<Watcher>()

  // Who waits and is not concerned moves on with the feed.
  feed.listen((change) => {
    for (const watcher of watchers) {
      if (!watcher.wake) continue
      if (!change || (change.revision >= watcher.next && eventsFor(watcher, change).length > 0)) watcher.wake()
      else {
        watcher.next = Math.max(watcher.next, change.revision + 1)
        if (watcher.wanted > watcher.told && watcher.next > watcher.wanted) watcher.wake()
      }
    }
  })
  context.clock.every(progressMs, () => {
    for (const watcher of watchers) if (watcher.next - 1 > watcher.told) watcher.wake?.()
  })

  async function catchUp(watcher: Watcher, stream: Stream<never, WatchItem>, signal: AbortSignal): Promise<void> {
    const enough = new AbortController()
    const ended = () => enough.abort()
    signal.addEventListener('abort', ended, { once: true })
    try {
      for await (const change of changesFrom(link, answers, watcher.next, enough.signal)) {
        await pass(watcher, change, stream)
        if (signal.aborted) return
        feed.open(watcher.next)
        if (watcher.next >= feed.oldest) return
      }
    } finally {
      signal.removeEventListener('abort', ended)
      enough.abort()
    }
  }

  async function tellProgress(watcher: Watcher, stream: Stream<never, WatchItem>): Promise<void> {
    if (watcher.next - 1 <= watcher.told) return
    watcher.told = watcher.next - 1
    await stream.send({ revision: watcher.told, events: [] })
  }

  async function follow(watcher: Watcher, stream: Stream<never, WatchItem>, signal: AbortSignal): Promise<void> {
    // From the present: a feed that replayed the past would outrun the watcher, which would then fetch it all again.
    if (feed.oldest === Number.POSITIVE_INFINITY) feed.open((await now()) + 1)
    while (!signal.aborted) {
      if (watcher.next < feed.oldest) {
        await catchUp(watcher, stream, signal)
        continue
      }
      const change = feed.from(watcher.next)
      if (change) {
        await pass(watcher, change, stream)
        continue
      }
      if (watcher.wanted > watcher.told && watcher.next > watcher.wanted) await tellProgress(watcher, stream)
      else {
        const before = watcher.next
        await new Promise<void>((resolve) => {
          watcher.wake = resolve
        })
        watcher.wake = undefined
        // Woken for no change: to tell how far it is.
        if (watcher.next > before || !feed.from(watcher.next)) await tellProgress(watcher, stream)
      }
    }
  }

  return {
    get count() {
      return watchers.size
    },
    async serve(params, stream, owner) {
      const next = params.startRevision || (await now()) + 1
      const over = new AbortController()
      const fail = (error: CodedError): void => {
        over.abort()
        stream.close(error)
      }
      const watcher: Watcher = { owner, fail, range: orderRange(params), params, next, told: next - 1, wanted: 0, wake: undefined }
      void stream.closed.then(() => {
        over.abort()
        watcher.wake?.()
      })
      watchers.add(watcher)
      try {
        await stream.send({ revision: next - 1, events: [] })
        await follow(watcher, stream, over.signal)
      } catch (error) {
        if (!over.signal.aborted) throw error
      } finally {
        watchers.delete(watcher)
        over.abort()
      }
    },
    expire(compactRevision) {
      for (const { fail } of watchers) fail(new CodedError('Compacted', "etcd's revision went backwards", { details: { compactRevision } }))
    },
    progress(owner, revision) {
      for (const watcher of watchers) {
        if (watcher.owner !== owner || watcher.told >= revision) continue
        watcher.wanted = Math.max(watcher.wanted, revision)
        if (watcher.next > revision) watcher.wake?.()
      }
    },
  }
}

async function pass(watcher: Watcher, change: Change, stream: Stream<never, WatchItem>): Promise<void> {
  const events = eventsFor(watcher, change)
  watcher.next = change.revision + 1
  if (events.length === 0) return
  watcher.told = change.revision
  await stream.send({ revision: change.revision, events })
}

function eventsFor({ range, params: { previous, without } }: Watcher, { events }: Change): StoreEvent[] {
  return events.flatMap(({ previous: before, ...event }) =>
    inRange(orderOf(event.item.key), range) && !without?.includes(event.type)
      ? [{ ...event, ...(previous && before ? { previous: before } : {}) }]
      : [],
  )
}
