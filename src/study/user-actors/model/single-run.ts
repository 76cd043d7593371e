/** Makes the run of one seed or schedule, and decides its outcome. */
import type { Obligation } from '../../../base/obligations.js'
import { createRandom } from '../../../base/random.js'
import type { RunSpec } from '../../../cluster/sim/run.js'
import { assessRun, type RunAssessment } from '../../../cluster/sim/tally.js'
import { checkIsolation } from './isolation.js'
import { idsTo, type Model, type Position } from './model.js'
import { faultKinds, type Verdict } from './protocol.js'
import { runAtRandom } from './random.js'
import { RunOn, timersLeft } from './run-on.js'
import { complete, follow, parseSchedule } from './runs.js'

type Order = Pick<RunSpec, 'seed' | 'schedule'>

/** Late timers and isolation cost several times as much as a run, so a sweep checks them in its first seed and a share of the others. */
const thoroughShare = 0.04
const shortRunSteps = 20

/** A schedule continues in the default order. Without one, the seed decides. */
export async function runOf(
  model: Model,
  { seed, schedule }: Order,
): Promise<{ readonly position: Position; readonly leftTimers: boolean }> {
  const start = await model.start()
  const isRandom = schedule === undefined
  const end = await (isRandom
    ? runAtRandom(model, start, seed)
    : complete(model, await follow(model, start, parseSchedule(schedule), false)))
  const isThorough = seed === '1' || end.steps <= shortRunSteps || createRandom(`thorough/${seed}`).chance(thoroughShare)
  const runOn = isThorough || !isRandom ? new RunOn() : new RunOn(0)
  const position = await runOn.from(model, end, 0)
  if (isRandom && isThorough) await checkIsolation(model, position)
  return { position, leftTimers: runOn.leftTimers }
}

export function assess(
  { evidence, budget }: Model,
  { verdict, steps, world }: Position,
  { schedule }: Pick<Order, 'schedule'>,
  leftTimers: boolean,
): RunAssessment {
  const { outcome, message = '' } = verdict ?? {}
  const kind = world.refused ? 'escape' : 'run'
  const ended: Obligation = { kind, measured: outcome === 'inconclusive' ? 0 : 1, met: `${steps} steps`, unmet: message }
  const goals = [...evidence.obligations(), ...(leftTimers ? [timersLeft] : [])]
  const met = goals.filter(({ measured }) => measured > 0)
  if (outcome !== 'passed') return { ...assessRun(outcome === 'failed' ? message : undefined, [ended, ...met]), goals: met }
  // One run need not draw a fault, if there was one to draw.
  const isExcused = schedule !== undefined || faultKinds.some((kind) => budget[kind] > 0 && evidence.possible.has(kind))
  const own = [ended, ...evidence.obligations(isExcused ? faultKinds : []), ...(leftTimers ? [timersLeft] : [])]
  return { ...assessRun(undefined, own), goals }
}

/** The verdict at the end of a schedule. A pass that lacks evidence is inconclusive. The model must not have made any other run. */
export function verdictOf(model: Model, end: Position, leftTimers: boolean): Verdict | undefined {
  if (end.verdict?.outcome !== 'passed') return end.verdict
  const { outcome, unchecked = [] } = assess(model, end, { schedule: idsTo(end).join(',') }, leftTimers)
  return { ...end.verdict, outcome, message: unchecked.join('; ') }
}
