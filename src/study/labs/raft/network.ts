/**
 * An adversary's control over one run: its messages, timers and crashes. It reads only the sender and the receiver of a message, so it
 * works with any protocol. Once the run has a verdict, no method has an effect.
 */
import { canonical } from '../../user-actors/values.js'
import type { MessageInFlight, SteeredRun } from '../types.js'
import { faultsEnd, isServer } from './cluster.js'

/** The probabilities of random faults that happen in addition to an attack's planned moves. */
export interface Noise {
  /** A message that the plan withholds is kept for later, instead of lost. */
  readonly hold: number
  /** A delivered message is duplicated, and the copy is kept for later. */
  readonly copy: number
  /** A server crashes partway through a step, just before a write to its storage that follows a send or another write. */
  readonly interrupt: number
}

export const noNoise: Noise = { hold: 0, copy: 0, interrupt: 0 }

type Filter = (message: MessageInFlight) => boolean

export interface Checkpoint {
  readonly run: SteeredRun
  readonly held: readonly number[]
  readonly replies: readonly number[]
}

/** The most messages that are kept for later. Each message in flight slows every step down. */
const oldMax = 12
/** The most timers that one timeOut() fires. It is enough for a loop that polls every 20 ms to reach a timeout of one second. */
const timersMax = 60
/** The most steps that the adversary takes. This leaves half of a run's steps for the time after the faults. */
const stepsMax = 5_000

const any: Filter = () => true

const usesNetwork: Filter = ({ from, to }) => from !== to && from !== 'scenario' && to !== 'scenario'

export class Network {
  run: SteeredRun
  noise = noNoise
  /** The ids of the messages that are kept back. */
  #held: readonly number[] = []
  /** The ids of the messages that #awaitReply() has caused. */
  #replies: readonly number[] = []
  readonly #repliesByTimer: boolean

  /** `repliesByTimer` is for servers that queue their replies until they next poll or flush. */
  constructor(run: SteeredRun, repliesByTimer: boolean) {
    this.#repliesByTimer = repliesByTimer
    this.run = run
  }

  save(): Checkpoint {
    return { run: this.run.fork(), held: this.#held, replies: this.#replies }
  }

  restore({ run, held, replies }: Checkpoint): void {
    this.run = run.fork()
    this.#held = held
    this.#replies = replies
  }

  async withNoise<T>(noise: Noise, run: () => Promise<T>): Promise<T> {
    const usual = this.noise
    this.noise = noise
    const result = await run()
    this.noise = usual
    return result
  }

  /** The student's part of a server's storage, as text. */
  storageOf(name: string): string {
    return canonical({ ...this.run.actor(name).stored, grader: undefined })
  }

  /** The messages that are not kept back, oldest first. */
  fresh(filter = any): MessageInFlight[] {
    return this.run.messages.filter((one) => usesNetwork(one) && filter(one) && !this.#isOld(one))
  }

  /** The messages that are kept back, and the copies. */
  old(filter = any): MessageInFlight[] {
    return this.run.messages.filter((one) => this.#isOld(one) && filter(one))
  }

  async deliver(message: MessageInFlight): Promise<void> {
    if (this.run.random.chance(this.noise.copy) && this.old().length < oldMax && !this.#isOver) await this.run.duplicate(message)
    const { lastId } = this.run
    const hasArrived = await this.#step(message.to, () => this.run.deliver(message))
    if (hasArrived && this.#repliesByTimer && this.run.lastId === lastId) await this.#awaitReply(message)
  }

  async deliverAll(messages: readonly MessageInFlight[]): Promise<void> {
    for (const message of messages) await this.deliver(message)
  }

  hold(messages: readonly MessageInFlight[]): void {
    this.#held = [...this.#held, ...messages.map(({ id }) => id)]
  }

  /** Drops the matching fresh messages, or keeps each back with the probability `noise.hold`. */
  async withhold(filter = any): Promise<void> {
    const { random } = this.run
    for (const message of this.#isOver ? [] : this.fresh(filter)) {
      const isKept = random.chance(this.noise.hold)
      if (isKept) this.hold([message])
      if (!isKept || this.old().length > oldMax) await this.run.drop(isKept ? random.pick(this.old()) : message)
    }
  }

  /** Moves an actor's clock until it sends a message. */
  async timeOut(name: string): Promise<void> {
    const { lastId } = this.run
    for (let i = 0; i < timersMax && this.run.lastId === lastId; i++) if (!(await this.#step(name, () => this.run.fireTimer(name)))) return
  }

  /** Crashes each server, and restarts it at once. */
  async crash(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#step(name, async () => (await this.run.crash(name)) && this.run.restart(name))
  }

  /** Answers the scenario's `choose()` with this option. */
  async choose(option: string): Promise<void> {
    await this.#step('scenario', () => this.run.choose(option))
  }

  /** Ends the faults, and runs to the verdict. The messages that were kept back arrive first. */
  async finish(): Promise<void> {
    await this.run.choose(faultsEnd)
    await this.run.finish()
  }

  get #isOver(): boolean {
    return this.run.outcome !== undefined || this.run.steps >= stepsMax
  }

  #isOld({ isCopy, id }: MessageInFlight): boolean {
    return isCopy || this.#held.includes(id)
  }

  /** Advances the receiver's clock until it replies. This is rolled back if the receiver sends to other servers, as in an election. */
  async #awaitReply({ id, from, to }: MessageInFlight): Promise<void> {
    if (!isServer(from) || !isServer(to) || this.#replies.includes(id)) return
    const before = this.save()
    await this.timeOut(to)
    const sent = this.fresh((one) => one.id > before.run.lastId && isServer(one.to))
    if (this.run.outcome || sent.every((one) => one.to === from)) this.#replies = [...this.#replies, ...sent.map((one) => one.id)]
    else this.restore(before)
  }

  /**
   * Takes a step of an actor, and then delivers the messages that bypass the network: those from an actor to itself, and those to or from
   * the scenario. Resolves with false if the step was not possible.
   */
  async #step(actor: string, take: () => Promise<boolean>): Promise<boolean> {
    if (this.#isOver || !(await take())) return false
    const { run } = this
    if (run.random.chance(this.noise.interrupt) && (await run.interrupt(run.random.pick(this.#crashPoints())))) await run.restart(actor)
    const local = run.messages.find((one) => !usesNetwork(one))
    if (local) await this.#step(local.to, () => run.deliver(local))
    return true
  }

  /** The places in the last step just before one of the student's stores, after the student has sent or stored something else. */
  #crashPoints(): number[] {
    const kinds = this.run.effects.map((effect) => (effect.type === 'store' && effect.key === 'grader' ? 'report' : effect.type))
    // An announce() or apply() counts as visible only once a message has followed it.
    const isFair = (count: number): boolean => kinds.lastIndexOf('report', count) <= kinds.lastIndexOf('send', count)
    return [...kinds.keys()].filter((count) => count > 0 && kinds[count] === 'store' && isFair(count))
  }
}
