/**
 * LogStorage is the Raft core's read-only view of its durable state. The caller does all writing, as each Ready directs. Every method is
 * synchronous and served from memory. memory-storage.ts implements it.
 */
import type { ConfState, Entry, HardState, Snapshot } from './types.js'

export interface LogStorage {
  /** The state at the last shutdown. For a new member, emptyHardState and the initial configuration. Called once. */
  initialState(): { readonly hardState: HardState; readonly members: ConfState }

  /**
   * Returns the entries in [low, high) that fit into bytesMax, but at least one if the range is not empty. Requires firstIndex() <= low <=
   * high <= lastIndex() + 1.
   */
  entries(low: number, high: number, bytesMax: number): readonly Entry[]

  /** The term of an index in [firstIndex() - 1, lastIndex()]. Undefined for an entry that is compacted or does not exist yet. */
  term(index: number): number | undefined

  /** The index of the first entry that is not compacted. 1 for a new log. */
  firstIndex(): number

  /** The index of the last entry, or firstIndex() - 1 if there are no entries. */
  lastIndex(): number

  /**
   * The newest snapshot, whose index is at least firstIndex() - 1. Undefined if none is available yet, in which case the core retries
   * later.
   */
  snapshot(): Snapshot | undefined
}
