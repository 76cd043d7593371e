/**
 * A systematic search within small bounds, after delay-bounded scheduling (Emmi, Qadeer and Rakamarić, 2011). It runs every schedule that
 * deviates from a default order at most a few times. Unlike a breadth-first search, it takes each run to its verdict, so it also suits
 * designs whose timers never stop.
 */
import { createRandom, type Random } from '../../base/random.js'
import { checkSignal, hasEventually } from '../user-actors/definition.js'
import { cached } from '../user-actors/model/cached.js'
import { type Choice, isBetweenActors } from '../user-actors/model/choices.js'
import { Fingerprinter } from '../user-actors/model/exhaustive/fingerprint.js'
import { Parts } from '../user-actors/model/exhaustive/parts.js'
import type { Model, Position } from '../user-actors/model/model.js'
import { endsOutage } from '../user-actors/model/outages.js'
import { eventKey, flightKey, isChosenByScenario, isImmediate, isProgress } from './holding.js'
import type { SystematicBounds } from './types.js'

const stepsDefault = 100_000

interface State {
  readonly position: Position
  /** The events that wait for as long as the fault budget allows. */
  readonly held: readonly string[]
}

export interface Searched {
  /** The first run that did not pass, or else the default run. */
  readonly end: Position
  /** Every schedule with up to this many deviations passed. */
  readonly deviations: number
}

const canHold = (choice: Choice): boolean =>
  endsOutage(choice) || isChosenByScenario(choice) || (choice.flight !== undefined && isBetweenActors(choice.flight.message))

/**
 * Whether a choice is a useful deviation from the `usual` choice. A message is dropped or duplicated only when it is about to be delivered,
 * and an actor crashes only next to one of its own steps, because other timings have the same effect.
 */
function isWorthTrying(choice: Choice, usual: Choice, { choice: last }: Position): boolean {
  if (choice.type === 'drop' || choice.type === 'duplicate') return choice.flight === usual.flight
  if (choice.type === 'crash') return choice.actor === last?.actor || choice.actor === usual.actor
  return choice !== usual
}

export class SystematicSearch {
  readonly #model: Model
  readonly #random: Random
  readonly #onSchedule: () => void
  readonly #hashes: Fingerprinter
  readonly #seen = new Set<string>()
  readonly #preferences = new Map<string, number>()
  /** Whether the system has properties that read the actors' state. If not, a run is decided as soon as its scenario returns. */
  readonly #hasProperties: boolean
  #steps = 0

  constructor(model: Model, onSchedule: () => void) {
    this.#model = model
    this.#random = createRandom(`systematic/${model.options.seed}`)
    this.#onSchedule = onSchedule
    this.#hashes = new Fingerprinter(new Parts(model.locals), 1)
    this.#hasProperties = hasEventually(model.definition) || !model.evidence.properties.isEmpty
  }

  async run(start: Position, { deviations, steps = stepsDefault }: SystematicBounds): Promise<Searched> {
    let frontier: State[] = []
    const first = await this.#finish({ position: start, held: [] }, frontier, true)
    if (first.verdict?.outcome !== 'passed') return { end: first, deviations: 0 }
    for (let done = 0; done < deviations; done++) {
      const next: State[] = []
      // In random order, so that a search that reaches its limit has sampled the whole run.
      for (const state of this.#random.shuffle(frontier)) {
        if (this.#steps >= steps) return { end: first, deviations: done }
        for (const deviated of await this.#deviations(state)) {
          const end = await this.#finish(deviated, done + 1 < deviations ? next : [], false)
          if (end.verdict && end.verdict.outcome !== 'passed') return { end, deviations: done }
        }
      }
      frontier = next
    }
    return { end: first, deviations }
  }

  /**
   * Runs on in the default order, and appends the states on the way to `visited`. Unless `isWhole`, it stops early once the run is decided,
   * or at a state that an earlier run went through.
   */
  async #finish(from: State, visited: State[], isWhole: boolean): Promise<Position> {
    checkSignal(this.#model.options.signal)
    this.#onSchedule()
    let state = from
    while (!state.position.verdict) {
      const { returned, calmAt, unchecked, network } = state.position.world
      const isDecided = returned !== undefined && !this.#hasProperties && unchecked.length === 0
      // A duplicate counts as a fault only once its copy has arrived.
      const isOver = isDecided && !network.some(({ isCopy }) => isCopy)
      if ((isOver || !this.#isNew(state)) && !isWhole) break
      if (!isDecided && calmAt === undefined) visited.push(state)
      state = await this.#take(state, this.#defaultChoice(state))
    }
    return state.position
  }

  /** The default order: first the oldest message, then an option of the scenario, then the next timer, and last the held events. */
  #defaultChoice({ position, held }: State): Choice {
    const open = position.choices.filter((choice) => isProgress(choice) && !held.includes(eventKey(choice)))
    const immediate = open.filter((choice) => isImmediate(choice, position))
    return (
      immediate.find((choice) => !isChosenByScenario(choice)) ??
      this.#defaultOption(immediate) ??
      open[0] ??
      (position.choices[0] as Choice)
    )
  }

  /** Answers the oldest `choose()`. Seed 1 takes the first option. Other seeds take a random option, which varies the workload. */
  #defaultOption(offered: readonly Choice[]): Choice | undefined {
    const [first] = offered
    if (!first || this.#model.options.seed === '1') return first
    const options = offered.filter((option) => eventKey(option) === eventKey(first))
    return options[cached(this.#preferences, eventKey(first), this.#random.uint32) % options.length]
  }

  async #deviations(state: State): Promise<State[]> {
    const { position, held } = state
    const usual = this.#defaultChoice(state)
    const crashesInStep = this.#model.interruptions(await this.#model.take(position, usual))
    const states: State[] = canHold(usual) && !held.includes(eventKey(usual)) ? [{ position, held: [...held, eventKey(usual)] }] : []
    for (const choice of [...position.choices.filter((one) => isWorthTrying(one, usual, position)), ...crashesInStep])
      states.push(await this.#take(state, choice))
    return states
  }

  /** Takes one step. A new copy of a message starts out held, so that one more deviation can deliver it at any later point. */
  async #take({ position, held }: State, choice: Choice): Promise<State> {
    this.#steps++
    const next = await this.#model.take(position, choice)
    const copy = choice.type === 'duplicate' ? next.world.network.at(-1) : undefined
    return { position: next, held: copy ? [...held, flightKey(copy)] : held.filter((key) => key !== eventKey(choice)) }
  }

  /**
   * Records a state, and returns whether it is new. The key adds the order of the messages in flight to the fingerprint, because the
   * default schedule depends on that order and the fingerprint omits it.
   */
  #isNew({ position: { world }, held }: State): boolean {
    this.#hashes.hash(world, false)
    const order = world.network.map((flight) => (held.includes(flightKey(flight)) ? 'held' : flight.message.link))
    const key = [this.#hashes.highs[0], this.#hashes.lows[0], held.length, ...order].join()
    return this.#seen.size < this.#seen.add(key).size
  }
}
