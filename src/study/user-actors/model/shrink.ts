/** Shrinks a failing run of a model to one with fewer faults, and then fewer steps, that fails in the same way. */

import { shrink } from '../../../base/shrink.js'
import { faultsIn } from './choices.js'
import { checkIsolation } from './isolation.js'
import { choicesTo, idsTo, type Model, type Position } from './model.js'
import { type Budget, faultKinds } from './protocol.js'
import { runAtRandom } from './random.js'
import { complete, follow, routineId, routineIdsTo } from './runs.js'

const trialsMax = 2_000
/** The number of random runs that look for the failure with one fault less, for each kind of fault that it has. */
const retriesMax = 300

/** By default, shrinking a long run stops after this many steps in all. */
const workMax = 250_000
/** A longer run is taken to have rounds, such as heartbeats. */
const shortStepsMax = 40

export function faultCount(position: Position): number {
  let count = 0
  for (let one: Position | undefined = position; one?.choice; one = one.previous) count += faultsIn(one.choice)
  return count
}

/** A long run that fails an `eventually` property mostly waits for it. That wait is folded, so only the steps before it count. */
function lengthFor({ isAtRest, steps, world }: Position): (position: Position) => number {
  const waits = isAtRest && world.convergence !== undefined && steps > shortStepsMax
  return (position) => (waits ? routineIdsTo(position).length : position.steps)
}

/** The property, and for the failures that have no name, the start of the message with numbers masked. */
export function kindOf({ verdict }: Position): string {
  const { outcome, property = '', message = '' } = verdict ?? {}
  const detail = property === 'scenario' || property === 'crash' ? /^[^:(\n]*/.exec(message)?.[0].replace(/\d+/g, 'N') : ''
  return `${outcome} ${property} ${detail}`
}

export async function shrinkRun(model: Model, failed: Position): Promise<{ readonly position: Position; readonly tries: number }> {
  await checkIsolation(model, failed)
  const kind = kindOf(failed)
  const lengthOf = lengthFor(failed)
  /** Negative if `a` is the smaller run. */
  const compare = (a: Position, b: Position): number => faultCount(a) - faultCount(b) || lengthOf(a) - lengthOf(b)
  let best = failed
  let tries = 0
  let work = 0
  const mayGoOn = (): boolean => work < (model.options.shrinkWorkMax ?? workMax) && !model.options.isOutOfTime?.()
  const accept = (candidate: Position): boolean => {
    tries++
    work += candidate.steps
    if (kindOf(candidate) !== kind || compare(candidate, best) > 0) return false
    best = candidate
    return true
  }
  // With no spare budget, a step that would now need a fault is skipped.
  const replay = async (ids: readonly string[]): Promise<boolean> =>
    mayGoOn() && accept(await complete(model, await follow(model, await model.start(usedBy(best)), ids, true)))
  /** Removing steps cannot reach a failure that needs another order, so this searches again with a smaller budget. */
  const retry = async (): Promise<void> => {
    const used = usedBy(best)
    for (const spare of faultKinds.filter((one) => used[one] > 0)) {
      const first = await model.start({ ...used, [spare]: used[spare] - 1 })
      for (let i = 0; i < retriesMax && mayGoOn(); i++, tries++) {
        const run = await runAtRandom(model, first, `${model.options.seed}/${spare}/${i}`)
        // These steps are not remembered, so they cost more.
        work += 3 * run.steps
        if (kindOf(run) === kind && (await replay(idsTo(run)))) return
      }
    }
  }
  const bestIds = (): string[] => idsTo(best).slice(0, lengthOf(best))
  for (let before: Position | undefined; !before || compare(best, before) < 0;) {
    before = best
    if (best.steps > shortStepsMax) await shrinkRounds(() => routineIdsTo(best), replay)
    await shrink(bestIds(), replay, { trialsMax })
    // The default order puts back what ddmin removed from the end, which can hide a needless step in the middle.
    for (let i = Math.min(lengthOf(best), trialsMax) - 1; i >= 0; i--) await replay(bestIds().toSpliced(i, 1))
    for (const { id, cut } of choicesTo(best)) if (cut) await replay(idsTo(best).map((one) => (one === id ? id.replace(/!.*/, '') : one)))
    if (compare(best, before) === 0) await retry()
  }
  return { position: best, tries }
}

/**
 * Leaving out one step of a round blocks all later ones. So this first makes as many steps as possible routine, and then removes routine
 * steps, which moves the faults to earlier rounds.
 */
async function shrinkRounds(bestIds: () => string[], replay: (ids: readonly string[]) => Promise<boolean>): Promise<void> {
  const ids = bestIds()
  const deviations = [...ids.keys()].filter((i) => ids[i] !== routineId)
  const keepOnly = (kept: readonly number[]): Promise<boolean> => replay(ids.map((id, i) => (kept.includes(i) ? id : routineId)))
  await shrink(deviations, keepOnly, { trialsMax })
  await shrink(bestIds(), replay, { trialsMax })
}

function usedBy(position: Position): Budget {
  const choices = choicesTo(position)
  const count = (kind: string): number =>
    choices.filter(({ cost }) => cost === kind).length + choices.filter(({ cut }) => cut && kind === 'crashes').length
  return Object.fromEntries(faultKinds.map((kind) => [kind, count(kind)])) as Budget
}
