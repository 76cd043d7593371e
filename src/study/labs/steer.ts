/** Lets a lab's test choose the steps of a run. It can take only steps that the model checker offers, so every failure can be replayed. */
import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import { callback } from '../../base/schema.js'
import { check, checkSignal } from '../user-actors/definition.js'
import type { Choice } from '../user-actors/model/choices.js'
import { isOption, type Message } from '../user-actors/model/message.js'
import type { Model, Position } from '../user-actors/model/model.js'
import { complete } from '../user-actors/model/runs.js'
import { visibleOf } from '../user-actors/model/transition.js'
import type { Flight, Slot } from '../user-actors/model/world.js'
import { parseStored, unpack } from '../user-actors/packing.js'
import type { SystemDefinition } from '../user-actors/types.js'
import type { ActorStatus, Adversary, MessageInFlight, Runner, SteeredRun } from './types.js'

/** What the forks of one run share. */
interface Search {
  readonly model: Model
  readonly random: Random
  /** What the adversary could not check, over all seeds. */
  readonly skipped: Set<string>
  failed?: Position
  inconclusive?: Position
  /** Whether a step is under way. The model can compute only one step at a time. */
  isStepping?: boolean
}

const misuse = (why: string): CodedError => new CodedError('InvalidOption', `steer(): ${why}`)

/** Makes a test's `runner` from a function that chooses the steps. */
export function steer(adversary: Adversary): Runner {
  check('steer(): the adversary', adversary, callback)
  const notesBySystem = new WeakMap<SystemDefinition, Map<string, unknown>>()
  return async (model: Model, start: Position, seed: string, skipped: Set<string>): Promise<Position> => {
    const notes = notesBySystem.get(model.definition) ?? new Map()
    notesBySystem.set(model.definition, notes)
    const search: Search = { model, skipped, random: createRandom(`adversary/${seed}`) }
    const first = new Run(search, start)
    const last = (await adversary(first, notes)) ?? first
    if (!(last instanceof Run)) throw misuse('the adversary must return nothing, or a fork of its run')
    if (!search.failed) await last.finish()
    return search.failed ?? search.inconclusive ?? Run.positionOf(last)
  }
}

class InFlight implements MessageInFlight {
  readonly id: number
  readonly from: string
  readonly to: string
  readonly method: string
  readonly isCopy: boolean
  readonly isLate: boolean
  readonly #message: Message

  constructor({ serial, message, isCopy, late }: Flight) {
    this.id = serial
    this.from = message.from
    this.to = message.to
    this.method = message.method
    this.isCopy = isCopy
    this.isLate = late
    this.#message = message
  }

  get value(): unknown {
    return unpack(this.#message.payload)
  }
}

class Status implements ActorStatus {
  readonly values: ActorStatus['values']
  readonly incarnation: number
  readonly isBusy: boolean
  readonly #stored: string | undefined

  constructor({ snapshot, incarnation, serving, stored }: Slot) {
    this.values = snapshot.values
    this.incarnation = incarnation
    this.isBusy = serving.length > 0
    this.#stored = stored
  }

  get stored(): ActorStatus['stored'] {
    return parseStored(this.#stored)
  }
}

/** The key in which two versions of an actor's storage differ. */
function changedKey(before: string, after: string): string {
  const old = JSON.parse(before)
  const now = JSON.parse(after)
  return Object.keys({ ...old, ...now }).find((key) => JSON.stringify(old[key]) !== JSON.stringify(now[key])) ?? ''
}

class Run implements SteeredRun {
  readonly #search: Search
  #position: Position
  #messages: readonly MessageInFlight[] | undefined

  constructor(search: Search, position: Position) {
    this.#search = search
    this.#position = position
  }

  static positionOf(run: Run): Position {
    return run.#position
  }

  get random(): Random {
    return this.#search.random
  }

  get actors(): string[] {
    return this.#position.world.slots.slice(0, -1).map(({ name }) => name)
  }

  get outcome(): SteeredRun['outcome'] {
    return this.#position.verdict?.outcome
  }

