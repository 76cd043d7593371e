/**
 * The tail of the log that is not yet known to be durable: a snapshot to install, entries from `offset` on, or both. It overrides the
 * contents of LogStorage at the same indexes. Data is "in progress" once a Ready has returned it to be written.
 *
 * Invariants:
 * 1. entries[i].index = offset + i.
 * 2. offset <= offsetInProgress <= offset + entries.length.
 * 3. A snapshot's index is below offset, and no entry between them is missing.
 */
import { assert } from '../../base/assert.js'
import type { Entry, Snapshot } from './types.js'

export class Unstable {
  snapshot: Snapshot | undefined
  #snapshotInProgress = false
  #entries: Entry[] = []
  #offset: number
  #offsetInProgress: number

  /** `offset` is the index after the last durable entry. */
  constructor(offset: number) {
    this.#offset = offset
    this.#offsetInProgress = offset
  }

  get offset(): number {
    return this.#offset
  }

  get firstIndex(): number | undefined {
    return this.snapshot && this.snapshot.index + 1
  }

  get lastIndex(): number | undefined {
    return this.#entries.at(-1)?.index ?? this.snapshot?.index
  }

  term(index: number): number | undefined {
    if (index < this.#offset) return this.snapshot?.index === index ? this.snapshot.term : undefined
    return this.#entries[index - this.#offset]?.term
  }

  /** Returns the entries in [low, high), which must all be unstable. */
  slice(low: number, high: number): readonly Entry[] {
    assert(low >= this.#offset && high <= this.#offset + this.#entries.length, `entries [${low}, ${high}) must be in the unstable log`)
    return this.#entries.slice(low - this.#offset, high - this.#offset)
  }

  /** The entries that are not yet in progress. */
  get nextEntries(): readonly Entry[] {
    return this.#entries.slice(this.#offsetInProgress - this.#offset)
  }

  get hasNextEntries(): boolean {
    return this.#offsetInProgress < this.#offset + this.#entries.length
  }

  /** The snapshot, unless it is already in progress. */
  get nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.snapshot
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0
  }

  /** Marks the snapshot and all entries as in progress. */
  accept(): void {
    this.#offsetInProgress = this.#offset + this.#entries.length
    if (this.snapshot) this.#snapshotInProgress = true
  }

  /** Drops the entries up to (index, term), which are now durable. Does nothing if that entry was replaced during the write. */
  stableTo(index: number, term: number): void {
    if (index < this.#offset || this.term(index) !== term) return
    this.#entries = this.#entries.slice(index + 1 - this.#offset)
    this.#offset = index + 1
    this.#offsetInProgress = Math.max(this.#offsetInProgress, this.#offset)
  }

  /** Drops the snapshot at `index`, which is now durable and loaded. */
  stableSnapshotTo(index: number): void {
    if (this.snapshot?.index !== index) return
    this.snapshot = undefined
    this.#snapshotInProgress = false
  }

  /** Replaces all contents with a snapshot. */
  restore(snapshot: Snapshot): void {
    this.snapshot = snapshot
    this.#snapshotInProgress = false
    this.#entries = []
    this.#offset = snapshot.index + 1
    this.#offsetInProgress = this.#offset
  }

  /** Appends entries, replacing any existing entries from the first new index on. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const first = entries[0]
    if (!first) return
    if (first.index <= this.#offset) {
      this.#entries = [...entries]
      this.#offset = first.index
    } else {
      // Modifies the array in place, because it can be long with a slow disk. This is safe because callers only receive copies.
      if (first.index < this.#offset + this.#entries.length) this.#entries.length = first.index - this.#offset
      for (const entry of entries) this.#entries.push(entry)
    }
    this.#offsetInProgress = Math.min(this.#offsetInProgress, first.index)
  }

  /** Asserts the invariants in this module's header. */
  check(): void {
    assert(
      this.#entries.every((entry, at) => entry.index === this.#offset + at),
      'unstable entries must be contiguous',
    )
    assert(
      this.#offset <= this.#offsetInProgress && this.#offsetInProgress <= this.#offset + this.#entries.length,
      'entries in progress must be in the unstable log',
    )
    assert(!this.snapshot || this.snapshot.index < this.#offset, 'the entries must follow the snapshot')
  }
}
