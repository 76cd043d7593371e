/**
 * The store keeps the history of one interval, and at most of two (--etcd-compaction-interval). How far it has come, and when that was, is
 * written into the store itself: a server that dies more often than the interval passes would begin to count anew each time and never
 * compact, and of several servers one does it for all.
 */
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { StoreClient } from '../../store/client.js'
import type { KeyValue } from '../../store/protocol.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'

/** Beside the objects, below no prefix of theirs. */
export const compactionKey = '/troupe/compaction'

const everyMsDefault = 300_000

/** What was so at the last round. */
interface Mark {
  /** Compacted up to here. */
  readonly compacted: number
  /** The revision then: the next round compacts to it. */
  readonly revision: number
  /** Milliseconds since the epoch. */
  readonly atMs: number
}

export interface CompactionOptions {
  readonly context: Context
  readonly store: StoreClient
  readonly watchCache: Pick<WatchCache, 'compacted'>
  /** 0: never. Default five minutes. */
  readonly everyMs?: number | undefined
}

/** Compacts until the context's signal is aborted. */
export async function compactRegularly({ context, store, watchCache, everyMs = everyMsDefault }: CompactionOptions): Promise<void> {
  const { clock, signal, log } = context
  if (everyMs === 0) return
  /** The modRevision of the mark at the last look. */
  let seen: number | undefined

  /** The mark's timestamp may come from another host's clock, so it counts only at the first look. */
  function msUntilDue({ atMs }: Mark, modRevision: number): number {
    if (seen === undefined) return Math.min(atMs + everyMs - clock.now(), everyMs)
    return modRevision === seen ? 0 : everyMs
  }

  /** Looks how far it is, and compacts when it is time; how long to wait then. */
  async function look(): Promise<number> {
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
    if (!succeeded) return look()
    seen = written
    if (next.compacted > compacted) {
      await store.compact(next.compacted)
      watchCache.compacted = next.compacted
    }
    return everyMs
  }

  while (!signal.aborted) {
    const waitMs = await look().catch((error: unknown) => {
      if (signal.aborted) return everyMs
      if (!(error instanceof CodedError)) throw error
      log.warn('The store could not be compacted', { message: messageOf(error) })
      return everyMs
    })
    await sleep(clock, waitMs, signal).catch(() => {})
  }
}

/** Undefined of what is not ours. */
function read({ value }: KeyValue): Mark | undefined {
  try {
    const { compacted, revision, atMs } = JSON.parse(new TextDecoder().decode(value)) as Partial<Mark>
    return [compacted, revision, atMs].every(Number.isFinite) ? ({ compacted, revision, atMs } as Mark) : undefined
  } catch {
    return undefined
  }
}
