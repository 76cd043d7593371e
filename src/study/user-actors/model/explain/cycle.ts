/** Finds what repeats at the end of a run in which an `eventually` property never comes to hold. */
import { countsOf } from './focus.js'
import type { Step } from './steps.js'

export interface Cycle {
  /** The steps of the cycle's first turn. A turn is one repetition. */
  readonly steps: readonly Step[]
  /** The number of turns. Absent if the turns differ in order or length, as they do with random timers. */
  readonly turns?: number
}

const turnsMin = 3

const fieldsOf = ({ news }: Step): string => [...new Set(news.map(({ path }) => path[1]))].join()

export const signatureOf = (step: Step): string => `${step.kind} ${fieldsOf(step)}`

/** Whether time passed in this step. A turn is easiest to read if it starts at the timer that triggers it. */
const beginsRound = ({ before, after }: Step): boolean => after.now > before.now

/**
 * Finds the exactly repeating sequence that covers the most steps at the end of the run. It must cover more than half of the steps, because
 * a shorter repetition may be just a part of a longer cycle.
 */
function exactCycle(steps: readonly Step[]): Cycle | undefined {
  const keys = steps.map((step) => `${step.choice.id} ${fieldsOf(step)}`)
  let best = { period: 0, start: keys.length / 2 }
  for (let period = 1; period * turnsMin <= keys.length && best.start > 0; period++) {
    let start = keys.length - period
    while (start > 0 && keys[start - 1] === keys[start - 1 + period]) start--
    if (start < best.start && keys.length - start >= period * turnsMin) best = { period, start }
  }
  if (best.period === 0) return undefined
  const first = best.start + Math.max(0, steps.slice(best.start, best.start + best.period).findIndex(beginsRound))
  return { steps: steps.slice(first, first + best.period), turns: Math.floor((steps.length - first) / best.period) }
}

/**
 * Finds a cycle whose steps repeat in varying order. It skips the kinds of step that stop occurring, and then returns the first stretch
 * that contains every recurring kind.
 */
function looseCycle(steps: readonly Step[]): Cycle | undefined {
  const signatures = steps.map(signatureOf)
  const late = new Set(signatures.slice(signatures.length / 2))
  const counts = countsOf(signatures)
  const settled = signatures.findLastIndex((one) => !late.has(one) || (counts.get(one) ?? 0) < turnsMin)
  const first = steps.findIndex((step, i) => i > settled && beginsRound(step))
  if (first < 0) return undefined
  const rest = signatures.slice(first)
  const length = 1 + Math.max(...[...new Set(rest)].map((one) => rest.indexOf(one)))
  return length * turnsMin <= rest.length ? { steps: steps.slice(first, first + length) } : undefined
}

export function cycleOf(steps: readonly Step[]): Cycle | undefined {
  const calm = steps.slice(1 + steps.findLastIndex(({ before }) => before.calmAt === undefined))
  return exactCycle(calm) ?? looseCycle(calm)
}
