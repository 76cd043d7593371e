/**
 * Executes a RunSpec, which describes one run as data: its scenario, seed, schedule and faults. The same spec always gives the same run.
 */

import { CodedError } from '../../base/errors.js'
import type { Assessment } from '../../base/obligations.js'
import { type Plan, summarize } from '../../faults/plan/plan.js'
import { byVariety } from '../../faults/verdicts/search/variety.js'
import { type Coverage, recordCoverage } from './coverage.js'
import { injectionPoints, runPoint } from './directed/explore.js'
import type { Prepared } from './directed/prepare.js'
import { mutantOf } from './mutants/catalog.js'
import { type RunEnvironment, runScenario, type ScenarioOutcome, type ScenarioRun } from './run-scenario.js'
import { scenarioOf } from './scenarios/catalog.js'
import type { Scenario } from './scenarios/scenario.js'
import { createScript, formatDeviations, parseDeviations, recorded } from './schedule/script.js'
import { memberOf, scheduleOf } from './schedule/strategies.js'
import type { Deviation, Schedule } from './schedule/strategy.js'
import type { SimulationResult } from './simulation.js'
import type { Steppable } from './stepper/session.js'
import { type Swarm, swarmOf } from './swarm.js'
import type { RunAssessment } from './tally.js'

/** Plain data, so that a sweep can send it to other threads. */
export interface RunSpec {
  readonly seed: string
  /** Default 'crashes'. */
  readonly scenario?: string | undefined
  /** The path of a user's scenario module, instead of `scenario`. The caller loads it and passes it in RunEnvironment.scenario. */
  readonly scenarioFile?: string | undefined
  /** Default 'random'. */
  readonly strategy?: string | undefined
  /** A schedule in the format of formatDeviations(). It overrides the strategy's decisions. */
  readonly schedule?: string | undefined
  /** The faults to inject, instead of a random plan. */
  readonly plan?: Plan | undefined
  /** The names of planted bugs to enable. Default: none. */
  readonly mutants?: readonly string[] | undefined
  /** For `directed:N`, the names or roles of the actors to target. */
  readonly targets?: readonly string[] | undefined
  /** The numbers of the scenario's own faults and generated requests to leave out, from 1. */
  readonly skip?: readonly number[] | undefined
  /** Whether to record coverage. */
  readonly coverage?: boolean | undefined
  /** Whether the result has the `value`. */
  readonly keepsValue?: boolean
}

/** The result of one simulated run. */
export interface RunResult extends SimulationResult, RunAssessment {
  /** The scenario's name. */
  readonly scenario: string
  /** What the scenario's `run` or `test` returned. Absent if that is undefined. */
  readonly value?: unknown
  /** The strategy used. For 'portfolio' and 'swarm', the one they selected. */
  readonly strategy: string
  /** Describes the swarm configuration or the directed fault. */
  readonly about?: string
  /** Number of client operations checked. Absent if the scenario checks none. */
  readonly judged?: number
  /** A one-line summary of the faults. Absent if the scenario has fixed faults. */
  readonly faults?: string
  /** Set if a step of the plan never took effect. `notChecked` names it. */
  readonly hasIdleFault?: true
  /** The chaos plan that ran. */
  readonly plan?: Plan
  /** The scheduling decisions that departed from time order, in the format of `--schedule`. */
  readonly deviations: string
  /** With the `coverage` option: the messages and faults that the run exercised. */
  readonly coverage?: Coverage
  /** The faults and generated requests that the scenario asked for, in order. `skip` numbers these. */
  readonly injected?: readonly string[]
  /** The numbers in `injected` that are requests. */
  readonly requests?: readonly number[]
  /** For a failed run of the model checker, a description of each step. */
  readonly steps?: readonly string[]
  /** Those steps as lines for a reader: folded, and with the values that they changed. */
  readonly explanation?: readonly string[]
}

/** A scenario that a model checker runs in place of the timeline. Its schedules have the checker's own format. */
export interface CheckedScenario extends Scenario {
  readonly checker: {
    /** Throws 'InvalidOption'. */
    checkSpec(spec: RunSpec): void
    execute(spec: RunSpec, environment: RunEnvironment): Promise<RunResult>
    /** Returns the schedule of the smallest run found that fails as this one does. */
    shrink(spec: RunSpec, environment: RunEnvironment): Promise<{ readonly schedule: string; readonly tries: number }>
    exhaust(spec: RunSpec, bounds: Bounds, environment: RunEnvironment): Promise<Searched>
    steppable(spec: RunSpec, turn: RunEnvironment['turn'], replay: (schedule: string) => string): Steppable
  }
}

interface Bounds {
  readonly depth?: number | undefined
  readonly states?: number | undefined
}

interface Searched extends Assessment {
  readonly summary: string
  readonly covered: { readonly runs: number; readonly limit?: string }
  readonly counterexample?: { readonly schedule: string }
}

export const checkerOf = (scenario: Scenario | undefined): CheckedScenario['checker'] | undefined =>
  (scenario as CheckedScenario | undefined)?.checker

/** The reordering window of a replayed schedule. It must equal that of the strategies. */
const windowMs = 5

/**
 * Executes one run. Rejects only with code 'InvalidOption' for an invalid spec, 'InvalidPlan' for a plan that does not fit the scenario, or
 * 'ReferenceFailed' if a directed run's reference run fails.
 */
