/** The points of a scenario, enumerated once, and one of them played. */
import { CodedError } from '../../base/errors.js'
import type { Plan } from '../../chaos/plan.js'
import { type Play, type Played, playScenario, type Surroundings } from '../play.js'
import type { Scenario } from '../scenarios/scenario.js'
import type { SimulationResult } from '../world.js'
import type { Point } from './points.js'
import { calmPlan, type Prepared, prepare } from './prepare.js'

export interface DirectedSpec {
  readonly seed: string
  readonly scenario: Scenario
  readonly targets?: readonly string[] | undefined
  readonly mutants?: readonly string[] | undefined
}

/** What the runs without faults told, for as long as their scenarios are used: a sweep plays one for each thread, not for each point. */
const prepared = new WeakMap<Scenario, Map<string, Promise<Prepared>>>()

/**
 * The points. Throws 'InvalidOption' for a scenario that cannot be explored and for targets that mean nobody, 'ReferenceFailed' when the
 * run fails without faults.
 */
export function pointsIn(spec: DirectedSpec, around: Surroundings): Promise<Prepared> {
  const { seed, scenario, targets, mutants = [] } = spec
  if (!scenario.directed)
    throw new CodedError(
      'InvalidOption',
      `Scenario "${scenario.name}" does not support directed exploration; use "storm", "tour" or a scenario file`,
      {
        details: { option: 'strategy' },
      },
    )
  const known = prepared.get(scenario) ?? new Map<string, Promise<Prepared>>()
  prepared.set(scenario, known)
  const key = JSON.stringify([seed, targets, mutants])
  const found = known.get(key) ?? prepare({ seed, targets, own: (scenario.own?.() ?? []).map(({ name }) => name), play: playCalm })
  known.set(key, found)
  return found

  async function playCalm(...[observer, options]: Parameters<Parameters<typeof prepare>[0]['play']>): Promise<SimulationResult> {
    return (await playScenario({ scenario, seed, mutants, observer, options }, around)).result
  }
}

export interface PlayedPoint extends Played {
  /** undefined of point 0: the run without faults. */
  readonly point: Point | undefined
}

export interface PointSpec extends DirectedSpec, Pick<Play, 'schedule' | 'observer' | 'recast'> {
  /** 0 is the run without faults. */
  readonly number: number
  /** In place of the point's own, and judged in the same way. */
  readonly plan?: Plan | undefined
}

/** Plays the point of this number. Throws as pointsIn() does, and 'InvalidOption' for a number that no point has. */
export async function playPoint(spec: PointSpec, around: Surroundings): Promise<PlayedPoint> {
  const { seed, scenario, mutants, number, schedule, observer, recast } = spec
  const play = { scenario, seed, mutants, schedule, observer, recast }
  if (number === 0 && spec.plan === undefined)
    return { ...(await playScenario({ ...play, options: { plan: calmPlan(seed), onEnd: () => {} } }, around)), point: undefined }
  const { points, objects } = await pointsIn(spec, { turn: around.turn })
  const point = points[number - 1]
  if (!point && number !== 0)
    throw new CodedError('InvalidOption', `Cannot run injection point ${number}: points are numbered 1 to ${points.length}`, {
      details: { option: 'strategy' },
    })
  const plan = spec.plan ?? point?.plan ?? calmPlan(seed)
  return { ...(await playScenario({ ...play, options: { plan, reference: objects } }, around)), point }
}
