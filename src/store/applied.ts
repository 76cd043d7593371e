/** The applied state of a replica: the last applied log position, and the state machine and membership at that position. */
import { assert } from '../base/assert.js'
import type { ConfState, Entry, InstallSnapshot } from './raft/types.js'
import type { StoreState } from './state.js'
import type { SnapshotMarker } from './wal.js'

/** The estimated memory overhead of a log entry, in bytes. */
const entryCost = 256

export class Applied {
  state: StoreState
  members: ConfState
  /** The index and term of the last applied entry. Terms never decrease along a log. */
  index: number
  term: number
  /** The memory used by entries applied since the last snapshot. Set to infinity to force a snapshot. */
  bytesSinceSnapshot = 0

  constructor(state: StoreState, members: ConfState, snapshot: SnapshotMarker | undefined) {
    this.state = state
    this.members = members
    this.index = snapshot?.index ?? 0
    this.term = snapshot?.term ?? 0
  }

  /** Advances to the term of the next entry. Returns whether that entry is the first of its term. */
  startsTerm(entry: Entry): boolean {
    assert(entry.index === this.index + 1, `entry ${entry.index} is applied after ${this.index}`)
    if (entry.term <= this.term) return false
    this.term = entry.term
    return true
  }

  /** Records that an entry has been applied. */
  advance(entry: Entry): void {
    this.index = entry.index
    this.bytesSinceSnapshot += entry.data.length + entryCost
  }

  /** Replaces the applied state with a snapshot's. */
  replace(state: StoreState, { index, term, members }: InstallSnapshot['snapshot']): void {
    this.state = state
    this.index = index
    this.term = Math.max(this.term, term)
    this.members = members
    this.bytesSinceSnapshot = 0
  }
}
