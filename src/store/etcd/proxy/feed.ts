/**
 * A single watch of etcd's whole keyspace, shared by all of the proxy's watchers. Every revision produces an event on it, so progress is
 * derived from the events alone. etcd's progress notifications are not used, because before 3.4.25 and 3.5.8 they could run ahead of the
 * events. Recent changes are cached, so that a watcher can start slightly in the past or fall behind.
 */
import { sleep } from '../../../base/clock.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { StoreEvent } from '../../protocol.js'
import type { Sent } from '../codec.js'
import type { WatchCreateRequest, WatchResponse } from '../generated/messages.js'
import type { EtcdLink } from './link.js'
import { storeError } from './outcome.js'
import type { Responses } from './requests.js'

/** The events of one revision, without keys outside the proxy's prefix. */
export interface Change {
  readonly revision: number
  readonly events: readonly StoreEvent[]
}

/** The cache's limits: the number of changes, and the total size of their values. */
const cacheChangesMax = 10_000
const cacheBytesMax = 32 * 1024 * 1024
const retryMs = 200

export interface Feed {
  /** The cache holds every change from this revision to `reached`. Infinity while the feed is closed. */
  readonly oldest: number
  /** The latest revision that the feed has seen, or 0 while it is closed. */
  readonly reached: number
  /** Starts watching from `revision`, unless the feed is already open. */
  open(revision: number): void
  /** Stops watching and drops the cache. The next watcher reopens the feed. */
  close(): void
  /** Returns the first cached change at or after `revision`. */
  from(revision: number): Change | undefined
  /** Calls `listener` with each new change, and with undefined when the feed closes. Returns a function that removes it. */
  listen(listener: (change: Change | undefined) => void): () => void
}

export function createFeed(context: Context, link: EtcdLink, responses: Responses, now: () => Promise<number>): Feed {
  let following = new AbortController()
  const listeners = new Set<(change: Change | undefined) => void>()
  let cache: Change[] = []
  let cacheBytes = 0
  let oldest = Number.POSITIVE_INFINITY
  let reached = 0

  function keep(change: Change): void {
    cache.push(change)
    cacheBytes += sizeOf(change)
    reached = change.revision
    // Evict half at a time, to amortize the cost.
    if (cache.length > cacheChangesMax || cacheBytes > cacheBytesMax) {
      cache = cache.slice(Math.ceil(cache.length / 2))
      oldest = cache[0]?.revision ?? reached + 1
      cacheBytes = cache.reduce((sum, one) => sum + sizeOf(one), 0)
    }
    for (const listener of listeners) listener(change)
  }

  async function run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        // etcd accepts a watch from a future revision silently, so check for a rollback first.
        await now()
        for await (const change of changesFrom(link, responses, reached + 1, signal)) if (!signal.aborted) keep(change)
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
    cache = []
    cacheBytes = reached = 0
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
      let low = 0
      let high = cache.length
      while (low < high) {
        const middle = (low + high) >> 1
        if ((cache[middle] as Change).revision < revision) low = middle + 1
        else high = middle
      }
      return cache[low]
    },
    listen(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}

const sizeOf = ({ events }: Change): number =>
  events.reduce((sum, { item, previous }) => sum + item.value.length + (previous?.value.length ?? 0), 0)

/** Watches all changes from a revision on. Rejects with 'Compacted', or with 'NoLeader' if the watch should be reopened. */
export async function* changesFrom(
  link: EtcdLink,
  responses: Responses,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<Change, void, void> {
  const all = Uint8Array.of(0)
  const create: Sent<WatchCreateRequest> = { key: all, range_end: all, start_revision: revision, prev_kv: true }
  try {
    for await (const response of link.watch(create, signal)) {
      if (response.canceled) throw cancelled(response)
      yield* changesOf(response, responses)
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

function* changesOf({ events }: WatchResponse, responses: Responses): Generator<Change, void, void> {
  let current: { revision: number; events: StoreEvent[] } | undefined
  for (const { type, kv, prev_kv } of events) {
    if (!kv) continue
    if (current?.revision !== kv.mod_revision) {
      if (current) yield current
      current = { revision: kv.mod_revision, events: [] }
    }
    const item = responses.item(kv)
    const previous = prev_kv && responses.item(prev_kv)
    if (item) current.events.push({ type: type === 0 ? 'put' : 'delete', item, ...(previous ? { previous } : {}) })
  }
  if (current) yield current
}