  get steps(): number {
    return this.#position.steps
  }

  get messages(): readonly MessageInFlight[] {
    return (this.#messages ??= this.#position.world.network.filter(({ message }) => !isOption(message)).map((one) => new InFlight(one)))
  }

  get lastId(): number {
    return this.#position.world.sent
  }

  get timers(): SteeredRun['timers'] {
    return this.#position.choices.filter(({ type }) => type === 'timer').map(({ actor = '', at }) => ({ actor, at }))
  }

  get effects(): SteeredRun['effects'] {
    const { step, choice, previous } = this.#position
    if (!choice) return []
    let stored = previous?.world.slots.find(({ name }) => name === choice.actor)?.stored ?? '{}'
    return visibleOf(step)
      .slice(0, choice.cut)
      .map((effect) => {
        if (effect.type !== 'store') return { type: 'send' }
        const key = changedKey(stored, effect.stored)
        stored = effect.stored
        return { type: 'store', key }
      })
  }

  get fingerprint(): string {
    const { slots, network } = this.#position.world
    return `${slots.map(({ local, stored }) => local?.id ?? stored)} ${network.map(({ message }) => message.key).sort()}`
  }

  actor(name: string): ActorStatus {
    return new Status(this.#slot(name))
  }

  deliver(message: MessageInFlight): Promise<boolean> {
    return this.#takeFor('deliver', message)
  }

  drop(message: MessageInFlight): Promise<boolean> {
    return this.#takeFor('drop', message)
  }

  duplicate(message: MessageInFlight): Promise<boolean> {
    return this.#takeFor('duplicate', message)
  }

  fireTimer(actor: string): Promise<boolean> {
    return this.#takeAt('timer', actor)
  }

  choose(option: string): Promise<boolean> {
    return this.#take(({ flight }) => flight !== undefined && isOption(flight.message) && flight.message.payload === option)
  }

  crash(actor: string): Promise<boolean> {
    return this.#takeAt('crash', actor)
  }

  async interrupt(count: number): Promise<boolean> {
    const { model } = this.#search
    const { previous, verdict } = this.#position
    const choice = model.interruptions(this.#position).find(({ cut }) => cut === count)
    return previous && choice && !verdict ? this.#move(() => model.take(previous, choice)) : false
  }

  restart(actor: string): Promise<boolean> {
    return this.#takeAt('restart', actor)
  }

  async finish(): Promise<void> {
    await this.#move(() => complete(this.#search.model, this.#position))
  }

  fork(): SteeredRun {
    return new Run(this.#search, this.#position)
  }

  skip(what: string): void {
    this.#search.skipped.add(what)
  }

  #slot(name: string): Slot {
    const slot = this.#position.world.slots.find((one) => one.name === name)
    if (!slot) throw misuse(`no actor is named "${name}". The actors are ${this.actors.join(', ')}.`)
    return slot
  }

  #takeAt(type: Choice['type'], actor: string): Promise<boolean> {
    const { name } = this.#slot(actor)
    return this.#take((one) => one.type === type && one.actor === name)
  }

  #takeFor(type: Choice['type'], message: MessageInFlight): Promise<boolean> {
    if (!(message instanceof InFlight)) throw misuse(`${type}() takes one of the run's messages`)
    return this.#take((one) => one.type === type && one.flight?.serial === message.id && one.flight.isCopy === message.isCopy)
  }

  #take(matches: (choice: Choice) => boolean): Promise<boolean> {
    const choice = this.#position.choices.find(matches)
    return choice ? this.#move(() => this.#search.model.take(this.#position, choice)) : Promise.resolve(false)
  }

  async #move(next: () => Position | Promise<Position>): Promise<true> {
    const search = this.#search
    checkSignal(search.model.options.signal)
    if (search.isStepping) throw misuse('await each step before you take another or return')
    search.isStepping = true
    this.#position = await next()
    this.#messages = undefined
    search.isStepping = false
    if (this.outcome && this.outcome !== 'passed') search[this.outcome] ??= this.#position
    return true
  }
}
