/**
 * The client that other actors use to reach the store. It fails over between replicas, retries what is safe to retry, and reports writes
 * whose outcome is unknown.
 *
 * A client's calls and watches go to the same replica (replica-selector.ts), so they see the same progress.
 */
import { sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'
import { limits } from '../base/limits.js'
import type { ActorRef, Context } from '../kernel/context.js'
import { bounds } from './bounds.js'
import { ClientSession } from './client-session.js'
import { isSortedOrFiltered } from './mvcc/selection.js'
import type {
  KeyValue,
  Range,
  RangeParams,
  RangeResult,
  StoreProtocol,
  TxnParams,
  TxnResult,
  WatchItem,
  WatchParams,
  WriteId,
} from './protocol.js'
import { hadNoEffect, isReplicaFailure, isUnknown } from './protocol.js'
import { ReplicaSelector } from './replica-selector.js'

interface StoreCallOptions {
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

interface RangeOptions extends StoreCallOptions {
  /** Returns only what fits into one message, with `more` set if that is not all. */
  readonly onePage?: boolean
}

interface TxnOptions extends StoreCallOptions {
  /**
   * Gives the write an identity, and asks the store about it if the response is lost. The call then resolves with empty `results`, or
   * rejects with 'NotApplied', after which the write can be sent again. The outcome stays unknown on an external etcd, and if the store
   * is unavailable for 10 s more.
   */
  readonly resolvesOutcome?: boolean
}

export interface StoreClient {
  /**
   * Retried on another replica, until `timeoutMs` (default 10 s), if a replica dies, stops responding or has no leader. A result too large
   * for one message is read in pages at one revision.
   */
  range(params: RangeParams, options?: RangeOptions): Promise<RangeResult>
  /**
   * Retried only if it is certain that nothing was written ('NoLeader', 'ActorNotRunning', 'Overloaded'). If the write may have been
   * applied, it rejects with 'LeaderChanged' or a code for which isOutcomeUnknown holds.
   */
  txn(params: TxnParams, options?: TxnOptions): Promise<TxnResult>
  /** Returns a linearizable revision. Concurrent calls without options share one request. */
  readRevision(options?: StoreCallOptions): Promise<number>
  compact(revision: number): Promise<void>
  /**
   * Streams changes from `startRevision` on. If the replica dies, stalls or is silent, the watch resumes on another without missing or
   * repeating an event. Ends when the signal is aborted. Throws code 'Compacted' if its position has been compacted.
   */
  watch(params: WatchParams, options?: { readonly signal?: AbortSignal }): AsyncIterable<WatchItem>
}

/** The pause after all replicas have been tried. */
const retryDelayMs = 25

/** `replicas` holds the actor names of the store's replicas. */
export function createStoreClient(context: Context, replicas: readonly string[]): StoreClient {
  const selector = new ReplicaSelector(context, replicas)

  /** Tries the replicas in turn until one responds, an error is not retryable, or the timeout expires. */
  async function callWithFailover<T>(
    call: (ref: ActorRef<StoreProtocol>, options: { timeoutMs: number; signal?: AbortSignal }) => Promise<T>,
    { timeoutMs = limits.callTimeoutMsDefault, signal }: StoreCallOptions,
    isRetryable: (code: string | undefined) => boolean,
  ): Promise<T> {
    const end = context.clock.monotonic() + timeoutMs
    for (let failures = 0; ;) {
      const replica = selector.current
      try {
        const sentAt = context.clock.monotonic()
        const result = await replica.detector.guard(
          call(replica.ref, { timeoutMs: Math.max(1, end - sentAt), ...(signal ? { signal } : {}) }),
        )
        selector.responded(replica, sentAt)
        return result
      } catch (error) {
        if (signal?.aborted) throw error
        const code = codeOf(error)
        // Move on even if this request cannot be retried, or the next one would fail in the same way.
        if (isReplicaFailure(code)) selector.leave(replica)
        if (!isRetryable(code) || context.clock.monotonic() + retryDelayMs >= end) throw error
        if (++failures % replicas.length === 0) await sleep(context.clock, retryDelayMs, signal)
      }
    }
  }

  const readOnce = (params: RangeParams, options: StoreCallOptions): Promise<RangeResult> =>
    callWithFailover((ref, callOptions) => ref.call('range', params, callOptions), options, isReplicaFailure)

  const readRevision = coalesce((options: StoreCallOptions) =>
    callWithFailover((ref, callOptions) => ref.call('readRevision', {}, callOptions), options, isReplicaFailure).then(
      ({ revision }) => revision,
    ),
  )

  const session = new ClientSession({
    open: async () => (await callWithFailover((ref, options) => ref.call('openSession', {}, options), {}, isReplicaFailure)).session,
    resolve: (id) => callWithFailover((ref, options) => ref.call('resolveWrite', id, options), {}, isReplicaFailure),
  })

  return {
    range: (params, options = {}) => (options.onePage ? readOnce(params, options) : readPages(params, (page) => readOnce(page, options))),
    txn(params, options = {}) {
      const send = (id?: WriteId): Promise<TxnResult> =>
        callWithFailover((ref, callOptions) => ref.call('txn', id ? { ...params, id } : params, callOptions), options, hadNoEffect)
      return options.resolvesOutcome ? session.write(send) : send()
    },
    readRevision,
    async compact(revision) {
      // Compaction is safe to retry. After an unknown outcome, 'Compacted' means that the earlier attempt succeeded.
      let repeated = false
      await callWithFailover(
        async (ref, options) => {
          try {
            await ref.call('compact', { revision }, options)
          } catch (error) {
            if (codeOf(error) === 'Compacted' && repeated) return
            repeated ||= isUnknown(codeOf(error))
            throw error
          }
        },
        {},
        isReplicaFailure,
      )
    },
    watch: (params, { signal } = {}) =>
      resumableWatch(context, params, signal, {
        readRevision: () => readRevision(signal ? { signal } : {}),
        selector,
      }),
  }
}

interface WatchSource {
  readRevision(): Promise<number>
  readonly selector: ReplicaSelector
}

/** Runs one watch, reopening its stream on another replica whenever it breaks. */
async function* resumableWatch(
  context: Context,
  params: WatchParams,
  signal: AbortSignal | undefined,
  { selector, readRevision }: WatchSource,
): AsyncGenerator<WatchItem, void, void> {
  let next = params.startRevision ?? 0
  try {
    // A replica's own revision may be stale. Use a linearizable one, so that only changes after this call are delivered.
    if (next === 0) next = (await readRevision()) + 1
  } catch (error) {
    if (signal?.aborted) return
    throw error
  }
  const options = { credit: bounds.watchCreditItems, ...(signal ? { signal } : {}) }
  for (let opened = false; !signal?.aborted;) {
    const replica = selector.current
    const { ref, detector } = replica
    let alive = false
    try {
      for await (const item of detector.guardStream(ref.stream('watch', { ...params, startRevision: next }, options))) {
        const first = !alive
        alive = true
        selector.sample()
        next = Math.max(next, item.revision + 1)
        // Skip the initial progress notification of a resumed stream.
        if (first && opened && item.events.length === 0) continue
        opened = true
        yield item
        if (replica !== selector.current) break
      }
    } catch (error) {
      if (signal?.aborted) return
      if (!isReplicaFailure(codeOf(error))) throw error
    }
    selector.leave(replica)
    if (!alive) await sleep(context.clock, retryDelayMs, signal).catch(() => {})
  }
}

/** Reads and joins the pages of a result that is too large for one message. */
async function readPages(params: RangeParams, read: (page: RangeParams) => Promise<RangeResult>): Promise<RangeResult> {
  const first = await read(params)
  const wanted = params.limit ? Math.min(params.limit, first.count) : first.count
  if (params.countOnly || isSortedOrFiltered(params) || first.items.length >= wanted || params.end === undefined) return first
  const items: KeyValue[] = [...first.items]
  // Later pages read at the first page's revision, which is already linearizable.
  const page: RangeParams = { ...params, revision: params.revision || first.revision, skipCount: true }
  while (items.length < wanted) {
    const last = items.at(-1)
    const next = await read({
      ...page,
      key: last ? `${last.key}\0` : params.key,
      ...(params.limit ? { limit: wanted - items.length } : {}),
    })
    if (next.items.length === 0) break
    items.push(...next.items)
  }
  return { ...first, items, more: first.count > items.length }
}

/**
 * Coalesces concurrent calls into the next request. A call never joins a request that was already sent, because its response could predate
 * the call.
 */
function coalesce(call: (options: StoreCallOptions) => Promise<number>): (options?: StoreCallOptions) => Promise<number> {
  let next: Promise<number> | undefined
  let current: Promise<unknown> = Promise.resolve()
  return (options) => {
    if (options) return call(options)
    if (next) return next
    const begun = current.then(() => {
      next = undefined
      return call({})
    })
    next = begun
    current = begun.catch(() => {})
    return begun
  }
}

/** Returns the Range.end that selects all keys with this prefix, or '\0' (no upper bound) if no key follows them. */
export function prefixEnd(prefix: string): Range['end'] & string {
  const end = prefix.length - 1
  // Fast path: every list calls this, and most prefixes end in a slash.
  if (end >= 0 && prefix.charCodeAt(end) < 0x7f) return prefix.slice(0, end) + String.fromCharCode(prefix.charCodeAt(end) + 1)
  const points = Array.from(prefix)
  while (points.length > 0) {
    const last = (points.pop() as string).codePointAt(0) as number
    // Skip the surrogate range, and carry over past the last Unicode plane.
    const next = last === 0xd7ff ? 0xe000 : last + 1
    if (next <= 0x10ffff) return points.join('') + String.fromCodePoint(next)
  }
  return '\0'
}
