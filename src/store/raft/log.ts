/**
 * The Raft log: the durable entries in LogStorage, overlaid with the unstable tail. It tracks three indexes that never decrease:
 *
 *   first .. applied .. applying .. committed .. last
 *
 * Invariants:
 * 1. applied <= applying <= committed <= last.
 * 2. Terms never decrease along the log.
 * 3. Committed entries are never replaced. append() asserts this.
 */
import { assert } from '../../base/assert.js'
import { entryBytes, limitBytes } from './entry-size.js'
import type { LogStorage } from './storage.js'
import type { Entry, Snapshot } from './types.js'
import { Unstable } from './unstable.js'

/** Index and term identify an entry uniquely (paper, figure 3: Log Matching). */
export interface EntryId {
  readonly index: number
  readonly term: number
}

export class RaftLog {
  readonly unstable: Unstable
  readonly #storage: LogStorage
  readonly #applyingBytesMax: number
  committed: number
  /** The last index that was returned to the caller to be applied. */
  #applying: number
  #applyingBytes = 0
  #applyingPaused = false
  applied: number

  /** `applyingBytesMax` limits the size of the entries that the caller has received but not yet applied. */
  constructor(storage: LogStorage, applyingBytesMax: number) {
    this.#storage = storage
    this.#applyingBytesMax = applyingBytesMax
    this.unstable = new Unstable(storage.lastIndex() + 1)
    this.committed = storage.firstIndex() - 1
    this.#applying = this.committed
    this.applied = this.committed
  }

  get firstIndex(): number {
    return this.unstable.firstIndex ?? this.#storage.firstIndex()
  }

  get lastIndex(): number {
    return this.unstable.lastIndex ?? this.#storage.lastIndex()
  }

  get lastId(): EntryId {
    return { index: this.lastIndex, term: this.term(this.lastIndex) ?? 0 }
  }

  /** Returns undefined if the entry is compacted or beyond the end of the log. */
  term(index: number): number | undefined {
    const unstable = this.unstable.term(index)
    if (unstable !== undefined) return unstable
    return index + 1 < this.firstIndex || index > this.lastIndex ? undefined : this.#storage.term(index)
  }

  matches(id: EntryId): boolean {
    return this.term(id.index) === id.term
  }

  /** Returns whether a log that ends with `last` is at least as up to date as this one (paper, section 5.4.1). */
  isUpToDate(last: EntryId): boolean {
    const own = this.lastId
    return last.term > own.term || (last.term === own.term && last.index >= own.index)
  }

  /** Returns the entries in [low, high) that fit into `bytesMax`, but at least one. Returns undefined if `low` is compacted. */
  slice(low: number, high: number, bytesMax: number): readonly Entry[] | undefined {
    if (low < this.firstIndex) return undefined
    assert(high <= this.lastIndex + 1, `entries below ${high} must be in the log, which ends at ${this.lastIndex}`)
    if (low >= high) return []
    const { offset } = this.unstable
    if (low >= offset) return limitBytes(this.unstable.slice(low, high), bytesMax)
    const stable = this.#storage.entries(low, Math.min(high, offset), bytesMax)
    if (high <= offset || stable.length < offset - low) return stable
    return limitBytes([...stable, ...this.unstable.slice(offset, high)], bytesMax)
  }

  /** Like slice(), up to the end of the log. */
  entriesFrom(low: number, bytesMax: number): readonly Entry[] | undefined {
    return low > this.lastIndex ? [] : this.slice(low, this.lastIndex + 1, bytesMax)
  }

  /** Appends entries, replacing any existing entries from the first new index on. Returns the new last index. */
  append(entries: readonly Entry[]): number {
    const first = entries[0]
    if (!first) return this.lastIndex
    assert(first.index > this.committed, `entry ${first.index} would replace a committed one, up to ${this.committed}`)
    assert(first.index <= this.lastIndex + 1, `entry ${first.index} would leave a gap after ${this.lastIndex}`)
    this.unstable.truncateAndAppend(entries)
    return this.lastIndex
  }

