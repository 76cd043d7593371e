/**
 * All orders of a small scenario, one run after the other, depth first (as loom and Shuttle's DFS do): in each run every actor receives
 * what is on its way to it in another order. Bounded by how many decisions of a run are varied and how many runs there may be; what
 * the bounds left out is told.
 */
import { CodedError } from '../base/errors.js'
import type { Plan } from '../chaos/plan.js'
import type { Crash } from './crash-watch.js'
import { playScenario, type Surroundings } from './play.js'
import type { Scenario } from './scenarios/scenario.js'
import { createExploration, formatDeviations, ofOneActor, recorded } from './schedule/script.js'
import { hasCrashed } from './tally.js'
import type { SimulationResult } from './world.js'

export interface ExhaustOptions {
  readonly scenario: Scenario
  readonly seed: string
  readonly mutants?: readonly string[] | undefined
  /** Decisions of a run that are varied; default 12. */
  readonly depth?: number
  /** Runs at most; default 1000. */
  readonly ordersMax?: number
  readonly onRun?: (run: OrderRun) => void
}

export interface OrderRun {
  readonly number: number
  readonly result: SimulationResult
  /** The interleaving, in the format of `--schedule`. */
  readonly schedule: string
}

export interface Exhausted {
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

/** No faults: only the order is varied. */
export function calm(seed: string): Plan {
  return { name: 'calm', stage: 'any', seed, durationMs: 100, settleMs: 60_000, steps: [], probes: [] }
}

/** Plays them. Throws 'InvalidOption' for a scenario that does not say from where on its order matters. */
export async function exhaust(options: ExhaustOptions, around: Surroundings): Promise<Exhausted> {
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
  while (!failed && !around.signal?.aborted) {
    const schedule = exploration.next()
    complete = schedule === undefined
    if (!schedule || orders >= ordersMax) break
    exploring = false
    const recording = recorded(schedule.strategy)
    const explore = (): void => {
      exploring = true
    }
    const play = { scenario, seed, mutants, schedule: { ...schedule, strategy: recording }, options: { plan: calm(seed), explore } }
    const played = await playScenario(play, around)
    const { result } = played
    if (unchecked?.length !== 0) unchecked = played.unchecked
    if (hasCrashed(result)) crashes ??= result.crashes
    for (const warning of result.warnings ?? []) warnings.add(warning)
    const run = { number: ++orders, result, schedule: formatDeviations(recording.deviations) }
    onRun?.(run)
    if (!result.ok) failed = run
  }
  return {
    orders,
    complete,
    cutShort: exploration.cutShort,
    failed,
    ...(crashes && { crashes }),
    ...(warnings.size > 0 && { warnings: [...warnings] }),
    ...(unchecked && unchecked.length > 0 && { unchecked }),
  }
}
