/**
 * One run as data: what is played, under which seed, in which order, with which faults. The same spec gives the same run,
 * byte for byte; what failed is told with the line that plays it again.
 */

import { CodedError } from '../base/errors.js'
import { type Plan, summarize } from '../chaos/plan.js'
import { type Coverage, recordCoverage } from './coverage.js'
import { playPoint, pointsIn } from './directed/explore.js'
import type { Point } from './directed/points.js'
import { byVariety } from './directed/variety.js'
import { mutantOf } from './mutants.js'
import { type Play, type Played, playScenario, type Surroundings } from './play.js'
import { scenarioOf } from './scenarios/catalogue.js'
import type { Scenario } from './scenarios/scenario.js'
import { createScript, formatDeviations, parseDeviations, recorded } from './schedule/script.js'
import { memberOf, scheduleOf } from './schedule/strategies.js'
import type { Deviation, Schedule } from './schedule/strategy.js'
import { type Swarm, swarmOf } from './swarm.js'
import type { SimulationResult } from './world.js'

/** Plain data: it travels to the threads of a sweep. */
export interface RunSpec {
  readonly seed: string
  /** Default 'crashes'. */
  readonly scenario?: string | undefined
  /** The module of a user's own scenario, in place of it; who plays the spec has it loaded (Surroundings.scenario). */
  readonly scenarioFile?: string | undefined
  /** Default 'random'. */
  readonly strategy?: string | undefined
  /** A schedule as formatDeviations() wrote it, in place of the strategy's decisions. */
  readonly schedule?: string | undefined
  /** The faults, in place of those that the seed draws. */
  readonly plan?: Plan | undefined
  /** Bugs on purpose, by name. Default none. */
  readonly mutants?: readonly string[] | undefined
  /** Of `directed:N`: whom its faults are about, names or roles. */
  readonly targets?: readonly string[] | undefined
  /** Whether it is told what was delivered to whom. */
  readonly coverage?: boolean | undefined
}

export interface RunResult extends SimulationResult {
  readonly scenario: string
  /** The strategy used. For 'portfolio' and 'swarm', the one they selected. */
  readonly strategy: string
  /** Describes the swarm configuration or the directed fault. */
  readonly about?: string
  /** True if a step of the plan never took effect, or `unchecked` is set. */
  readonly inconclusive?: boolean
  /** What was asked for but could not be injected or observed. Such a run has not failed, but is no pass either. */
  readonly unchecked?: readonly string[]
  /** Number of client operations checked. Absent if the scenario checks none. */
  readonly judged?: number
  /** A one-line summary of the faults. Absent if the scenario has fixed faults. */
  readonly faults?: string
  /** The chaos plan that ran. */
  readonly plan?: Plan
  /** The scheduling decisions that departed from time order, in the format of `--schedule`. */
  readonly deviations: string
  readonly coverage?: Coverage
}

/** Window of a schedule that is given as text: that of all strategies. */
const windowMs = 5

/**
 * Plays it. Rejects only with code 'InvalidOption', for a spec that means nothing, 'InvalidPlan', for a plan that cannot be carried out in this
 * scenario, and 'ReferenceFailed', for a directed one that has no points.
 */
export async function playRun(spec: RunSpec, around: Surroundings): Promise<RunResult> {
  const { seed, plan, mutants, targets } = spec
  const scenario = checkSpec(spec, around.scenario)
  const recorder = spec.coverage ? recordCoverage() : undefined
  const number = pointOf(spec.strategy)
  const swarm = spec.strategy === 'swarm' ? swarmOf(seed) : undefined
  const strategy = spec.strategy === 'portfolio' ? memberOf(seed) : (swarm?.strategy ?? spec.strategy ?? 'random')
  const schedule = recordedSchedule(spec, number === undefined ? strategy : 'random')
  const common = { scenario, seed, mutants, schedule: schedule?.schedule, observer: recorder?.observer, recast: recorder?.recast }
  let played: Played
  let about: string | undefined
  if (number === undefined) {
    played = await playScenario({ ...common, ...drawn(swarm, plan) }, around)
    about = swarm?.told
  } else {
    const point = await playPoint({ ...common, targets, number, plan }, around)
    played = point
    about = point.point?.about ?? 'no faults'
  }
  const { result, chaos, judged, unchecked } = played
  if (played.refused) throw played.refused
  return {
    ...result,
    scenario: scenario.name,
    strategy,
    ...(about === undefined ? {} : { about }),
    ...(chaos?.verdict.outcome === 'inconclusive' || unchecked.length > 0 ? { inconclusive: true } : {}),
    ...(unchecked.length > 0 ? { unchecked } : {}),
    ...(judged === undefined ? {} : { judged }),
    ...(played.plan ? { plan: played.plan, faults: summarize(played.plan) } : {}),
    deviations: formatDeviations(schedule?.deviations ?? []),
    ...(recorder ? { coverage: recorder.coverage(chaos) } : {}),
  }
}

/** Throws 'InvalidOption' for a spec that means nothing, before anything starts. */
export function checkSpec({ seed, scenario, strategy = 'random', schedule, plan, mutants = [] }: RunSpec, own?: Scenario): Scenario {
  const found = own ?? scenarioOf(scenario ?? 'crashes')
  for (const name of mutants) mutantOf(name)
  if (schedule !== undefined) parseDeviations(schedule)
  // One without steps asks for no more than there is.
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
 * The points of a spec, for `directed:1` and so on, the most telling first. Throws 'InvalidOption' for a scenario without points and for targets
 * that mean nobody, 'ReferenceFailed' when the run fails without faults, 'NotDeterministic' when the seed does not decide it, and
 * 'NoPoints' when there is nothing to test.
 */
export async function directedPoints(spec: RunSpec, around: Surroundings): Promise<readonly Point[]> {
  const scenario = checkSpec(spec, around.scenario)
  const { seed, targets, mutants } = spec
  const { points, hash } = await pointsIn({ seed, scenario, targets, mutants }, around)
  const again = await playPoint({ seed, scenario, mutants, number: 0 }, around)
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
  return byVariety(points)
}

/** The point's number in `directed:N`; undefined of another strategy. */
export function pointOf(strategy: string | undefined): number | undefined {
  const found = /^directed:(\d+)$/.exec(strategy ?? '')
  if (found) return Number(found[1])
  if (strategy === 'directed' || strategy === 'exhaustive')
    throw new CodedError('InvalidOption', `Strategy "${strategy}" produces several runs and cannot be used for a single run`, {
      details: { option: 'strategy' },
    })
  return undefined
}

function drawn(swarm: Swarm | undefined, plan: Plan | undefined): Pick<Play, 'world' | 'options'> {
  if (!swarm) return { options: { plan } }
  return { world: { nodes: swarm.nodes, wire: swarm.wire }, options: { plan, draw: swarm.draw } }
}

function recordedSchedule(spec: RunSpec, strategy: string): { schedule: Schedule; deviations: readonly Deviation[] } | undefined {
  const given =
    spec.schedule === undefined ? scheduleOf(strategy, spec.seed) : { windowMs, strategy: createScript(parseDeviations(spec.schedule)) }
  if (!given) return undefined
  const recording = recorded(given.strategy)
  return { schedule: { ...given, strategy: recording }, deviations: recording.deviations }
}