  /**
   * The receiver side of AppendEntries (paper, figure 2). Returns the last index that matches the leader's log, or undefined if this log
   * does not contain `previous`. Only a conflicting entry truncates the log, because a delayed message whose entries all match must not
   * remove later ones.
   */
  maybeAppend(previous: EntryId, entries: readonly Entry[], leaderCommit: number): number | undefined {
    if (!this.matches(previous)) return undefined
    const lastMatching = previous.index + entries.length
    const conflict = entries.findIndex((entry) => !this.matches(entry))
    if (conflict >= 0) this.append(entries.slice(conflict))
    this.commitTo(Math.min(leaderCommit, lastMatching))
    return lastMatching
  }

  /**
   * Returns the last position at or below `index` whose term is at most `term`. The logs cannot match above it. A returned term of 0 means
   * that the position is compacted, so its term is unknown.
   */
  findConflictByTerm(index: number, term: number): EntryId {
    for (let at = index; at > 0; at--) {
      const own = this.term(at)
      if (own === undefined) return { index: at, term: 0 }
      if (own <= term) return { index: at, term: own }
    }
    return { index: 0, term: 0 }
  }

  commitTo(index: number): void {
    if (index <= this.committed) return
    assert(
      index <= this.lastIndex,
      `committed ${index} must be in the log, which ends at ${this.lastIndex}: the log was truncated, corrupted or lost`,
    )
    this.committed = index
  }

  /**
   * Commits up to `id` if the log has that entry. A leader passes its own term, because it may commit only entries of that term by counting
   * replicas (paper, section 5.4.2).
   */
  maybeCommit(id: EntryId): boolean {
    if (id.index <= this.committed || !this.matches(id)) return false
    this.commitTo(id.index)
    return true
  }

  snapshot(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.#storage.snapshot()
  }

  restore(snapshot: Snapshot): void {
    this.committed = snapshot.index
    this.unstable.restore(snapshot)
  }

  #appliableMax(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1)
  }

  /** Returns false while a snapshot is pending, because the snapshot must be applied first. */
  hasNextCommitted(allowUnstable: boolean): boolean {
    return !this.#applyingPaused && !this.unstable.snapshot && this.#applying < this.#appliableMax(allowUnstable)
  }

  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return []
    const room = Math.max(0, this.#applyingBytesMax - this.#applyingBytes)
    const entries = this.slice(this.#applying + 1, this.#appliableMax(allowUnstable) + 1, room)
    assert(entries, `committed entries after ${this.#applying} must not be compacted`)
    return entries
  }

  /** Records that these entries were returned to the caller to be applied. */
  acceptApplying(entries: readonly Entry[], allowUnstable: boolean): void {
    const last = entries.at(-1)
    if (!last) return
    this.#applying = last.index
    this.#applyingBytes += sizeOf(entries)
    this.#applyingPaused = this.#applyingBytes >= this.#applyingBytesMax || last.index < this.#appliableMax(allowUnstable)
  }

  /** Records that the state machine has reached `index` by applying `entries`. */
  appliedTo(index: number, entries: readonly Entry[]): void {
    assert(index >= this.applied && index <= this.committed, `applied ${index} must be in [${this.applied}, ${this.committed}]`)
    this.applied = index
    this.#applying = Math.max(this.#applying, index)
    this.#applyingBytes = Math.max(0, this.#applyingBytes - sizeOf(entries))
    this.#applyingPaused = this.#applyingBytes > 0 && this.#applyingBytes >= this.#applyingBytesMax
  }

  /** Asserts the invariants in this module's header. Checks terms only for the unstable tail and the entry before it. */
  check(): void {
    assert(this.applied <= this.#applying, `applied ${this.applied} <= applying ${this.#applying}`)
    assert(this.#applying <= this.committed, `applying ${this.#applying} <= committed ${this.committed}`)
    assert(this.committed <= this.lastIndex, `committed ${this.committed} <= last ${this.lastIndex}`)
    this.unstable.check()
    let term = 0
    for (let index = Math.max(this.unstable.offset - 1, this.firstIndex - 1); index <= this.lastIndex; index++) {
      const next = this.term(index) ?? 0
      assert(next >= term, `terms must not decrease at ${index}`)
      term = next
    }
  }
}

function sizeOf(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + entryBytes(entry), 0)
}
