/**
 * Detects that this replica is not keeping up with the majority. Knowing a leader does not prove that it is: a follower that cannot send, or
 * whose disk is stuck, still receives heartbeats.
 *
 * Every cast between replicas carries a Stamp. When the leader echoes tick T with commit index C, and this replica has applied C, it has
 * everything that was committed before T. A leader uses the echoes of a quorum and its own commit index. The replica is stalled when that T
 * is more than `stallMs` ago. Time is counted in its own ticks, so a pause or quiescence does not count. Safety does not depend on any of this.
 */

import type { ReplicaSettings } from './config.js'
import type { Stamp } from './protocol.js'
import type { RaftNode } from './raft/node.js'
import { quorumIndex } from './raft/quorum.js'
import { noNode } from './raft/types.js'
import { ordinalOf } from './repair/member-id.js'

/** A log index at a tick. */
interface Mark {
  readonly tick: number
  readonly index: number
}

export class StallDetector {
  readonly #node: RaftNode
  readonly #stallTicks: number
  /** The last stamp from each peer, by ordinal. */
  readonly #received = new Map<number, Stamp>()
  #ticks = 0
  /** The last term with a known leader, and the tick at which that leader became known. */
  #term = { number: 0, since: 0 }
  /** Echoed ticks whose commit index is not applied yet, oldest first. */
  #unapplied: Mark[] = []
  #currentAt = 0
  /** An entry whose commit is being timed, and the result for the previous one. */
  #uncommitted: Mark | undefined
  #commitTicks = 0
  #committed = 0

  constructor(node: RaftNode, { stallMs, tickMs }: Pick<ReplicaSettings, 'stallMs' | 'tickMs'>) {
    this.#node = node
    this.#stallTicks = Math.ceil(stallMs / tickMs)
  }

  get isStalled(): boolean {
    return this.#isOld(this.#currentAt)
  }

  /**
   * Whether this is a stalled leader that the others would do better without: its round trips are slow, or they commit promptly what it
   * cannot write. If every disk is slow it must stay, because votes would reach the disks too late for any election to succeed.
   */
  get shouldStepDown(): boolean {
    const { role, config } = this.#node.inspect()
    if (role !== 'leader' || !this.isStalled) return false
    return this.#isOld(this.#confirmed().tick) || this.#commitTicks < config.electionTicks
  }

  stampFor(peer: number): Stamp {
    const { role, log } = this.#node.inspect()
    const echo = this.#received.get(peer)?.[0] ?? 0
    return role === 'leader' ? [this.#ticks, echo, log.committed] : [this.#ticks, echo]
  }

  receive(peer: number, stamp: Stamp): void {
    this.#received.set(peer, stamp)
  }

  /** The leader of a new term gets `stallMs` to bring this replica up to date. */
  leaderChanged(): void {
    const { term, leader } = this.#node.inspect()
    if (leader !== noNode && term !== this.#term.number) this.#term = { number: term, since: this.#ticks }
  }

  tick(): void {
    const { applied } = this.#node.inspect().log
    this.#ticks++
    this.#unapplied.push(this.#confirmed())
    for (const { tick, index } of this.#unapplied) if (index <= applied) this.#currentAt = Math.max(this.#currentAt, tick)
    this.#unapplied = this.#unapplied.filter(({ tick }) => tick > this.#currentAt && this.#ticks - tick <= this.#stallTicks)
    this.#timeCommit()
  }

  #isOld(tick: number): boolean {
    return this.#ticks - Math.max(tick, this.#term.since) > this.#stallTicks
  }

  #confirmed(): Mark {
    const { id, leader, members, log } = this.#node.inspect()
    // A learner or a removed member has no election timeout, so it can go on following a replica that no longer leads.
    if (leader !== id) return this.#received.get(ordinalOf(leader))?.[2] === undefined ? { tick: 0, index: 0 } : this.#echoOf(leader)
    return { tick: quorumIndex(members, (member) => (member === id ? this.#ticks : this.#echoOf(member).tick)), index: log.committed }
  }

  #echoOf(member: number): Mark {
    const [, tick = 0, index = 0] = this.#received.get(ordinalOf(member)) ?? []
    // A later tick is from before this replica's restart.
    return { tick: tick > this.#ticks ? 0 : tick, index }
  }

  #timeCommit(): void {
    const { committed, lastIndex } = this.#node.inspect().log
    if (this.#uncommitted && this.#uncommitted.index > committed) return
    if (this.#uncommitted) this.#commitTicks = this.#ticks - this.#uncommitted.tick
    // Entries that were appended and committed within this tick.
    else if (committed > this.#committed) this.#commitTicks = 0
    this.#committed = committed
    this.#uncommitted = lastIndex > committed ? { tick: this.#ticks, index: lastIndex } : undefined
  }
}
