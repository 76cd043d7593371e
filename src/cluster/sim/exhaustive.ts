/**
 * Exhaustive exploration: runs a small scenario once per interleaving, varying the earliest decisions first. The runs differ in the
 * order in which each actor receives its pending messages. The search is bounded by the number of varied decisions and the number of runs,
 * and the result reports whether a bound cut it short.
 */
import { CodedError } from '../../base/errors.js'
import { type Assessment, type Obligation, outOfScope } from '../../base/obligations.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { Crash } from './crash-watch.js'
import { type RunEnvironment, runScenario } from './run-scenario.js'
import type { Scenario } from './scenarios/scenario.js'
import { createExploration, type Exploration, formatDeviations, ofOneActor, recorded } from './schedule/script.js'
import type { SimulationResult } from './simulation.js'
import { hasCrashed, hasFailed, Tally } from './tally.js'

export interface ExhaustOptions {
  readonly scenario: Scenario
  readonly seed: string
  readonly mutants?: readonly string[] | undefined
  /** The number of decisions to vary in each run. Default: 12. */
  readonly depth?: number | undefined
  /** The maximum number of runs. Default: 1000. */
  readonly ordersMax?: number | undefined
  readonly onRun?: (run: OrderRun) => void
}

interface OrderRun {
  /** The run's position in the search. */
  readonly number: number
  /** The run's result. */
  readonly result: SimulationResult
  /** The interleaving, in the format of `--schedule`. */
  readonly schedule: string
}

export interface Exhausted extends Assessment {
  /** The number of interleavings that were run. */
  readonly orders: number
  /** Whether every interleaving of the first `depth` decisions was run. */
  readonly complete: boolean
  /** Whether any run had more than `depth` decisions. */
  readonly cutShort: boolean
  /** The first failed run. Exploration stops there. */
  readonly failed: OrderRun | undefined
  /** The crashes of the first run that did not fail but had an undeclared one. */
  readonly crashes?: readonly Crash[]
  /** The warnings of all runs. */
  readonly warnings?: readonly string[]
  /** What could not be injected or observed. Set only if every run was inconclusive. */
  readonly unchecked?: readonly string[]
}

const windowMs = 5

/** Returns a plan without faults, so that only the order varies. */
export function planWithoutFaults(seed: string): Plan {
  return { name: 'calm', stage: 'any', seed, durationMs: 100, settleMs: 60_000, steps: [], probes: [] }
}

/** Runs the interleavings. Throws 'InvalidOption' if the scenario does not mark where exploration starts. */
export async function exhaust(options: ExhaustOptions, environment: RunEnvironment): Promise<Exhausted> {
  const { scenario, seed, mutants, depth = 12, ordersMax = 1_000, onRun } = options
  if (!scenario.exhaustible)
    throw new CodedError(
      'InvalidOption',
      `Scenario "${scenario.name}" is too large for exhaustive exploration; use "election", "race" or a scenario file`,
      {
        details: { option: 'strategy' },
      },
    )
  let exploring = false
  const exploration = createExploration({ depth, windowMs, counts: () => exploring, among: ofOneActor })
  let failed: OrderRun | undefined
  let complete = false
  let orders = 0
  let crashes: readonly Crash[] | undefined
  let unchecked: readonly string[] | undefined
  const warnings = new Set<string>()
  const tally = new Tally()
  while (!failed && !environment.signal?.aborted) {
    const schedule = exploration.next()
    complete = schedule === undefined
    if (!schedule || orders >= ordersMax) break
    exploring = false
    const recording = recorded(schedule.strategy)
    const explore = (): void => {
      exploring = true
    }
    const request = {
      scenario,
      seed,
      mutants,
      schedule: { ...schedule, strategy: recording },
      options: { plan: planWithoutFaults(seed), explore },
    }
    const { result, assessment } = await runScenario(request, environment)
    tally.add('interleavings', { ...result, ...assessment })
    if (unchecked?.length !== 0) unchecked = assessment.unchecked ?? []
    if (hasCrashed({ ...result, ...assessment })) crashes ??= result.crashes
    for (const warning of result.warnings ?? []) warnings.add(warning)
    const run = { number: ++orders, result, schedule: formatDeviations(recording.deviations) }
    onRun?.(run)
    if (hasFailed(result)) failed = run
  }
  return {
    ...tally.assess(failed ? [] : boundsOf(exploration, complete)),
    orders,
    complete,
    cutShort: exploration.cutShort,
    failed,
    ...(crashes && { crashes }),
    ...(warnings.size > 0 && { warnings: [...warnings] }),
    ...(unchecked && unchecked.length > 0 && { unchecked }),
  }
}

/** A pass needs every order of the first `depth` decisions. */
function boundsOf({ covered, cutShort }: Exploration, complete: boolean): Obligation[] {
  const isWhole = complete && !cutShort
  const orLess = covered > 0 ? `, or lower the depth to ${covered}` : ''
  const unmet = `the remaining interleavings: the search reached its limit of runs. Raise the limit${orLess}.`
  return [
    { measured: Number(complete), unmet },
    {
      measured: covered,
      met: `every order of ${isWhole ? 'all' : 'the first'} ${covered} scheduling decisions`,
      unmet: isWhole ? 'any other order: no actor had two events to choose from' : unmet,
      optional: true,
    },
    ...(isWhole ? [] : [outOfScope('the order of later decisions')]),
    outOfScope(`the order of events more than ${windowMs} ms apart`),
  ]
}
