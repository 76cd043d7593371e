/** The fault-free runs of one workload, on any of the clusters, and what they show to be a symptom in another run. */

import { newConnectionError } from '../connection-errors.js'
import { SharedBaseline } from '../explore/baseline.js'
import { Oracle, type State } from '../oracle.js'
import { longestPauseMs } from '../pauses.js'
import type { Recording } from '../recording.js'
import type { Run } from '../run.js'
import type { Moment } from '../run-options.js'
import { isPastStalledRollout } from '../stalled-rollout.js'
import { isRepairable, matter, type Symptom, withChecks } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import type { Evidence, Failure } from '../types.js'
import { RepairTimer } from './repair-timer.js'

/** The first runs wait longer, to discover an operator that pauses between its writes. */
const firstRunFactor = 4
export const referenceRuns = 3
export const longRunMs = 30_000
const pauseMargin = 1.5
/** Each failure adds a reference until there are this many, since a few runs can agree on a random choice. */
const referencesEnough = 6

type Config = Pick<Testbed, 'settings' | 'read'>

/** A run without faults, or its first changes. One that an earlier hunt has saved lacks `testbed` and `snapshot`. */
export interface Reference extends Recording, Pick<Run, 'states' | 'failures'>, Partial<Pick<Run, 'testbed' | 'snapshot'>> {
  readonly checker: Pick<Run['checker'], 'pausesMs' | 'unfinished'>
  readonly workload: Pick<Run['workload'], 'longestStepMs'>
}

export class Baseline {
  readonly references: Reference[] = []
  /** See RunOptions. */
  readonly harmless = new Set<string>()
  /** The short runs without faults that reached the right state, with the change at which each started. */
  readonly controls: (Moment & { readonly start: number | undefined })[] = []
  /** Whether the operator misses the machine's network in a job that lacks it, even without faults. */
  missesNetwork = false
  /** What fails without any fault, such as an invariant, to a description. */
  readonly broken = new Map<string, string>()
  /** The changes before which a run must not start, because the operator then acts differently. */
  readonly unusableCheckpoints = new Set<number>()
  readonly timer: RepairTimer
  /** For --explore. */
  readonly ofSample = new SharedBaseline()
  oracle: Oracle
  readonly #config: Config
  /** What varies although the references may agree on it, such as a list whose order one fault changed in some runs only. */
  readonly #varying: Set<string>
  /** By stage, the longest time for which a reference has stayed there. */
  readonly #lingeredMs = new Map<number, number>()
  /** By stage, the longest pause between changes to objects. */
  readonly #pausesMs: Map<number, number>
  /** By run and change; see longestPauseMs(). */
  readonly #writePausesMs: number[][] = []
  #fixed: Baseline['forPoints'] | undefined

  /** `related` has learned a longer form of the workload. */
  constructor(config: Config, related?: Baseline) {
    this.#config = config
    this.oracle = new Oracle([], config.read)
    this.timer = related?.timer ?? new RepairTimer(config.settings)
    this.#varying = new Set(related?.oracle.varying)
    this.#pausesMs = new Map(related ? related.#pausesMs : [])
  }

