/**
 * A network that holds a few messages, or copies of them, while everything else runs on through timeouts and retries. An optimisation that
 * trusts an old reply is wrong only if that reply arrives much later, and just after its receiver has started something new.
 *
 * Each pending event has a weight, and each step draws one event by weight.
 */
import { createRandom, type Random } from '../../base/random.js'
import { cached } from '../user-actors/model/cached.js'
import { type Choice, isBetweenActors } from '../user-actors/model/choices.js'
import type { Model, Position } from '../user-actors/model/model.js'
import { endsOutage } from '../user-actors/model/outages.js'
import { paceOf } from '../user-actors/model/pace.js'
import { eventKey, flightKey, isChosenByScenario, isImmediate, isProgress } from './holding.js'

/**
 * The weights of pending events. A `patient` event usually waits for all `prompt` events, a `slow` event waits for a few timers, and a
 * `stuck` event waits for as long as the fault budget allows.
 */
const weights = { prompt: 10_000, lagging: 1_500, patient: 10, timer: 1, slow: 0.3, stuck: 0.001 }
/** A run stops holding messages once they have delayed it by this many times `longestMs`. A correct design then has time to finish. */
const delaysMax = 2

export async function runWithStragglers(model: Model, start: Position, seed: string): Promise<Position> {
  const network = new Stragglers(model, createRandom(`stragglers/${seed}`), (await paceOf(model)).steps)
  let position = start
  while (!position.verdict) position = await network.step(position)
  return position
}

class Stragglers {
  readonly #model: Model
  readonly #random: Random
  /**
   * Probabilities that are drawn once for each run:
   * - `hold`, `copy` and `drop`: a targeted message is held, duplicated or lost.
   * - `freeze`: all messages in flight are held when the scenario acts.
   * - `ambush`: a held message is delivered right after its receiver has handled another message.
   * - `outage`: a crash or a partition happens in a step.
   */
  readonly #chances: Readonly<Record<'hold' | 'freeze' | 'copy' | 'drop' | 'ambush' | 'outage', number>>
  readonly #firstHostileStep: number
  /** Whether later messages on a link wait behind a held message, instead of overtaking it. */
  readonly #keepsOrder: boolean
  /** Whether messages with each label are attacked. Only some kinds of message on some links are. */
  readonly #targets = new Map<string, boolean>()
  readonly #weights = new Map<string, number>()
  readonly #held = new Set<string>()
  #delayedMs = 0

