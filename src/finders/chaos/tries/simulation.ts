/**
 * The simulated part of a search: runs of the scenario `everything` with consecutive seeds, which cover its kinds of run evenly. The search
 * (run.ts) calls runWhile() only between its live tries, so the two parts never compete for the cores.
 */
import { messageOf } from '../../../base/errors.js'
import { type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { createRandom } from '../../../base/random.js'
import { isRecord } from '../../../base/records.js'
import type { RunResult, RunSpec } from '../../../cluster/sim/run.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import { isListOf, isTextList } from '../../../faults/verdicts/search/merge.js'

/** The simulated runs that a search needs for a pass. They go once through the kinds of run, in a little over a minute of CPU time. */
export const simulatedRunsDefault = 29

/** A run that has only missed a goal is replaced by the one this many seeds later, which is of the same kind. */
const substituteOffset = simulatedRunsDefault * 1e9

export interface Simulator {
  /** How many runs can be in progress at once. */
  readonly threads: number
  /** Aborted when the search is interrupted, or reaches its deadline. */
  readonly signal: AbortSignal
  /** Rejects if `signal` is aborted, or if the run ends without a result. */
  run(spec: RunSpec): Promise<RunResult>
  /** Returns the command that replays a run. */
  replayOf(spec: RunSpec): string
}

/** A simulated run that has not passed. */
export interface SimulatedRun {
  /** The run's number, counted from 1 in the order in which the runs began. */
  readonly number: number
  /** Its seed in the scenario `everything`. */
  readonly seed: string
  /** A run is 'unfinished' if the search ended first. A crash of the simulator itself is 'inconclusive'. */
  readonly outcome: 'failed' | 'inconclusive' | 'unfinished'
  /** Why it did not pass. It can have several lines. */
  readonly message: string
  /** The `troupe sim` command that replays it. */
  readonly replay: string
  /** For a failure: the plan of its faults. */
  readonly plan?: Plan
}

/** The simulated part of a search. */
export interface SimulatedRuns {
  /** The seed of the first run. */
  readonly firstSeed: string
  /** The number of runs that a pass needs. */
  readonly required: number
  /** The number of runs that passed. */
  readonly passed: number
  /** The other runs. */
  readonly others: readonly SimulatedRun[]
}

export const specOf = (seed: string): RunSpec => ({ scenario: 'everything', seed })

const hasCrashed = ({ crashes = [] }: RunResult): boolean => crashes.some(({ expected }) => !expected)

/** A goal is a check that a run's own faults can cut short without a bug, such as by an election. */
const missesOnlyGoals = ({ goals = [], unchecked = [] }: RunResult): boolean =>
  unchecked.length > 0 && unchecked.every((line) => goals.some(({ unmet }) => unmet === line))

export class SimulatedSearch {
  readonly #simulator: Simulator
  readonly #required: number
  readonly #firstSeed: number
  /** The shards take turns with blocks of `#required` consecutive seeds. This is the distance between two blocks of one shard. */
  readonly #stride: number
  /** The runs that have begun and not passed, by number. */
  readonly #others = new Map<number, SimulatedRun>()
  /** The numbers of the runs that an earlier search did not pass, until they begin again. */
  readonly #toRepeat: number[]
  readonly #failures = new Map<string, RunResult>()
  #passed: number

  /** The same seed gives the same runs. `earlier` is the progress of a search with the same seed and shard. */
  constructor(simulator: Simulator, seed: string, shard = '1/1', earlier?: SimulatedRuns) {
    const [shardNumber = 1, shards = 1] = shard.split('/').map(Number)
    this.#simulator = simulator
    this.#required = Math.ceil(simulatedRunsDefault / shards)
    this.#stride = shards * this.#required
    // Searches with neighbouring seeds must not share their runs.
    this.#firstSeed = createRandom(`search/simulation/${seed}`).below(1e9) + (shardNumber - 1) * this.#required
    this.#passed = earlier?.passed ?? 0
    const earlierFailure = { outcome: 'inconclusive', message: 'it failed in the earlier search, and has no new result' } as const
    for (const run of earlier?.others ?? []) this.#others.set(run.number, run.outcome === 'failed' ? { ...run, ...earlierFailure } : run)
    this.#toRepeat = [...this.#others.keys()]
  }

  get progress(): SimulatedRuns {
    const others = [...this.#others.values()].sort((a, b) => a.number - b.number)
    return { firstSeed: String(this.#firstSeed), required: this.#required, passed: this.#passed, others }
  }

  /** The result of the failed run with the lowest number, which does not depend on the number of threads. */
  get failure(): RunResult | undefined {
    return this.#failures.get(failureOf(this.progress)?.seed ?? '')
  }

  /** Whether a run that a pass needs has yet to begin. */
  get hasRequired(): boolean {
    return this.#toRepeat.length > 0 || this.#begun < this.#required
  }

  get #begun(): number {
    return this.#passed + this.#others.size
  }

  /**
   * Starts runs on all threads until `isWanted` returns false, a run fails, the simulator is aborted or `afterRun` rejects. It settles when
   * all runs have ended, and rejects only with the error of `afterRun`.
   */
  async runWhile(isWanted: () => boolean, afterRun: () => Promise<void>): Promise<void> {
    const { threads, signal } = this.#simulator
    const errors: unknown[] = []
    const work = async (): Promise<void> => {
      while (this.#failures.size + errors.length === 0 && !signal.aborted && isWanted()) {
        await this.#run(this.#toRepeat.shift() ?? this.#begun + 1)
        await afterRun().catch((error: unknown) => errors.push(error))
      }
    }
    await Promise.all(Array.from({ length: threads }, work))
    if (errors.length > 0) throw errors[0]
  }

  async #run(number: number, isSubstitute = false): Promise<void> {
    const block = Math.floor((number - 1) / this.#required)
    const seed = String(this.#firstSeed + block * this.#stride + ((number - 1) % this.#required) + (isSubstitute ? substituteOffset : 0))
    const spec = specOf(seed)
    const keep = (outcome: SimulatedRun['outcome'], message: string, plan?: Plan): void => {
      this.#others.set(number, { number, seed, outcome, message, replay: this.#simulator.replayOf(spec), ...(plan && { plan }) })
    }
    if (!this.#others.has(number)) keep('unfinished', 'the search ended first')
    try {
      const result = await this.#simulator.run(spec)
      if (result.outcome === 'failed') {
        this.#failures.set(seed, result)
        keep('failed', result.message, result.plan)
      } else if (!isSubstitute && missesOnlyGoals(result) && !hasCrashed(result)) await this.#run(number, true)
      else if (result.outcome === 'inconclusive') keep('inconclusive', result.unchecked?.join('\n') ?? result.message)
      else if (hasCrashed(result)) keep('inconclusive', 'an actor crashed')
      else {
        this.#others.delete(number)
        this.#passed++
      }
    } catch (error) {
      if (!this.#simulator.signal.aborted) keep('inconclusive', `it ended without a result: ${messageOf(error)}`)
    }
  }
}

/** Validates the stored form of SimulatedRuns. */
export function isSimulatedRuns(value: unknown): boolean {
  const { required, passed, others } = Object(value)
  const isRun = (run: unknown): boolean => isRecord(run) && Number.isInteger(run['number']) && isTextList([run['message'], run['replay']])
  return Number.isInteger(required) && Number.isInteger(passed) && isListOf(others, isRun)
}

export const failureOf = (runs: SimulatedRuns | undefined): SimulatedRun | undefined =>
  runs?.others.find(({ outcome }) => outcome === 'failed')

export const describeSimulated = ({ seed, message }: SimulatedRun): string => `the simulated run of seed ${seed}: ${message.split('\n')[0]}`

/**
 * The required runs must pass, unless `allowPartial` excuses those that the search had no time for. An inconclusive run always prevents a
 * pass: load cannot have caused it, so it may be a bug.
 */
export function obligationsOfSimulation({ firstSeed, required, passed, others }: SimulatedRuns, allowPartial: boolean): Obligation[] {
  const unfinished = others.filter(({ outcome }) => outcome === 'unfinished')
  const notBegun = Math.max(0, required - passed - others.length)
  const missing = notBegun + unfinished.filter(({ number }) => number <= required).length
  const met = `${count(passed, 'simulated run')} of the scenario "everything" from seed ${firstSeed}, against its invariants`
  const advice = others.some(({ outcome }) => outcome === 'failed') ? '' : '. Raise --budget, or use --allow-partial'
  const ofMissing = unmeasured(`no result for ${missing} of ${count(required, 'simulated run')}${advice}`)
  return [
    ...(passed > 0 ? [{ measured: passed, met, unmet: met }] : []),
    ...others
      .filter(({ outcome }) => outcome === 'inconclusive')
      .map((run) => unmeasured(`${describeSimulated(run)}. Replay it with: ${run.replay}`)),
    ...(missing > 0 ? [{ ...ofMissing, optional: allowPartial }] : []),
    ...unfinished.filter(({ number }) => number > required).map((run) => outOfScope(describeSimulated(run))),
  ]
}
