/**
 * Compacts the store every --etcd-compaction-interval, which keeps between one and two intervals of history. Progress is recorded in the
 * store itself, for two reasons: a server that restarts more often than the interval would otherwise never compact, and several servers can
 * share the work.
 */
import { sleep } from '../../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { StoreClient } from '../../../store/client.js'
import type { KeyValue } from '../../../store/protocol.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'

/** Outside the key prefix of every resource. */
const compactionKey = '/troupe/compaction'

const everyMsDefault = 300_000
/** A reset keeps at least this many revisions of history. */
const revisionsKept = 1_000

/** The record of the last compaction round. */
interface Mark {
  /** The store is compacted up to this revision. */
  readonly compacted: number
  /** The store's revision at that round. The next round compacts up to it. */
  readonly revision: number
  /** Milliseconds since the epoch. */
  readonly atMs: number
}

export interface CompactionOptions {
  readonly context: Context
  readonly store: StoreClient
  readonly watchCache: Pick<WatchCache, 'compacted' | 'revision' | 'trim'>
  /** 0 disables compaction. Default: five minutes. */
  readonly everyMs?: number | undefined
}

/** Compacts until the context's signal is aborted. */
export async function compactRegularly({ context, store, watchCache, everyMs = everyMsDefault }: CompactionOptions): Promise<void> {
  const { clock, signal, log } = context
  if (everyMs === 0) return
  compactAfterResets({ context, store, watchCache })
  /** The mark's modRevision at the previous check. */
  let seen: number | undefined

  /** The mark's timestamp may come from another host's clock, so only the first check uses it. */
  function msUntilDue({ atMs }: Mark, modRevision: number): number {
    if (seen === undefined) return Math.min(atMs + everyMs - clock.now(), everyMs)
    return modRevision === seen ? 0 : everyMs
  }

  /** Reads the mark and compacts if a round is due. Returns the time until the next check. */
  async function compactIfDue(): Promise<number> {
    const { items, revision } = await store.range({ key: compactionKey }, { signal })
    const known = items[0] && read(items[0])
    // A mark that is ahead of the store came from a backup.
    const mark = known && known.revision <= revision ? known : undefined
    const compacted = mark?.compacted ?? 0
    watchCache.compacted = Math.max(watchCache.compacted, compacted)
    const modRevision = items[0]?.modRevision ?? 0
    const leftMs = mark ? msUntilDue(mark, modRevision) : 0
    seen = modRevision
    if (leftMs > 0) return leftMs
    const next: Mark = { compacted: mark?.revision ?? compacted, revision, atMs: clock.now() }
    const { succeeded, revision: written } = await store.txn({
      compare: [{ key: compactionKey, target: 'modRevision', is: '=', value: modRevision }],
      success: [{ type: 'put', key: compactionKey, value: new TextEncoder().encode(JSON.stringify(next)) }],
      failure: [],
    })
    if (!succeeded) return compactIfDue()
    seen = written
    if (next.compacted > watchCache.compacted) {
      await store.compact(next.compacted)
      watchCache.compacted = next.compacted
    }
    return everyMs
  }

  while (!signal.aborted) {
    const waitMs = await compactIfDue().catch((error: unknown) => {
      if (signal.aborted) return everyMs
      if (!(error instanceof CodedError)) throw error
      log.warn('The store could not be compacted', { message: messageOf(error) })
      return everyMs
    })
    await sleep(clock, waitMs, signal).catch(() => {})
  }
}

/** A test suite can write far more in one interval than the cluster ever holds, and nobody reads the history of much earlier tests. */
function compactAfterResets({ context, store, watchCache }: CompactionOptions): void {
  let earlier = watchCache.revision
  context.resets.onPhase((phase) => {
    if (phase !== 'running' || watchCache.revision - earlier < revisionsKept) return
    const revision = earlier
    earlier = watchCache.revision
    watchCache.trim(revision)
    watchCache.compacted = Math.max(watchCache.compacted, revision)
    store.compact(revision).catch((error: unknown) => {
      // Another server or the regular compaction can be ahead.
      if (codeOf(error) !== 'Compacted') context.log.warn('The store could not be compacted', { message: messageOf(error) })
    })
  }, context.signal)
}

/** Returns undefined if the value is not a valid mark. */
function read({ value }: KeyValue): Mark | undefined {
  try {
    const { compacted, revision, atMs } = JSON.parse(new TextDecoder().decode(value)) as Partial<Mark>
    return [compacted, revision, atMs].every(Number.isFinite) ? ({ compacted, revision, atMs } as Mark) : undefined
  } catch {
    return undefined
  }
}