  constructor(model: Model, random: Random, usualSteps: number) {
    this.#model = model
    this.#random = random
    this.#chances = {
      hold: random.pick([0, 0, 0.4, 1, 1]),
      freeze: random.pick([0, 0.3, 0.6]),
      copy: random.pick([0, 0.5, 1]),
      drop: random.pick([0, 0, 0.4]),
      ambush: random.pick([0, 0, 0.15, 0.4]),
      outage: random.pick([0, 1, 3]) / usualSteps,
    }
    this.#firstHostileStep = Math.min(random.below(usualSteps), random.below(usualSteps)) * random.pick([0, 0.5, 1])
    this.#keepsOrder = random.chance(0.4)
  }

  async step(position: Position): Promise<Position> {
    const model = this.#model
    const random = this.#random
    const choice = this.#outage(position) ?? this.#ambush(position) ?? this.#draw(position)
    const attacked = choice.type === 'deliver' && (await this.#attack(position, choice))
    if (attacked) return attacked
    if (position.world.network.some((flight) => !flight.isCopy && this.#held.has(flightKey(flight))))
      this.#delayedMs += choice.at - position.world.now
    if (isChosenByScenario(choice) && random.chance(this.#chances.freeze)) this.#freeze(position)
    if (endsOutage(choice)) this.#weights.delete(eventKey(choice))
    const next = await model.take(position, choice)
    const crash = !next.verdict && random.chance(this.#chances.outage) ? random.pick(model.interruptions(next)) : undefined
    return crash ? model.take(position, crash) : next
  }

  /** Holds, drops or copies a message that was about to arrive. Undefined if it arrives as usual. */
  async #attack(position: Position, { flight }: Choice): Promise<Position | undefined> {
    const random = this.#random
    if (!flight || !isBetweenActors(flight.message) || position.steps < this.#firstHostileStep) return undefined
    if (!cached(this.#targets, flight.message.label, () => random.chance(0.3))) return undefined
    const offered = (type: Choice['type'], at = position) => at.choices.find((one) => one.type === type && one.flight === flight)
    const isFresh = !flight.late && !this.#held.has(flightKey(flight))
    const drop = offered('drop')
    const copy = offered('duplicate')
    if (isFresh && drop && random.chance(this.#chances.drop)) return this.#model.take(position, drop)
    if (isFresh && this.#mayHold() && random.chance(this.#chances.hold)) {
      this.#hold(flightKey(flight))
      return position
    }
    if (!copy || position.world.returned || !random.chance(this.#chances.copy / (flight.isCopy ? 2 : 1))) return undefined
    const copied = await this.#model.take(position, copy)
    this.#hold(flightKey({ ...flight, isCopy: true }))
    const delivery = offered('deliver', copied)
    return delivery ? this.#model.take(copied, delivery) : copied
  }

  /** Holds the messages in flight, so that the scenario's next action meets unfinished work. */
  #freeze({ world }: Position): void {
    for (const flight of world.network) if (this.#mayHold() && isBetweenActors(flight.message)) this.#hold(flightKey(flight), weights.stuck)
  }

  #mayHold(): boolean {
    return this.#delayedMs < delaysMax * this.#model.limits.longestMs
  }

  #hold(key: string, weight = this.#random.pick([weights.patient, weights.slow, weights.stuck, weights.stuck])): void {
    this.#held.add(key)
    this.#weights.set(key, weight)
  }

  #outage({ choices, choice: last }: Position): Choice | undefined {
    if (!this.#random.chance(this.#chances.outage)) return undefined
    const type = this.#random.pick(['crash', 'partition'].filter((one) => choices.some((choice) => choice.type === one)))
    const outages = choices.filter((choice) => choice.type === type)
    return outages.find(({ actor }) => actor && actor === last?.actor) ?? this.#random.pick(outages)
  }

  #ambush({ choices, choice: last }: Position): Choice | undefined {
    if (!last || last.type === 'timer') return undefined
    const waiting = choices.filter((one) => one.type === 'deliver' && one.actor === last.actor && this.#held.has(eventKey(one)))
    return this.#random.pick(waiting.filter(() => this.#random.chance(this.#chances.ambush)))
  }

  #draw(position: Position): Choice {
    const open = position.choices.filter((choice) => isProgress(choice) && this.#mayOvertake(choice, position))
    const shares = open.map((choice) => this.#weightOf(choice, position))
    let left = this.#random.float() * shares.reduce((sum, share) => sum + share, 0)
    return open[shares.findIndex((share) => (left -= share) <= 0)] ?? (position.choices[0] as Choice)
  }

  /** A message may overtake only held messages, so that the budget of reorders is not wasted. */
  #mayOvertake({ cost, flight }: Choice, { world }: Position): boolean {
    if (cost !== 'reorders') return true
    if (this.#keepsOrder) return false
    return flight === world.network.find((one) => one.message.link === flight?.message.link && !this.#held.has(flightKey(one)))
  }

  #weightOf(choice: Choice, position: Position): number {
    const { prompt, lagging, patient, timer, slow, stuck } = weights
    if (!isImmediate(choice, position)) return timer
    const canWait = endsOutage(choice) || isChosenByScenario(choice)
    const drawn = canWait ? [prompt, prompt, lagging, lagging, lagging, patient, patient, slow, stuck] : [prompt, prompt, prompt, lagging]
    return cached(this.#weights, eventKey(choice), () => this.#random.pick(drawn))
  }
}
