/** Decides when to take a snapshot, and truncates the log once it is stored. */

import type { Applied } from './applied.js'
import type { ReplicaSettings } from './config.js'
import type { LogWriter } from './log-writer.js'
import { entryBytes } from './raft/entry-size.js'
import type { MemoryStorage } from './raft/memory-storage.js'
import type { Snapshots } from './snapshots.js'
import type { SnapshotMarker, Wal } from './wal.js'

export interface LogKeeper {
  /** Starts a snapshot if one is due. */
  snapshotIfDue(snapshots: Snapshots): void
  /** Records a stored snapshot in the WAL, then drops the entries, segments and snapshots before it. */
  taken(marker: SnapshotMarker, snapshots: Snapshots): Promise<void>
}

interface LogKeeperOptions {
  readonly settings: ReplicaSettings
  readonly applied: Applied
  readonly storage: MemoryStorage
  readonly writer: LogWriter
  readonly wal: Wal
}

/** The data of Raft's snapshots. It is empty, because their content is on disk. */
export const noData = new Uint8Array(0)

/** A state up to this size is snapshotted as often as the settings say. */
const smallBytes = 16 * 1024 * 1024
/** For a larger state, the log must first grow by this fraction of the excess. Otherwise snapshots would dominate disk writes. */
const logShare = 0.25

export function createLogKeeper({ settings, applied, storage, writer, wal }: LogKeeperOptions): LogKeeper {
  const { snapshotEntries, snapshotBytes, catchUpEntries } = settings

  function isDue(): boolean {
    const since = applied.index - (storage.snapshot()?.index ?? 0)
    const bytes = applied.bytesSinceSnapshot
    if (bytes === Number.POSITIVE_INFINITY) return true
    if (since === 0 || (since < snapshotEntries && bytes < snapshotBytes)) return false
    return bytes >= (applied.state.keyspace.bytes - smallBytes) * logShare
  }

  /** Returns the last index to drop from memory after a snapshot at `index`. */
  function lastDropped(index: number): number {
    const first = Math.max(storage.firstIndex(), index - catchUpEntries + 1)
    if (first > index) return index
    const kept = storage.entries(first, index + 1, Number.POSITIVE_INFINITY)
    let room = snapshotBytes / 2
    const last = kept.findLastIndex((entry) => {
      room -= entryBytes(entry)
      return room < 0
    })
    return first + last
  }

  return {
    snapshotIfDue(snapshots) {
      if (!isDue()) return
      // An installed snapshot is applied before it reaches the log, which until then may hold an uncommitted entry at that index.
      if (storage.term(applied.index) !== applied.term) return
      const isBegun = snapshots.take({ index: applied.index, term: applied.term, members: applied.members }, applied.state)
      if (isBegun) applied.bytesSinceSnapshot = 0
    },
    async taken(marker, snapshots) {
      const { index, members } = marker
      await new Promise<void>((done) => writer.push({ records: [{ type: 'snapshotTaken', ...marker }], mustSync: true, done }))
      if ((storage.snapshot()?.index ?? 0) >= index) return
      storage.createSnapshot(index, members, noData)
      storage.compact(lastDropped(index))
      await wal.drop(index)
      await snapshots.clean(index)
    },
  }
}