  /** The idle time that ends a stage in a run which does not know the state to expect. */
  get settleMs(): number {
    if (this.#pausesMs.size === 0) return firstRunFactor * this.#config.settings.settleMs
    return Math.max(...[...this.#pausesMs.keys()].map((stage) => this.settleMsAt(stage)))
  }

  settleMsAt(stage: number): number {
    return Math.max(this.#config.settings.settleMs, pauseMargin * (this.#pausesMs.get(stage) ?? 0))
  }

  /** Whether a whole run is too costly to be made only for its better coverage. */
  get isLong(): boolean {
    return this.references.every(({ events }) => (events.at(-1)?.timeMs ?? 0) - (events[0]?.timeMs ?? 0) > longRunMs)
  }

  get hasEnoughReferences(): boolean {
    return this.references.length >= referencesEnough
  }

  /** What points are derived from. */
  get forPoints(): { readonly runs: readonly Reference[]; readonly varying: ReadonlySet<string> } {
    return this.#fixed ?? { runs: [...this.references], varying: this.oracle.varying }
  }

  /** Later references do not change the points, so that all shards with the same saved runs derive the same ones. */
  fixPoints(): void {
    this.#fixed = this.forPoints
  }

  hasLingered({ stage, afterMs }: Moment): boolean {
    return afterMs <= (this.#lingeredMs.get(stage) ?? 0)
  }

  /** Load lengthens a pause in single runs, so this takes the median. */
  pauseMsIn(change?: number): number {
    const ofRuns = this.#writePausesMs.map((pauses) => (change === undefined ? Math.max(0, ...pauses) : (pauses[change - 1] ?? 0)))
    return ofRuns.sort((a, b) => a - b)[Math.floor(ofRuns.length / 2)] ?? 0
  }

  add(run: Reference, lingered?: Moment): void {
    if (this.references.length < referenceRuns)
      this.#writePausesMs.push(run.changes.map((_, i) => longestPauseMs(run, i + 1, this.#config.read)))
    if (this.references.length < referenceRuns) this.missesNetwork ||= run.testbed?.network?.hasFailed('unreachable') === true
    // A longer settle time would catch longer pauses of a timer or back-off, and grow with each reference.
    for (const [stage, ms] of this.references.length < referenceRuns ? run.checker.pausesMs : [])
      this.#pausesMs.set(stage, Math.max(ms, this.#pausesMs.get(stage) ?? 0))
    if (lingered && !this.hasLingered(lingered)) this.#lingeredMs.set(lingered.stage, lingered.afterMs)
    this.references.push(run)
    this.addVarying([])
    if (run.checker.unfinished) this.broken.set('unfinished', `In a run without faults, ${run.checker.unfinished}.`)
    for (const { check, message } of run.failures)
      this.broken.set(check, `${check} is violated even without faults, so it was not checked (--ignore ${check} accepts that): ${message}`)
  }

  addVarying(values: readonly string[]): void {
    for (const value of values) this.#varying.add(value)
    const states = this.references.map((run) => run.states)
    this.oracle = new Oracle(states, this.#config.read, this.#varying)
  }

  failures(run: Run): Failure[] {
    return run.failures.filter(({ check }) => !this.broken.has(check))
  }

  /** By what the oracle knows now, which may be more than it knew during the run. */
  symptoms(run: Run): Symptom[] {
    const checks = [...new Set(this.failures(run).map(({ check }) => check))]
    const symptoms = withChecks(run.judge(this.oracle).symptoms, checks)
    return matter(symptoms, this.#config.settings.failOn) ? symptoms : []
  }

  /** Whether the symptoms show only that a run got further than the references, which lack the application. */
  isOvertaken(symptoms: readonly Symptom[], { stage, state }: { readonly stage: number; readonly state: State }): boolean {
    const isBehind = ({ states }: Reference): boolean => isPastStalledRollout(symptoms, states[stage]?.objects ?? [], state.objects)
    return this.oracle.missesApplication && this.references.every(isBehind)
  }

  /** A line of output which shows that the operator needs its application, which is simulated, to repair what is wrong. */
  blockedRepair(run: Run): string | undefined {
    const isFinal =
      !run.judge(this.oracle).symptoms.every(isRepairable) || this.failures(run).some(({ check }) => check !== 'WorkloadFailed')
    if (isFinal || !run.compared) return undefined
    const { stage, state } = run.compared
    // An error that only a later change causes without faults can block the work that a fault has deferred until then.
    const last = state.detour?.skip?.change ?? stage
    const usual = this.references.flatMap(({ states }) => states.slice(0, last + 1))
    return newConnectionError(usual, state)
  }

  evidence(run: Run): Evidence {
    const differences = run.judge(this.oracle).differences
    const failures = this.failures(run)
    const keys = [...failures.map(({ check }) => check), ...differences.map(({ object }) => object)]
    const causes = [...new Set(keys.flatMap((key) => run.causes.get(key) ?? []))]
    return {
      differences,
      failures,
      ...(causes.length > 0 && { causes }),
      steps: run.changes.map(({ description }) => description),
      timeline: run.timeline,
      output: run.output,
      diagnostics: run.diagnostics,
    }
  }
}
