/**
 * Decides when the exhaustive search may postpone a drop or a duplicate. Postponing only reorders a run or shortens it, so the properties
 * still see the same values within any depth limit.
 */
import { scenarioName } from '../../definition.js'
import type { Choice } from '../choices.js'
import type { Flight, World } from '../world.js'

/**
 * When to take a choice:
 * - 'now': in this state.
 * - 'with-link': in this state, but only directly followed by another step on the same link.
 * - 'later': not in this state, because a later state offers the same fault.
 */
export type Timing = 'now' | 'with-link' | 'later'

/**
 * No actor notices when a cast is dropped or duplicated. So that fault commutes with every step except steps on the same link, the passing
 * of time, the end of the faults and the scenario's own faults. The fault can wait until one of these comes next.
 */
export class FaultTiming {
  readonly #world: World
  readonly #canEnd: boolean = false
  readonly #canWait: boolean
  /** The number of messages that would have to be dropped for time to pass without a delay. */
  readonly #blocking: number = 0

  constructor(world: World, choices: readonly Choice[]) {
    this.#world = world
    this.#canWait = world.rules.length === 0
    for (const { type, at, actor, cost, flight } of choices) {
      if (type === 'end') this.#canEnd = true
      if (at > world.now || actor === scenarioName) this.#canWait = false
      if (flight && !cost && flight.by <= world.now) this.#blocking++
    }
  }

  of({ type, flight }: Choice): Timing {
    const { now, budget, network } = this.#world
    if ((type !== 'drop' && type !== 'duplicate') || flight?.message.type !== 'cast' || this.#canEnd) return 'now'
    const isQueued = (other: Flight): boolean => !other.loose && other.message.link === flight.message.link
    if (!flight.loose && network.find(isQueued) !== flight) return 'later'
    if (!this.#canWait || flight.due > now) return 'now'
    if (type === 'duplicate') return 'with-link'
    // Drop now if that can let time pass: the budget covers all blocking messages, or this late message prevents a delay of the others.
    if (this.#blocking <= budget.drops || (flight.late && budget.delays > 0)) return 'now'
    return flight.loose || network.findLast(isQueued) === flight ? 'later' : 'with-link'
  }
}
