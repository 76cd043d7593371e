/** Directed exploration: lists the injection points of a scenario and runs one of them. */
import { CodedError } from '../../../base/errors.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { type RunEnvironment, runScenario, type ScenarioOutcome, type ScenarioRun } from '../run-scenario.js'
import type { Scenario } from '../scenarios/scenario.js'
import type { Point } from './points.js'
import { type Prepared, type PrepareOptions, prepare, referencePlan } from './prepare.js'

export interface DirectedSpec {
  readonly seed: string
  readonly scenario: Scenario
  readonly targets?: readonly string[] | undefined
  readonly mutants?: readonly string[] | undefined
}

/** Caches each scenario's injection points, so that a sweep makes one reference run per thread and not one per point. */
const prepared = new WeakMap<Scenario, Map<string, Promise<Prepared>>>()

/**
 * Returns the scenario's injection points. Throws 'InvalidOption' if the scenario does not support directed exploration or a target matches
 * no writer, and 'ReferenceFailed' if the run fails without faults.
 */
export function injectionPoints(spec: DirectedSpec, environment: RunEnvironment): Promise<Prepared> {
  const { seed, scenario, targets, mutants = [] } = spec
  if (!scenario.directed)
    throw new CodedError(
      'InvalidOption',
      `Scenario "${scenario.name}" does not support directed exploration; use "storm", "race" or a module that exports \`scenario\``,
      {
        details: { option: 'strategy' },
      },
    )
  const known = prepared.get(scenario) ?? new Map<string, Promise<Prepared>>()
  prepared.set(scenario, known)
  const key = JSON.stringify([seed, targets, mutants])
  const runReference: PrepareOptions['run'] = async (recording) =>
    (await runScenario({ scenario, seed, mutants, ...recording }, environment)).result
  const found = known.get(key) ?? prepare({ seed, targets, own: (scenario.own?.() ?? []).map(({ name }) => name), run: runReference })
  known.set(key, found)
  return found
}

export interface PointOutcome extends ScenarioOutcome {
  /** Undefined for point 0, the reference run. */
  readonly point: Point | undefined
}

export interface PointSpec extends DirectedSpec, Pick<ScenarioRun, 'schedule' | 'observer' | 'wrapBinding'> {
  /** 0 selects the reference run, which has no faults. */
  readonly number: number
  /** Replaces the point's plan. The run is checked in the same way. */
  readonly plan?: Plan | undefined
}

/** Runs one injection point. Throws as `injectionPoints` does, and 'InvalidOption' if the number is out of range. */
export async function runPoint(spec: PointSpec, environment: RunEnvironment): Promise<PointOutcome> {
  const { seed, scenario, mutants, number, schedule, observer, wrapBinding } = spec
  const request = { scenario, seed, mutants, schedule, observer, wrapBinding }
  if (number === 0 && spec.plan === undefined)
    return {
      ...(await runScenario({ ...request, options: { plan: referencePlan(seed), isReference: true } }, environment)),
      point: undefined,
    }
  const { points, objects } = await injectionPoints(spec, { turn: environment.turn, manyListeners: environment.manyListeners })
  const point = points[number - 1]
  if (!point && number !== 0)
    throw new CodedError('InvalidOption', `Cannot run injection point ${number}: points are numbered 1 to ${points.length}`, {
      details: { option: 'strategy' },
    })
  const plan = spec.plan ?? point?.plan ?? referencePlan(seed)
  return { ...(await runScenario({ ...request, options: { plan, reference: objects } }, environment)), point }
}
