/**
 * A replica's tick timer, which an idle group quiesces. Raft's safety does not depend on ticks, so skipping some can only delay an election.
 *
 * 1. A leader that has been idle for a few ticks sends `quiesce` with its heartbeat.
 * 2. An idle follower with the same log responds with `quiesced`, and stops its election timer.
 * 3. When all have responded, the leader postpones its next tick by `quiesceMs`, and then repeats step 1.
 *
 * A request, any other message, or the start or death of a peer ends this. It also ends when a heartbeat or a response is missing, so that
 * a partitioned replica does not serve stale watches for ever.
 */
import type { Clock, Timer } from '../base/clock.js'
import type { ReplicaSettings } from './config.js'
import type { PeerMessage } from './peer-message.js'
import type { Peers } from './peers.js'
import type { RaftNode } from './raft/node.js'
import { ordinalOf } from './repair/member-id.js'

export interface TickerOptions {
  readonly clock: Clock
  readonly settings: Pick<ReplicaSettings, 'tickMs' | 'quiesceMs'>
  readonly node: RaftNode
  readonly peers: Pick<Peers, 'send'>
  /** Ticks the replica, and schedules a round that calls flush(). */
  readonly tick: () => void
  /** Whether anything outside Raft needs ticks. */
  readonly isBusy: () => boolean
}

const idleTicksMin = 4
/** How late a quiescent leader's heartbeat may be before a follower wakes the group. */
const graceTicks = 2

export class Ticker {
  readonly #options: TickerOptions
  #timer: Timer | undefined
  #isQuiescent = false
  #idleTicks = 0
  #isOfferDue = false
  /** The ordinals of the followers that have not responded to the last `quiesce`. */
  readonly #awaited = new Set<number>()

  constructor(options: TickerOptions) {
    this.#options = options
  }

  start(): void {
    this.#schedule(this.#options.settings.tickMs)
  }

  /** Reports local work. A follower wakes the others too, because they ignore a candidate until their own election timers have run out. */
  wake(): void {
    const { node, peers } = this.#options
    if (this.#isQuiescent && node.inspect().role !== 'leader') for (const id of this.#others()) peers.send(id, { type: 'wake' })
    this.#resume()
  }

  /** Must see every message from a peer, in order. */
  receive(sender: number, message: PeerMessage): void {
    const { node, peers, settings } = this.#options
    if (message.type === 'heartbeatResponse') return
    if (message.type !== 'quiesce' && message.type !== 'quiesced') return this.#resume()
    const { term, log, role } = node.inspect()
    if (message.term !== term || message.index !== log.lastIndex || !this.#isIdle()) return
    if (message.type === 'quiesced') {
      if (this.#awaited.delete(sender)) this.#quiesceIfAgreed()
    } else if (role === 'follower') {
      peers.send(sender, { ...message, type: 'quiesced' })
      this.#quiesce(settings.quiesceMs + graceTicks * settings.tickMs)
    }
  }

  /** Call it after Raft's messages are queued. A heartbeat that followed `quiesce` would wake the follower again. */
  flush(): void {
    if (!this.#isOfferDue) return
    this.#isOfferDue = false
    const { node, peers } = this.#options
    const { term, log } = node.inspect()
    for (const id of this.#others()) {
      this.#awaited.add(ordinalOf(id))
      peers.send(id, { type: 'quiesce', term, index: log.lastIndex })
    }
    this.#quiesceIfAgreed()
  }

  #tick(): void {
    const { node, tick } = this.#options
    if (node.inspect().role !== 'leader' || this.#awaited.size > 0) this.wake()
    this.#restoreTimer()
    tick()
    this.#idleTicks = node.inspect().role === 'leader' && this.#isIdle() ? this.#idleTicks + 1 : 0
    this.#isOfferDue = this.#idleTicks >= idleTicksMin
  }

  #isIdle(): boolean {
    const { role, log, progress, transferee } = this.#options.node.inspect()
    if (log.applied !== log.lastIndex || transferee || this.#options.isBusy()) return false
    return (
      role !== 'leader' || [...progress.values()].every((one) => one.match === log.lastIndex && one.state === 'replicate' && !one.learner)
    )
  }

  #others(): number[] {
    const { id, progress } = this.#options.node.inspect()
    return [...progress.keys()].filter((other) => other !== id)
  }

  #quiesceIfAgreed(): void {
    if (this.#awaited.size === 0) this.#quiesce(this.#options.settings.quiesceMs)
  }

  #quiesce(forMs: number): void {
    this.#isQuiescent = true
    this.#schedule(forMs)
  }

  #resume(): void {
    this.#idleTicks = 0
    this.#isOfferDue = false
    if (this.#awaited.size > 0) this.#awaited.clear()
    this.#restoreTimer()
  }

  #restoreTimer(): void {
    if (this.#isQuiescent) this.#schedule(this.#options.settings.tickMs)
    this.#isQuiescent = false
  }

  #schedule(periodMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#options.clock.every(periodMs, () => this.#tick())
  }
}
