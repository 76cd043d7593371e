/**
 * Serves the store's watches from the shared feed (feed.ts). A watcher that is behind the feed's cache catches up on its own etcd watch.
 * Each watcher keeps only its position, so a slow one delays no other.
 */
import { CodedError } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { Stream } from '../../../kernel/stream.js'
import { inRange, type OrderRange, orderOf, orderRange } from '../../mvcc/key-order.js'
import type { StoreEvent, WatchItem, WatchParams } from '../../protocol.js'
import { type Change, changesFrom, type Feed } from './feed.js'
import type { EtcdLink } from './link.js'
import type { Responses } from './requests.js'

/** The interval of progress notifications to watchers without matching events. */
const progressMs = 1_000

interface Watcher {
  readonly owner: string
  readonly range: OrderRange
  readonly params: WatchParams
  readonly fail: (error: CodedError) => void
  /** The next revision to process. */
  next: number
  /** The last revision that was sent, as events or as progress. */
  lastSent: number
  /** The revision at which a progress notification was requested. */
  progressAt: number
  /** Set while the watcher is idle. */
  wake: (() => void) | undefined
}

export class Watches {
  readonly #link: EtcdLink
  readonly #responses: Responses
  readonly #feed: Feed
  readonly #currentRevision: () => Promise<number>
  readonly #watchers = new Set<Watcher>()

  constructor(context: Context, link: EtcdLink, responses: Responses, feed: Feed, currentRevision: () => Promise<number>) {
    this.#link = link
    this.#responses = responses
    this.#feed = feed
    this.#currentRevision = currentRevision
    feed.listen((change) => this.#onChange(change))
    context.clock.every(progressMs, () => {
      for (const watcher of this.#watchers) if (watcher.next - 1 > watcher.lastSent) watcher.wake?.()
    })
  }

  get count(): number {
    return this.#watchers.size
  }

  /** Serves a watch until its stream closes. Rejects with 'Compacted'. */
  async serve(params: WatchParams, stream: Stream<never, WatchItem>, owner: string): Promise<void> {
    const next = params.startRevision || (await this.#currentRevision()) + 1
    const done = new AbortController()
    const fail = (error: CodedError): void => {
      done.abort()
      stream.close(error)
    }
    const watcher: Watcher = { owner, fail, range: orderRange(params), params, next, lastSent: next - 1, progressAt: 0, wake: undefined }
    void stream.closed.then(() => {
      done.abort()
      watcher.wake?.()
    })
    this.#watchers.add(watcher)
    try {
      await stream.send({ revision: next - 1, events: [] })
      await this.#follow(watcher, stream, done.signal)
    } catch (error) {
      if (!done.signal.aborted) throw error
    } finally {
      this.#watchers.delete(watcher)
      done.abort()
    }
  }

  /** Sends a progress notification to each of this owner's watches as soon as it has reached `revision`. */
  progress(owner: string, revision: number): void {
    for (const watcher of this.#watchers) {
      if (watcher.owner !== owner || watcher.lastSent >= revision) continue
      watcher.progressAt = Math.max(watcher.progressAt, revision)
      if (watcher.next > revision) watcher.wake?.()
    }
  }

  /** Ends every watch with 'Compacted', so that its owner relists. */
  expire(compactRevision: number): void {
    for (const { fail } of this.#watchers)
      fail(new CodedError('Compacted', "etcd's revision went backwards", { details: { compactRevision } }))
  }

  /** Wakes the idle watchers that a change matches, and advances the others without waking them. */
  #onChange(change: Change | undefined): void {
    for (const watcher of this.#watchers) {
      if (!watcher.wake) continue
      if (!change || (change.revision >= watcher.next && eventsFor(watcher, change).length > 0)) watcher.wake()
      else {
        watcher.next = Math.max(watcher.next, change.revision + 1)
        if (isProgressDue(watcher)) watcher.wake()
      }
    }
  }

  async #follow(watcher: Watcher, stream: Stream<never, WatchItem>, signal: AbortSignal): Promise<void> {
    const feed = this.#feed
    // Open the feed at the present. A feed that replayed the past would outrun the watcher, which would then fetch it all again.
    if (feed.oldest === Number.POSITIVE_INFINITY) feed.open((await this.#currentRevision()) + 1)
    while (!signal.aborted) {
      if (watcher.next < feed.oldest) {
        await this.#catchUp(watcher, stream, signal)
        continue
      }
      const change = feed.from(watcher.next)
      if (change) await deliver(watcher, change, stream)
      else if (isProgressDue(watcher)) await sendProgress(watcher, stream)
      else {
        const before = watcher.next
        await new Promise<void>((resolve) => {
          watcher.wake = resolve
        })
        watcher.wake = undefined
        // Woken without a matching change, so send a progress notification.
        if (watcher.next > before || !feed.from(watcher.next)) await sendProgress(watcher, stream)
      }
    }
  }

  /** Serves a watcher from its own etcd watch until it reaches the feed's cache. */
  async #catchUp(watcher: Watcher, stream: Stream<never, WatchItem>, signal: AbortSignal): Promise<void> {
    const ownWatch = new AbortController()
    const cancel = () => ownWatch.abort()
    signal.addEventListener('abort', cancel, { once: true })
    try {
      for await (const change of changesFrom(this.#link, this.#responses, watcher.next, ownWatch.signal)) {
        await deliver(watcher, change, stream)
        if (signal.aborted) return
        this.#feed.open(watcher.next)
        if (watcher.next >= this.#feed.oldest) return
      }
    } finally {
      signal.removeEventListener('abort', cancel)
      ownWatch.abort()
    }
  }
}

function isProgressDue({ progressAt, lastSent, next }: Watcher): boolean {
  return progressAt > lastSent && next > progressAt
}

async function sendProgress(watcher: Watcher, stream: Stream<never, WatchItem>): Promise<void> {
  if (watcher.next - 1 <= watcher.lastSent) return
  watcher.lastSent = watcher.next - 1
  await stream.send({ revision: watcher.lastSent, events: [] })
}

async function deliver(watcher: Watcher, change: Change, stream: Stream<never, WatchItem>): Promise<void> {
  const events = eventsFor(watcher, change)
  watcher.next = change.revision + 1
  if (events.length === 0) return
  watcher.lastSent = change.revision
  await stream.send({ revision: change.revision, events })
}

function eventsFor({ range, params: { previous, without } }: Watcher, { events }: Change): StoreEvent[] {
  return events.flatMap(({ previous: before, ...event }) =>
    inRange(orderOf(event.item.key), range) && !without?.includes(event.type)
      ? [{ ...event, ...(previous && before ? { previous: before } : {}) }]
      : [],
  )
}
