/**
 * Finishes the runs of an exhaustive search whose `eventually` properties wait for timers. Many rounds of timers have too many orders to
 * visit, so each run is finished in the default order, and the first runs also in random orders.
 */
import { hasHeldOneRound } from '../../convergence.js'
import type { Choice } from '../choices.js'
import type { Model, Position } from '../model.js'
import { runAtRandom } from '../random.js'
import { advance, complete } from '../runs.js'
import { timersOf } from '../world.js'

/** Each kind of work stops when the search has spent this many steps here. After that, a run lasts one round of its timers. */
const allowance = { lookAhead: 30_000, randomOrders: 30_000, fullLength: 200_000 }
const randomOrders = 8

export const isHolding = ({ world }: Position): boolean => world.convergence?.heldSince !== undefined

const isBad = ({ verdict }: Position): boolean => verdict !== undefined && verdict.outcome !== 'passed'

export class Endings {
  steps = 0
  /** Whether some run was finished here instead of being searched. */
  hasSampled = false
  readonly #model: Model

  constructor(model: Model) {
    this.#model = model
  }

  /** Finds a property that never comes to hold long before a breadth-first search would reach the time limit. */
  async lookAhead(from: Position): Promise<Position> {
    return this.steps < allowance.lookAhead ? this.#counted(from, await complete(this.#model, from)) : from
  }

  /** Continues from a position in which the properties hold. */
  async finish(from: Position): Promise<Position> {
    const isEnough = ({ world, isAtRest }: Position): boolean =>
      this.steps >= allowance.fullLength &&
      isAtRest &&
      world.convergence?.lapses === 0 &&
      hasHeldOneRound(world.convergence, timersOf(world))
    this.hasSampled = true
    let end = await advance(this.#model, from, (last) => {
      if (last.verdict || isEnough(last)) return undefined
      this.steps++
      return this.#model.take(last, last.choices[0] as Choice)
    })
    for (let i = 0; i < randomOrders && this.steps < allowance.randomOrders && !isBad(end); i++)
      end = this.#counted(from, await runAtRandom(this.#model, from, `ending/${this.steps}`))
    return end
  }

  #counted(from: Position, end: Position): Position {
    this.steps += end.steps - from.steps
    return end
  }
}
