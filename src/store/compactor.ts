/**
 * Automatic compaction, run by the leader (etcd's server/etcdserver/api/v3compactor).
 * - 'periodic' samples the revision ten times per retention period, and compacts to the sample that is one period old. A new leader starts
 *   with no samples.
 * - 'revision' periodically compacts all but the last `retention` revisions.
 */
import type { Clock, Timer } from '../base/clock.js'
import type { AutoCompaction } from './config.js'

export interface CompactorOptions {
  readonly clock: Clock
  readonly autoCompaction: AutoCompaction
  /** Returns the current revision, or undefined if this replica is not the leader. */
  readonly revision: () => number | undefined
  /** Compacts to a revision. Errors are ignored. */
  readonly compact: (revision: number) => Promise<unknown>
}

const samplesPerRetention = 10
const everyMsDefault = 300_000

/** Starts the compaction timer, which stops with the actor. */
export function startCompactor(options: CompactorOptions): Timer {
  const { clock, autoCompaction } = options
  let last = 0
  const compact = (revision: number | undefined): void => {
    if (revision === undefined || revision <= last || revision < 1) return
    last = revision
    options.compact(revision).catch(() => {
      last = 0
    })
  }
  if (autoCompaction.mode === 'revision')
    return clock.every(autoCompaction.everyMs ?? everyMsDefault, () => {
      const revision = options.revision()
      if (revision !== undefined) compact(revision - autoCompaction.retention)
    })
  let samples: number[] = []
  return clock.every(Math.max(1, Math.floor(autoCompaction.retentionMs / samplesPerRetention)), () => {
    const revision = options.revision()
    if (revision === undefined) {
      samples = []
      return
    }
    samples.push(revision)
    if (samples.length > samplesPerRetention) compact(samples.shift())
  })
}
