/**
 * The leader's record of one follower's log, and the flow control for that follower. `match` is the last index that is known to be equal in
 * both logs, and `next` is the first index to send.
 *
 *   probe      The last matching index is unknown. One append with entries is in flight at a time, and rejections lower `next`.
 *   replicate  Appends are pipelined, and `next` advances as they are sent.
 *   snapshot   The follower needs compacted entries. No appends are sent until the snapshot has arrived.
 *
 *   probe -> replicate       an append was accepted              becomeReplicate
 *   replicate -> probe       an append was rejected or lost      becomeProbe
 *   any -> snapshot          next - 1 is compacted               becomeSnapshot
 *   snapshot -> probe        the snapshot arrived, or failed     becomeProbe
 *
 * Invariants:
 * 1. match < next.
 * 2. match <= the leader's last index.
 * 3. The inflight window is empty, except in state replicate.
 * 4. pendingSnapshot is 0, except in state snapshot.
 * 5. match never decreases within a term, except in forgetMatch().
 */
import { assert } from '../../base/assert.js'
import { Inflights } from './inflights.js'

export type ProgressState = 'probe' | 'replicate' | 'snapshot'

export class Progress {
  match: number
  next: number
  /** The last commit index sent to the follower. It is capped at next - 1 whenever `next` moves back. */
  #sentCommit = 0
  state: ProgressState = 'probe'
  /** The index of the snapshot in flight, or 0. */
  pendingSnapshot = 0
  /** The follower has responded since the last quorum check. */
  recentActive = false
  /** Appends are paused until the follower responds to an append or a heartbeat. */
  paused = false
  readonly learner: boolean
  /** For a learner: the leader's last index at the previous promotion check (promotion.ts). */
  roundEnd: number | undefined
  readonly inflights: Inflights

  constructor(start: { match: number; next: number; learner: boolean; inflightMessagesMax: number; inflightBytesMax: number }) {
    this.match = start.match
    this.next = start.next
    this.learner = start.learner
    this.inflights = new Inflights(start.inflightMessagesMax, start.inflightBytesMax)
  }

  #become(state: ProgressState): void {
    this.paused = false
    this.pendingSnapshot = 0
    this.state = state
    this.inflights.reset()
  }

  becomeProbe(): void {
    const delivered = this.state === 'snapshot' ? this.pendingSnapshot : 0
    this.#become('probe')
    this.next = Math.max(this.match, delivered) + 1
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1)
  }

  /** The follower has lost entries that it had acknowledged. Probing starts again at the end of its log. */
  forgetMatch(lastIndex: number): void {
    this.match = 0
    this.becomeProbe()
    this.next = lastIndex + 1
  }

  becomeReplicate(): void {
    this.#become('replicate')
    this.next = this.match + 1
  }

  becomeSnapshot(index: number): void {
    this.#become('snapshot')
    this.pendingSnapshot = index
    this.next = index + 1
    this.#sentCommit = index
  }

  get isPaused(): boolean {
    return this.state === 'snapshot' || this.paused
  }

  /** Records that an append with this many entries was sent. */
  sentEntries(entries: number, bytes: number): void {
    switch (this.state) {
      case 'replicate':
        if (entries > 0) {
          this.next += entries
          this.inflights.add(this.next - 1, bytes)
        }
        this.paused = this.inflights.full
        break
      case 'probe':
        if (entries > 0) this.paused = true
        break
      case 'snapshot':
        assert(false, 'cannot send an append while a snapshot is in flight')
    }
  }

  sentCommit(commit: number): void {
    this.#sentCommit = commit
  }

  /**
   * Returns whether sending `commit` could advance the follower's commit index. It cannot if all sent entries are already reported as
   * committed.
   */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1
  }

  /** Records that the follower's log matches up to `index`. Returns false if that was already known. */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.paused = false
    return true
  }

  /**
   * Lowers `next` after the follower rejected an append whose prevIndex was `rejected`. The logs may match at `hint`. Returns false for a
   * stale rejection.
   */
  maybeDecreaseTo(rejected: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false
      this.next = this.match + 1
    } else {
      if (this.next - 1 !== rejected) return false
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1)
      this.paused = false
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1)
    return true
  }
}

/** Asserts invariants 1 to 4 of this module's header. */
export function checkProgress(progress: Progress, lastIndex: number): void {
  assert(progress.match < progress.next, `match ${progress.match} must be below next ${progress.next}`)
  assert(progress.match <= lastIndex, `match ${progress.match} must be in the leader's log, which ends at ${lastIndex}`)
  assert(progress.state === 'replicate' || progress.inflights.count === 0, `the inflight window must be empty in state ${progress.state}`)
  assert(progress.state === 'snapshot' || progress.pendingSnapshot === 0, `no snapshot may be pending in state ${progress.state}`)
  progress.inflights.check()
}
