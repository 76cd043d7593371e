/**
 * The moves of an adversary that knows Raft's outline, but not the student's message format. It can get a chosen server elected, and let a
 * leader reach only chosen followers.
 */
import type { Random } from '../../../base/random.js'
import type { SteeredRun } from '../types.js'
import { isServer, without } from './cluster.js'
import { Network } from './network.js'
import { type History, historyOf } from './observer.js'

/** What it takes to get a server elected in the student's design. */
export interface ElectionStyle {
  /** How often the candidate times out. Some designs first repeat their requests in the same term. */
  readonly attempts: number
  /** Whether voters refuse until they have timed out themselves, as with pre-vote. */
  readonly isSticky: boolean
  /** Whether a reply waits for a timer. */
  readonly repliesByTimer: boolean
  /** Whether servers ignore a deposed leader instead of sending it the new term. That leader must then restart to become a candidate. */
  readonly ignoresOldLeaders?: boolean
}

/** Limits an exchange of messages between two servers that would otherwise never end. */
const roundTripsMax = 16
/** How often to time out one sender. Once is not enough, because a leader may have a separate timer for each follower. */
const timeoutsMax = 6

export class Adversary {
  readonly network: Network
  readonly random: Random
  readonly servers: readonly string[]
  readonly #style: ElectionStyle

  constructor(run: SteeredRun, style: ElectionStyle) {
    this.network = new Network(run, style.repliesByTimer)
    this.random = run.random
    this.servers = run.actors.filter(isServer)
    this.#style = style
  }

  /** The size of the largest minority, and the number of followers that a leader needs. */
  get minority(): number {
    return (this.servers.length - 1) / 2
  }

  history(name: string): History {
    return historyOf(this.network.run.actor(name).values)
  }

  /** The servers that have led a term, latest first. */
  leaders(): string[] {
    return this.servers.filter((name) => this.#termLedBy(name) >= 0).sort((a, b) => this.#termLedBy(b) - this.#termLedBy(a))
  }

  /** Returns all servers except `names`, in random order. */
  others(...names: readonly (string | undefined)[]): string[] {
    return this.random.shuffle(without(this.servers, ...names))
  }

  /**
   * Times the candidate out and delivers its vote requests to the voters, in order. Resolves with whether it won. If so, its first messages
   * as the leader are still in flight.
   */
  async elect(candidate: string, voters: readonly string[]): Promise<boolean> {
    const before = this.#termLedBy(candidate)
    const hasWon = (): boolean => this.#termLedBy(candidate) > before
    if (this.#style.ignoresOldLeaders ? this.#followsItself(candidate) : this.leaders()[0] === candidate)
      await this.network.crash(candidate)
    if (this.#style.isSticky) for (const voter of voters) await this.#forgetLeader(voter)
    for (let i = 0; i < this.#style.attempts && !hasWon(); i++) {
      await this.network.withhold()
      await this.prompt(candidate, voters)
      // A pre-vote needs a second round.
      for (const voter of [...voters, ...voters]) await this.#exchange(candidate, voter, 2, hasWon)
    }
    return hasWon()
  }

  /** Times a server out, and lets it win any pre-vote. It has then stored a new term, and its requests for votes are in flight. */
  async nominate(candidate: string, voters: readonly string[]): Promise<void> {
    const stored = this.network.storageOf(candidate)
    await this.network.timeOut(candidate)
    for (const voter of voters) await this.#exchange(candidate, voter, 1, () => this.network.storageOf(candidate) !== stored)
  }

  /** Moves an actor's clock until it has a message in flight to each of the receivers. */
  async prompt(sender: string, receivers: readonly string[]): Promise<void> {
    const isMissing = (receiver: string): boolean => this.link(sender, receiver).length === 0
    for (let i = 0; i < timeoutsMax && receivers.some(isMissing); i++) await this.network.timeOut(sender)
  }

  /**
   * Exchanges messages between a leader and some followers, until none are left, `roundTrips` is reached or `isDone()` is true. The
   * leader's messages to the other servers are withheld.
   */
  async replicate(leader: string, followers: readonly string[], roundTrips = roundTripsMax, isDone?: () => boolean): Promise<void> {
    await this.prompt(leader, followers)
    for (const follower of followers) await this.#exchange(leader, follower, roundTrips, isDone)
    await this.network.withhold(({ from, to }) => from === leader && this.servers.includes(to) && !followers.includes(to))
  }

  /** Calls replicate() until `isDone()`, a limited number of times. Some designs send entries only with their heartbeats. */
  async replicateUntil(leader: string, followers: readonly string[], isDone: () => boolean): Promise<void> {
    for (let i = 0; i < timeoutsMax && !isDone(); i++) await this.replicate(leader, followers, roundTripsMax, isDone)
  }

  /** Delivers a leader's messages to some followers, and keeps their replies back. */
  async holdReplies(leader: string, followers: readonly string[]): Promise<void> {
    await this.prompt(leader, followers)
    for (const follower of followers) {
      await this.network.deliverAll(this.link(leader, follower))
      this.network.hold(this.link(follower, leader))
    }
  }

  /** Delivers the messages to an actor that were kept back. */
  release(receiver: string): Promise<void> {
    return this.network.deliverAll(this.network.old(({ to }) => to === receiver))
  }

  /** Returns the messages in flight from `sender` to `receiver` that are not kept back. */
  link(sender: string, receiver: string): ReturnType<Network['fresh']> {
    return this.network.fresh(({ from, to }) => from === sender && to === receiver)
  }

  async #exchange(one: string, other: string, roundTrips: number, isDone = (): boolean => false): Promise<void> {
    for (let i = 0; i < roundTrips && !isDone() && this.link(one, other).length > 0; i++) {
      await this.network.deliverAll(this.link(one, other))
      await this.network.deliverAll(this.link(other, one))
    }
  }

  /**
   * Makes a voter forget its leader by timing it out. A voter that is itself the leader has no election timer, so it is restarted first.
   */
  async #forgetLeader(voter: string): Promise<void> {
    if (this.#followsItself(voter)) await this.network.crash(voter)
    await this.network.timeOut(voter)
    await this.network.withhold()
  }

  #followsItself(name: string): boolean {
    return Object.values(this.history(name).leaders).at(-1) === name
  }

  #termLedBy(name: string): number {
    return Number(Object.entries(this.history(name).leaders).findLast(([, leader]) => leader === name)?.[0] ?? -1)
  }
}
