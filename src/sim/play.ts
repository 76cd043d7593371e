/** One world, and one scenario played in it: what all ways to run have in common. Who decides what is played is run.ts. */
import { type CodedError, codeOf } from '../base/errors.js'
import type { LogRecord } from '../base/log.js'
import type { Plan } from '../chaos/plan.js'
import type { ChaosResult } from '../chaos/result.js'
import type { StageObserver } from '../kernel/recording.js'
import type { TraceRecorder } from '../trace/recorder.js'
import type { Scenario, ScenarioOptions } from './scenarios/scenario.js'
import type { Schedule } from './schedule/strategy.js'
import type { Turn } from './timeline.js'
import { type SimulateOptions, type SimulationResult, simulate } from './world.js'

/** What a run is played in; brought by who composes, because it is the machine's. */
export interface Surroundings {
  readonly turn: Turn
  readonly signal?: AbortSignal | undefined
  readonly manyListeners?: SimulateOptions['manyListeners']
  readonly onLog?: (record: LogRecord) => void
  readonly trace?: TraceRecorder
  /** See SimulateOptions.drive. */
  readonly drive?: SimulateOptions['drive']
  /** In place of the one that a spec names: a user's own, which is no data. */
  readonly scenario?: Scenario | undefined
}

export interface Play {
  readonly scenario: Scenario
  readonly seed: string
  readonly mutants?: readonly string[] | undefined
  readonly schedule?: Schedule | undefined
  readonly observer?: StageObserver | undefined
  readonly recast?: SimulateOptions['recast']
  /** What is the run's own of the world, over what the scenario says. */
  readonly world?: Pick<SimulateOptions, 'nodes' | 'wire'> | undefined
  readonly options?: Partial<ScenarioOptions> | undefined
}

export interface Played {
  readonly result: SimulationResult
  /** The faults; absent where the scenario has its own. */
  readonly plan?: Plan | undefined
  /** What became of them; absent where it did not come to that. */
  readonly chaos?: ChaosResult | undefined
  /** Why the plan cannot be carried out by those who are there (code 'InvalidPlan'). */
  readonly refused?: CodedError | undefined
  /** See ScenarioOptions.onJudged; absent where the scenario judges none, or did not come to that. */
  readonly judged?: number | undefined
  /** See ScenarioOptions.onUnchecked. */
  readonly unchecked: readonly string[]
}

/** Plays it; never rejects. */
export async function playScenario(play: Play, { scenario: _, ...around }: Surroundings): Promise<Played> {
  const { scenario, seed, mutants, schedule, observer, recast, world, options } = play
  let plan: Plan | undefined
  let chaos: ChaosResult | undefined
  let judged: number | undefined
  let refused: CodedError | undefined
  const unchecked = new Set<string>()
  const onUnchecked = (reason: string): void => void unchecked.add(reason)
  const { nodes, replicas } = scenario
  const stage = {
    cast: scenario.cast,
    ...(nodes === undefined ? {} : { nodes }),
    ...(replicas === undefined ? {} : { replicas }),
    ...scenario.world?.(seed),
    ...world,
    own: scenario.own?.(onUnchecked),
    expectedCrashes: scenario.expectedCrashes,
  }
  const onPlan = (one: Plan): void => {
    plan = one
    options?.onPlan?.(one)
  }
  const onResult = (one: ChaosResult): void => {
    chaos = one
    // Nobody asked for a particular step of a random plan, so one that acts is enough.
    if (one.verdict.outcome === 'inconclusive' && (options?.plan || one.steps.every(({ hits }) => hits === 0)))
      for (const reason of one.verdict.reasons) onUnchecked(reason)
    options?.onResult?.(one)
  }
  const onJudged = (operations: number): void => {
    judged = operations
    options?.onJudged?.(operations)
  }
  const result = await simulate({ seed, ...stage, mutants, schedule, observer, recast, ...around }, (hand) =>
    scenario.play(hand, { seed, mutants, ...options, onPlan, onResult, onJudged, onUnchecked }).catch((error: unknown) => {
      if (codeOf(error) === 'InvalidPlan') refused = error as CodedError
      throw error
    }),
  )
  return { result, plan, chaos, judged, unchecked: [...unchecked], refused }
}
