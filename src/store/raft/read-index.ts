/**
 * ReadIndex: linearizable reads that do not write to the log (thesis, section 6.4). The leader records its commit index, confirms its
 * leadership with a quorum, and then responds with that index.
 *
 * Each read attempt gets a new sequence number, which heartbeats carry and their responses echo. An echo confirms that read and all earlier
 * ones, because it was sent after they arrived. It never confirms a later attempt, so a leader that was paused and deposed cannot serve a
 * read with old responses.
 *
 * Invariants:
 * 1. Sequence numbers increase along the queue.
 * 2. Every echoed sequence number has been issued.
 * 3. The queue is empty unless this member is the leader.
 */
import { assert } from '../../base/assert.js'
import { quorumIndex } from './quorum.js'
import type { ConfState, NodeId } from './types.js'

/** A read that is waiting for confirmation by a quorum. */
export interface PendingRead {
  readonly from: NodeId
  readonly context: string
  /** The leader's commit index when the read arrived. */
  readonly index: number
  readonly sequence: number
}

export class ReadQueue {
  #queue: PendingRead[] = []
  #sequence = 0
  #echoed = new Map<NodeId, number>()
  /** Reads that arrived before the leader committed an entry in its term, when its commit index could still be stale. */
  #early: { readonly from: NodeId; readonly context: string }[] = []

  /** Holds a read until takeEarly() is called. */
  postpone(from: NodeId, context: string): void {
    this.#early.push({ from, context })
  }

  takeEarly(): readonly { readonly from: NodeId; readonly context: string }[] {
    return this.#early.splice(0)
  }

  /** Queues a read and returns its sequence number. */
  add(read: { from: NodeId; context: string; index: number }): number {
    // A sequence number is never reused, even if the caller reuses a context.
    this.#sequence += 1
    this.#queue.push({ ...read, sequence: this.#sequence })
    return this.#sequence
  }

  /** The sequence number of the newest pending read, or 0. */
  get lastSequence(): number {
    return this.#queue.at(-1)?.sequence ?? 0
  }

  /** Records a member's echo. Removes and returns the reads that a quorum has now confirmed. */
  echo(from: NodeId, sequence: number, members: ConfState): readonly PendingRead[] {
    this.#echoed.set(from, Math.max(sequence, this.#echoed.get(from) ?? 0))
    const confirmed = quorumIndex(members, (id) => this.#echoed.get(id))
    const end = this.#queue.findIndex((read) => read.sequence > confirmed)
    return this.#queue.splice(0, end < 0 ? this.#queue.length : end)
  }

  /** Drops all reads, which their callers retry. The sequence counter keeps its value. */
  reset(): void {
    this.#queue = []
    this.#echoed = new Map()
    this.#early = []
  }

  /** Asserts the invariants in this module's header. */
  check(isLeader: boolean): void {
    assert(
      this.#queue.every((read, at) => at === 0 || read.sequence > (this.#queue[at - 1]?.sequence ?? 0)),
      'read sequence numbers must increase',
    )
    for (const sequence of this.#echoed.values()) assert(sequence <= this.#sequence, 'an echoed sequence number must have been issued')
    assert(isLeader || (this.#queue.length === 0 && this.#early.length === 0), 'only a leader may have pending reads')
  }
}
