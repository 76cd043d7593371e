/** Postpones drops and duplicates. That only reorders a run or shortens it, so the properties see the same values, within any depth. */
import { scenarioName } from '../../definition.js'
import type { Choice } from '../choices.js'
import type { Flight, World } from '../world.js'

/** A choice is taken 'now', or only 'with-link', directly before another step on its link, or in a 'later' state. */
export type Timing = 'now' | 'with-link' | 'later'

/**
 * No actor sees a cast being dropped or duplicated. That commutes with every step except those on its link, the passing of time, the end of
 * the faults and the scenario's own faults. So it can wait until one of those is next.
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
    // A late message also keeps the others from being delayed.
    if (this.#blocking <= budget.drops || (flight.late && budget.delays > 0)) return 'now'
    return flight.loose || network.findLast(isQueued) === flight ? 'later' : 'with-link'
  }
}
