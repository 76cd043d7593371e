/**
 * An in-memory LogStorage. A store replica keeps one as a copy of its WAL, and tests use one as the disk. It keeps entries by reference, so
 * callers must not modify them.
 */
import { assert } from '../../base/assert.js'
import { limitBytes } from './entry-size.js'
import type { LogStorage } from './storage.js'
import { type ConfState, confState, type Entry, emptyHardState, type HardState, type Snapshot } from './types.js'

export interface MemoryStorage extends LogStorage {
  /** Appends entries, replacing any existing entries from the first new index on. Ignores entries below firstIndex(). */
  append(entries: readonly Entry[]): void
  /** Replaces the whole log with a snapshot from the leader. Ignores a snapshot that is not newer than the stored one. */
  applySnapshot(snapshot: Snapshot): void
  /** Records a snapshot of the local state machine at an applied index above the previous snapshot's. Entries remain until compact(). */
  createSnapshot(index: number, members: ConfState, data: Uint8Array): Snapshot
  /** Discards the entries up to and including `index`, which must not be above the snapshot's index. */
  compact(index: number): void
  setHardState(hardState: HardState): void
}

/** Creates a storage with the given contents, by default empty. `members` is used only if there is no snapshot. */
export function createMemoryStorage(
  initial: { hardState?: HardState; members?: ConfState; snapshot?: Snapshot; entries?: readonly Entry[] } = {},
): MemoryStorage {
  let hardState = initial.hardState ?? emptyHardState
  let snapshot: Snapshot = initial.snapshot ?? { index: 0, term: 0, members: initial.members ?? confState([]), data: new Uint8Array() }
  // Only the index and term of the entry before the first one are kept.
  let before = { index: snapshot.index, term: snapshot.term }
  let log: Entry[] = []

  const lastIndex = (): number => before.index + log.length
  const storage: MemoryStorage = {
    initialState: () => ({ hardState, members: snapshot.members }),
    entries: (low, high, bytesMax) => {
      assert(
        low > before.index && low <= high && high <= lastIndex() + 1,
        `entries [${low}, ${high}) must be in the log (${before.index}, ${lastIndex()}]`,
      )
      return limitBytes(log.slice(low - before.index - 1, high - before.index - 1), bytesMax)
    },
    term: (index) => (index === before.index ? before.term : log[index - before.index - 1]?.term),
    firstIndex: () => before.index + 1,
    lastIndex,
    snapshot: () => snapshot,
    append: (entries) => {
      const kept = entries.filter((entry) => entry.index > before.index)
      const first = kept[0]
      if (!first) return
      assert(first.index <= lastIndex() + 1, `entry ${first.index} would leave a gap after ${lastIndex()}`)
      log.length = first.index - before.index - 1
      for (const entry of kept) log.push(entry)
    },
    applySnapshot: (received) => {
      if (received.index <= snapshot.index) return
      snapshot = received
      before = { index: received.index, term: received.term }
      log = []
    },
    createSnapshot: (index, members, data) => {
      const term = storage.term(index)
      assert(term !== undefined && index > snapshot.index, `a snapshot at ${index} must be newer than ${snapshot.index} and in the log`)
      snapshot = { index, term, members, data }
      return snapshot
    },
    compact: (index) => {
      if (index <= before.index) return
      const term = storage.term(index)
      assert(term !== undefined && index <= snapshot.index, `compacting the log to ${index} requires a snapshot at or above it`)
      log = log.slice(index - before.index)
      before = { index, term }
    },
    setHardState: (next) => {
      hardState = next
    },
  }
  if (initial.entries) storage.append(initial.entries)
  return storage
}
