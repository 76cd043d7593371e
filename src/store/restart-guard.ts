/**
 * Keeps a restarted replica from contradicting a vote or an acknowledgement that its disk has lost. A disk that ignores fsync loses the
 * end of the log, the term and the vote, and leaves no sign of it. Raft alone would then let the replica vote twice in a term, elect a
 * leader that lacks an acknowledged write, or follow a leader that it has helped to depose.
 *
 * Each vote and acknowledgement went to another replica, whose term and log are at least as new. So a restarted replica asks the others
 * for their positions (the current term and the last log entry), and holds Raft's messages until they have responded. Then it drops:
 *
 * - requests for votes, its own included, from a candidate whose log is older than one of those logs;
 * - requests for votes in a term that one of the others had already reached;
 * - messages from a leader whose term is below the highest reported term.
 *
 * Raft tolerates late and lost messages, so the guard can only delay an election. It must not prevent one while a majority is healthy, so
 * it waits only one election timeout for a response, and lifts its rules if no leader emerges under them.
 */
import type { Clock } from '../base/clock.js'
import type { Logger } from '../base/log.js'
import type { PeerMessage } from './peer-message.js'
import type { Peers } from './peers.js'
import type { RaftNode } from './raft/node.js'
import { type Message, noNode } from './raft/types.js'

export interface RestartGuardOptions {
  /** Identifies this start of the replica, so that a response to an earlier start is ignored. */
  readonly life: number
  readonly node: Pick<RaftNode, 'inspect'>
  readonly peers: Pick<Peers, 'send' | 'isRunning'>
  /** The ordinals of the replicas to ask. Without any, the guard passes every message. */
  readonly asked: readonly number[]
  readonly electionTicks: number
  readonly tickMs: number
  readonly clock: Pick<Clock, 'monotonic'>
  readonly log: Logger
}

/** The term and index of a log's last entry. */
interface LogEnd {
  readonly lastTerm: number
  readonly lastIndex: number
}

/** The rules are lifted after this many election timeouts without a leader. */
const leaderlessTimeoutsMax = 4

const isOlder = (a: LogEnd, b: LogEnd): boolean => a.lastTerm < b.lastTerm || (a.lastTerm === b.lastTerm && a.lastIndex < b.lastIndex)

export class RestartGuard {
  readonly #options: RestartGuardOptions
  /** The ordinals of the replicas whose response is still awaited. */
  readonly #awaited: Set<number>
  #held: { readonly message: Message; readonly deliver: () => void }[] = []
  /** The highest term and the newest log that the others have reported. */
  #term = 0
  #newestLog: LogEnd = { lastTerm: 0, lastIndex: 0 }
  #ticks = 0
  #lastTickMs = Number.NEGATIVE_INFINITY
  #leaderlessTicks = 0
  #hasDropped = false

  constructor(options: RestartGuardOptions) {
    this.#options = options
    this.#awaited = new Set(options.asked)
  }

  /** Requests the positions that are still missing. */
  ask(): void {
    const { peers, life } = this.#options
    for (const ordinal of this.#awaited) peers.send(ordinal, { type: 'positionRequest', life })
  }

  receive(sender: number, message: Extract<PeerMessage, { type: 'positionRequest' | 'position' }>): void {
    const { node, peers, life } = this.#options
    if (message.type === 'positionRequest') {
      const { term, log } = node.inspect()
      peers.send(sender, { type: 'position', life: message.life, term, lastTerm: log.lastId.term, lastIndex: log.lastIndex })
    } else if (message.life === life && this.#awaited.delete(sender)) {
      this.#term = Math.max(this.#term, message.term)
      if (isOlder(this.#newestLog, message)) this.#newestLog = message
      this.#retryHeld()
    }
  }

  /** Stops waiting for a replica that has lost its log, and so has no position. */
  hasNoLog(ordinal: number): void {
    if (this.#awaited.delete(ordinal)) this.#retryHeld()
  }

  /** Calls `deliver` now, later or never. Use it for every Raft message that arrives, and for the requests for votes that leave. */
  pass(message: Message, deliver: () => void): void {
    if (this.#mustWait(message)) this.#held.push({ message, deliver })
    else if (this.#allows(message)) deliver()
    else this.#hasDropped = true
  }

  tick(): void {
    const { node, electionTicks, tickMs, clock, log } = this.#options
    // After this replica was paused, its overdue ticks arrive together. They count as one, because the others had no time to respond.
    if (clock.monotonic() - this.#lastTickMs < tickMs / 2) return
    this.#lastTickMs = clock.monotonic()
    if (this.#awaited.size > 0) {
      if (++this.#ticks >= electionTicks) {
        log.info('Continuing without the log positions of some replicas', { replicas: [...this.#awaited].join() })
        this.#awaited.clear()
      }
      this.ask()
      this.#retryHeld()
    }
    if (node.inspect().leader !== noNode) {
      this.#leaderlessTicks = 0
      this.#hasDropped = false
    } else if (++this.#leaderlessTicks >= leaderlessTimeoutsMax * electionTicks && this.#hasDropped) {
      log.warn('The replica with the newest log or term has not been elected; this replica now votes by what its own disk holds')
      this.#term = 0
      this.#newestLog = { lastTerm: 0, lastIndex: 0 }
      this.#hasDropped = false
    }
  }

  /**
   * Whether to hold a message until more positions have arrived. A request for a vote waits even for replicas that are not running, because
   * they may be restarting too. Other messages wait only for running replicas, so that a current leader can be followed.
   */
  #mustWait({ type }: Message): boolean {
    if (this.#awaited.size === 0) return false
    return type === 'vote' || type === 'preVote' || [...this.#awaited].some((ordinal) => this.#options.peers.isRunning(ordinal))
  }

  #allows(message: Message): boolean {
    switch (message.type) {
      case 'vote':
        return message.term > this.#term && !isOlder(message, this.#newestLog)
      case 'preVote':
        return !isOlder(message, this.#newestLog)
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        // Once this replica's own term has reached the reported term, Raft itself rejects an older leader and sends it the newer term.
        return message.term >= this.#term || this.#options.node.inspect().term >= this.#term
      default:
        return true
    }
  }

  #retryHeld(): void {
    const held = this.#held
    this.#held = []
    for (const { message, deliver } of held) this.pass(message, deliver)
  }
}
