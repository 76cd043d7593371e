/**
 * Looks for the step after which a run had to fail, which MaceMC calls the critical transition. It bisects the run, and tries random
 * continuations without further faults. Those are a sample, so the result says how many there were.
 */
import { createRandom } from '../../../../base/random.js'
import { type Model, type Position, pathTo } from '../model.js'
import { type Budget, faultKinds, type TurningPoint } from '../protocol.js'
import { runAtRandom } from '../random.js'
import { advance, complete } from '../runs.js'
import { kindOf } from '../shrink.js'

const noFaults = Object.fromEntries(faultKinds.map((kind) => [kind, 0])) as Budget
/** How many continuations to try from each step that the bisection visits, and the range for confirming the step that it ends at. */
const tries = { bisecting: 3, finalMin: 10, finalMax: 200 }
const work = { finalShare: 1 / 6, max: 60_000 }

/** Returns undefined if the run could still have passed until its last step, was bound to fail from the start, or the work ran out. */
export async function findTurningPoint(model: Model, failed: Position): Promise<TurningPoint | undefined> {
  const path = pathTo(failed)
  const workMax = Math.min(work.max, (model.options.shrinkWorkMax ?? Number.POSITIVE_INFINITY) / 2)
  let spent = 0
  const isSpent = (): boolean => spent >= workMax || model.options.isOutOfTime?.() === true
  async function alwaysFails(step: number, count: number): Promise<boolean> {
    const from = model.positionAt({ ...(path[step] as Position).world, budget: noFaults }, step)
    for (let i = 0; i < count && !isSpent(); i++) {
      const end = await runUntil(model, await continuation(model, from, i), failed.world.now)
      spent += end.steps
      if (kindOf(end) !== kindOf(failed)) return false
    }
    return !isSpent()
  }
  const continuations = Math.max(tries.finalMin, Math.min(tries.finalMax, Math.floor((workMax * work.finalShare) / failed.steps)))
  // Bisect between `open`, a step from which some continuation did not fail, and `lost`, a step from which all that were tried failed.
  for (let open = -1; !isSpent();) {
    let lost = failed.steps
    while (lost - open > 1) {
      const middle = Math.floor((open + lost) / 2)
      if (await alwaysFails(middle, tries.bisecting)) lost = middle
      else open = middle
    }
    if (lost === failed.steps) break
    if (await alwaysFails(lost, continuations)) return lost > 0 ? { step: lost, continuations } : undefined
    open = lost
  }
  return undefined
}

/**
 * Continues a run. Continuation 0 uses the default order, and odd numbers use the random search. That search favours long outages, from
 * which a run is least likely to recover, so the remaining continuations end all outages at once.
 */
function continuation(model: Model, from: Position, number: number): Promise<Position> {
  const seed = `turning-point/${number}`
  if (number === 0) return complete(model, from)
  if (number % 2 === 1) return runAtRandom(model, from, seed)
  const random = createRandom(seed)
  return advance(model, from, (last) => {
    const choice = last.choices.find(({ type }) => type === 'heal' || type === 'restart') ?? random.pick(last.choices)
    return choice && model.take(last, choice)
  })
}

/** Continues a run through its timers up to the time `at`, because a run that has passed may still fail at a later timer. */
const runUntil = (model: Model, from: Position, at: number): Promise<Position> =>
  advance(model, from, (last) => {
    const choice = last.beyond && last.beyond.at <= at ? last.beyond : last.choices[0]
    return choice && model.take(last, choice)
  })
