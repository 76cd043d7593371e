/** Raft's log, in the WAL and in memory. Memory changes only once a write is durable, so it matches what replaying the WAL would produce. */

import { noData } from './log-keeper.js'
import { createLogWriter, type LogWriter, type LogWriterHooks } from './log-writer.js'
import { createMemoryStorage, type MemoryStorage } from './raft/memory-storage.js'
import type { ConfState, HardState, StorageAppend } from './raft/types.js'
import type { Wal, WalState } from './wal.js'
import type { WalRecord } from './wal-record.js'

export class DurableLog {
  readonly storage: MemoryStorage
  readonly writer: LogWriter

  /** `members` applies only if the log has no snapshot. */
  constructor(wal: Wal, { snapshot, hardState, entries }: WalState, members: ConfState, hooks: LogWriterHooks) {
    const base = snapshot ? { snapshot: { ...snapshot, data: noData } } : { members }
    this.storage = createMemoryStorage({ ...base, hardState, entries })
    this.writer = createLogWriter(wal, hooks)
  }

  /** Several appends may be in flight. Their `durable` callbacks run in order. */
  append({ snapshot, entries, hardState, mustSync }: StorageAppend, durable: () => void): void {
    const records: WalRecord[] = snapshot
      ? [{ type: 'snapshotInstalled', index: snapshot.index, term: snapshot.term, members: snapshot.members }]
      : []
    for (const entry of entries) records.push({ type: 'entry', entry })
    const done = (): void => {
      if (snapshot) this.storage.applySnapshot(snapshot)
      this.storage.append(entries)
      if (hardState) this.storage.setHardState(hardState)
      durable()
    }
    this.writer.push({ records, hardState, mustSync, done })
  }

  /** Starts to sync a hard state, by default the latest. A new commit index otherwise waits for the next entry. */
  sync(hardState?: HardState): void {
    this.writer.push({ records: [], hardState, mustSync: true, done: () => {} })
  }
}