export async function executeRun(spec: RunSpec, environment: RunEnvironment): Promise<RunResult> {
  const { seed, plan, mutants, targets } = spec
  const scenario = checkSpec(spec, environment.scenario)
  const checker = checkerOf(scenario)
  if (checker) return checker.execute(spec, environment)
  const recorder = spec.coverage ? recordCoverage() : undefined
  const number = pointOf(spec.strategy)
  const swarm = spec.strategy === 'swarm' ? swarmOf(seed) : undefined
  const strategy = spec.strategy === 'portfolio' ? memberOf(seed) : (swarm?.strategy ?? spec.strategy ?? 'random')
  const schedule = recordedSchedule(spec, number === undefined ? strategy : 'random')
  const common = { scenario, seed, mutants, schedule: schedule?.schedule, observer: recorder?.observer, wrapBinding: recorder?.wrapBinding }
  let outcome: ScenarioOutcome
  let about: string | undefined
  if (number === undefined) {
    const { options, ...overrides } = swarmOverrides(swarm, plan)
    outcome = await runScenario({ ...common, ...overrides, options: { ...options, skip: spec.skip } }, environment)
    about = swarm?.description
  } else {
    const point = await runPoint({ ...common, targets, number, plan }, environment)
    outcome = point
    about = point.point?.about ?? 'no faults'
  }
  const { result, chaos, judged, numbered, assessment } = outcome
  if (outcome.refused) throw outcome.refused
  const requests = numbered.flatMap(({ isRequest }, index) => (isRequest ? [index + 1] : []))
  return {
    ...result,
    scenario: scenario.name,
    strategy,
    ...(spec.keepsValue && outcome.value !== undefined && { value: outcome.value }),
    ...(about === undefined ? {} : { about }),
    ...(chaos?.steps.some(({ hits }) => hits === 0) && { hasIdleFault: true }),
    ...assessment,
    ...(judged === undefined ? {} : { judged }),
    ...(outcome.plan ? { plan: outcome.plan, faults: summarize(outcome.plan) } : {}),
    ...(numbered.length > 0 && { injected: numbered.map(({ description }) => description) }),
    ...(requests.length > 0 && { requests }),
    deviations: formatDeviations(schedule?.deviations ?? []),
    ...(recorder ? { coverage: recorder.coverage(chaos) } : {}),
  }
}

/** Validates a spec and returns its scenario. Throws 'InvalidOption'. */
export function checkSpec(spec: RunSpec, own?: Scenario): Scenario {
  const { seed, scenario, strategy = 'random', schedule, plan, mutants = [], skip } = spec
  const found = own ?? scenarioOf(scenario ?? 'crashes')
  for (const name of mutants) mutantOf(name)
  const checker = checkerOf(found)
  if (checker) checker.checkSpec(spec)
  else if (schedule !== undefined) parseDeviations(schedule)
  if (skip && !found.skippable)
    throw new CodedError('InvalidOption', 'Cannot use --skip-faults: it requires a system of troupe/actors or the scenario "everything"', {
      details: { option: 'skip-faults' },
    })
  // A plan without steps is harmless.
  if (found.takesNoPlan && plan && plan.steps.length > 0)
    throw new CodedError(
      'InvalidOption',
      `Scenario "${found.name}" has fixed faults and does not accept a plan; use "storm", "store" or "tour"`,
      {
        details: { option: 'plan' },
      },
    )
  if (!/^(directed(:\d+)?|exhaustive|swarm)$/.test(strategy)) scheduleOf(strategy, seed)
  return found
}

/**
 * Returns the injection points of a spec, ordered by variety. Throws 'InvalidOption' if the scenario does not support directed exploration
 * or a target matches no writer, 'ReferenceFailed' if the run fails without faults, 'NotDeterministic' if two runs with the same seed
 * differ, and 'NoPoints' if there is nothing to test.
 */
export async function directedPoints(spec: RunSpec, environment: RunEnvironment): Promise<Prepared> {
  const scenario = checkSpec(spec, environment.scenario)
  const { seed, targets, mutants } = spec
  const prepared = await injectionPoints({ seed, scenario, targets, mutants }, environment)
  const { points, hash } = prepared
  const again = await runPoint({ seed, scenario, mutants, number: 0 }, environment)
  if (again.result.hash !== hash)
    throw new CodedError(
      'NotDeterministic',
      `Scenario "${scenario.name}" is not deterministic: the same seed produced hashes ${hash} and ${again.result.hash}. Check for real timers, I/O, Date.now() or Math.random().`,
    )
  if (points.length === 0)
    throw new CodedError(
      'NoPoints',
      `Scenario "${scenario.name}" has no fault injection points: its controllers neither wrote nor observed a change in the run without faults`,
    )
  return { ...prepared, points: byVariety(points) }
}

/** Returns N for `directed:N`, and undefined for another strategy. */
function pointOf(strategy: string | undefined): number | undefined {
  const found = /^directed:(\d+)$/.exec(strategy ?? '')
  if (found) return Number(found[1])
  if (strategy === 'directed' || strategy === 'exhaustive')
    throw new CodedError('InvalidOption', `Strategy "${strategy}" produces several runs and cannot be used for a single run`, {
      details: { option: 'strategy' },
    })
  return undefined
}

function swarmOverrides(swarm: Swarm | undefined, plan: Plan | undefined): Pick<ScenarioRun, 'settings' | 'options'> {
  if (!swarm) return { options: { plan } }
  return { settings: { nodes: swarm.nodes, wire: swarm.wire }, options: { plan, draw: swarm.draw } }
}

function recordedSchedule(spec: RunSpec, strategy: string): { schedule: Schedule; deviations: readonly Deviation[] } | undefined {
  const given =
    spec.schedule === undefined ? scheduleOf(strategy, spec.seed) : { windowMs, strategy: createScript(parseDeviations(spec.schedule)) }
  if (!given) return undefined
  const recording = recorded(given.strategy)
  return { schedule: { ...given, strategy: recording }, deviations: recording.deviations }
}
