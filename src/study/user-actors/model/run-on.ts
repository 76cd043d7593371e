/**
 * Continues a run that has passed, while it has timers. A system with a repeating timer never ends, and its bug may wait for a long timeout
 * or for the tenth missed heartbeat. This part of a run has the default order and no faults.
 */
import { outOfScope } from '../../../base/obligations.js'
import { settleMs } from '../convergence.js'
import { type Model, type Position, stepsMax } from './model.js'
import { advance, complete } from './runs.js'
import { timersOf } from './world.js'

/** Slow timers get this many steps, however much time that takes. */
const stepsMin = 100
/** The steps that a search may spend here at first, and the share of its other steps that it may add. */
const allowance = { first: 30_000, share: 0.25 }

export const timersLeft = outOfScope('Timers that keep repeating after the faults end: they ran for a limited time, in one order')

/** Withdraws the pass of a run that still has a timer, and offers that timer as its only choice. */
export const continued = (position: Position): Position =>
  position.beyond ? { ...position, verdict: undefined, choices: [position.beyond] } : position

export class RunOn {
  /** Whether some run still had a timer when it was stopped. */
  leftTimers = false
  #spent = 0
  readonly #allowance: number
  /** Set once a timer was too far away for the limit of steps. */
  #hasGivenUp = false

  /** Without an allowance, it only waits for the timers that have never fired. */
  constructor(firstSteps = allowance.first) {
    this.#allowance = firstSteps
  }

  /** Returns a later position that does not pass, or else `end`. `searched` is the number of steps of the search so far. */
  async from(model: Model, end: Position, searched: number): Promise<Position> {
    if (!end.beyond) return end
    const isAffordable = this.#spent < this.#allowance + searched * allowance.share
    const until = Math.max(end.world.now + settleMs, ...timersOf(end.world).map(({ due }) => due))
    const isEnough = ({ steps, world }: Position): boolean =>
      (!isAffordable || (world.now > until && steps >= end.steps + stepsMin)) &&
      (this.#hasGivenUp || !world.slots.some(({ timers }) => timers.some(({ site }) => model.evidence.awaits(site))))
    let position = await advance(model, end, (last) => {
      const choice = last.beyond ?? last.choices[0]
      return choice && !isEnough(last) && last.steps < stepsMax - 1 ? model.take(last, choice) : undefined
    })
    this.#spent += position.steps - end.steps
    if (position.steps >= stepsMax - 1) {
      this.#hasGivenUp = true
      const awaited = new Set(timersOf(end.world))
      for (const timer of timersOf(position.world)) if (awaited.has(timer)) model.evidence.timer(timer.site, 'abandoned', timer.ms)
    }
    if (position.world.convergence?.lapses !== end.world.convergence?.lapses) position = await complete(model, position)
    this.leftTimers ||= position.beyond !== undefined || !position.verdict
    return position.verdict && position.verdict.outcome !== 'passed' ? position : end
  }
}
