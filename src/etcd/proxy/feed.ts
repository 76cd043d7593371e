/**
 * All changes of an etcd, once, for however many watches there are. It is one watch of the whole key space: every revision brings an event, so
 * what has been reached is always known from the events themselves and never from etcd's progress notifications, which tell of more than was
 * sent before 3.4.25 and 3.5.8. The newest changes are kept, so that a watch may begin a little in the past, or fall behind.
 * Next: watch.ts.
 */
import { sleep } from '../../base/clock.js'
import { CodedError, codeOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { StoreEvent } from '../../store/protocol.js'
import type { Sent } from '../codec.js'
import type { WatchCreateRequest, WatchResponse } from '../generated/messages.js'
import type { EtcdLink } from './link.js'
import { storeError } from './outcome.js'
import type { Answers } from './requests.js'

/** All that one revision changed; without those keys that are not ours. */
export interface Change {
  readonly revision: number
  readonly events: readonly StoreEvent[]
}

/** Changes that are kept, and the bytes of their values. */
const keptMax = 10_000
const keptBytesMax = 32 * 1024 * 1024
const retryMs = 200

export interface Feed {
  /** Every change from here on up to `reached` is at hand. Infinity while nothing is. */
  readonly oldest: number
  /** The revision up to which all is known; 0 while nothing is. */
  readonly reached: number
  /** Opens it at this revision, unless it is open. */
  open(revision: number): void
  /** Drops all changes. The next watcher opens it again. */
  close(): void
  /** The first kept change from this revision on. */
  from(revision: number): Change | undefined
  /** Called for each change that comes, and with undefined when the feed has lost its place. */
  listen(listener: (change: Change | undefined) => void): () => void
}

export function createFeed(context: Context, link: EtcdLink, answers: Answers, now: () => Promise<number>): Feed {
  let following = new AbortController()
  const listeners = new Set<(change: Change | undefined) => void>()
  let kept: Change[] = []
  let keptBytes = 0
  let oldest = Number.POSITIVE_INFINITY
  let reached = 0

  function keep(change: Change): void {
    kept.push(change)
    keptBytes += sizeOf(change)
    reached = change.revision
    // By halves, so that letting go costs little for each.
    if (kept.length > keptMax || keptBytes > keptBytesMax) {
      kept = kept.slice(Math.ceil(kept.length / 2))
      oldest = kept[0]?.revision ?? reached + 1
      keptBytes = kept.reduce((sum, one) => sum + sizeOf(one), 0)
    }
    for (const listener of listeners) listener(change)
  }

  async function run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        // etcd accepts a watch from a future revision silently, so check for a rollback first.
        await now()
        for await (const change of changesFrom(link, answers, reached + 1, signal)) if (!signal.aborted) keep(change)
      } catch (error) {
        if (signal.aborted) return
        if (codeOf(error) === 'Compacted') return close()
        context.log.info('Reopening the watch of etcd', { error: String(error) })
      }
      await sleep(context.clock, retryMs, signal).catch(() => {})
    }
  }

  function close(): void {
    following.abort()
    kept = []
    keptBytes = reached = 0
    oldest = Number.POSITIVE_INFINITY
    for (const listener of listeners) listener(undefined)
  }

  return {
    get oldest() {
      return oldest
    },
    get reached() {
      return reached
    },
    open(revision) {
      if (oldest !== Number.POSITIVE_INFINITY) return
      oldest = revision
      reached = revision - 1
      following = new AbortController()
      const signal = AbortSignal.any([context.signal, following.signal])
      context.spawn('follow etcd', () => run(signal))
    },
    close,
    from(revision) {
      let [low, high] = [0, kept.length]
      while (low < high) {
        const middle = (low + high) >> 1
        if ((kept[middle] as Change).revision < revision) low = middle + 1
        else high = middle
      }
      return kept[low]
    },
    listen(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}

const sizeOf = ({ events }: Change): number =>
  events.reduce((sum, { item, previous }) => sum + item.value.length + (previous?.value.length ?? 0), 0)

/** Every change from a revision on, one at a time. Rejects with 'Compacted', and with 'NoLeader' when the watch must be opened again. */
export async function* changesFrom(
  link: EtcdLink,
  answers: Answers,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<Change, void, void> {
  const all = Uint8Array.of(0)
  const create: Sent<WatchCreateRequest> = { key: all, range_end: all, start_revision: revision, prev_kv: true }
  try {
    for await (const response of link.watch(create, signal)) {
      if (response.canceled) throw cancelled(response)
      yield* changesOf(response, answers)
    }
  } catch (error) {
    throw storeError(error, 'read')
  }
}

function cancelled({ compact_revision: compactRevision, cancel_reason: reason }: WatchResponse): CodedError {
  if (compactRevision > 0)
    return new CodedError('Compacted', 'etcd: required revision has been compacted', { details: { compactRevision } })
  const isRefused = reason.includes('permission denied') || reason.includes('auth')
  return new CodedError(isRefused ? 'AuthRefused' : 'NoLeader', `etcd has ended a watch: ${reason}`)
}

function* changesOf({ events }: WatchResponse, answers: Answers): Generator<Change, void, void> {
  let current: { revision: number; events: StoreEvent[] } | undefined
  for (const { type, kv, prev_kv } of events) {
    if (!kv) continue
    if (current?.revision !== kv.mod_revision) {
      if (current) yield current
      current = { revision: kv.mod_revision, events: [] }
    }
    const item = answers.item(kv)
    const previous = prev_kv && answers.item(prev_kv)
    if (item) current.events.push({ type: type === 0 ? 'put' : 'delete', item, ...(previous ? { previous } : {}) })
  }
  if (current) yield current
}
