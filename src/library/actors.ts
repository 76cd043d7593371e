/**
 * `troupe/actors`: write actors and supervisors, and run the same code on threads or under a seed. See docs/guides/actors.md.
 * Every actor's thread imports this module, so the simulator and the thread host are loaded on first use.
 */

import '../base/platform/guard-load.js'
import { setMaxListeners } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../base/errors.js'
import type { LogRecord } from '../base/log.js'
import type { Assessment } from '../base/obligations.js'
import { nextTurn } from '../base/platform/event-loop.js'
import { anything, boolean, callback, custom, string } from '../base/schema.js'
import { troupeVersion } from '../base/version.js'
import type { Crash } from '../cluster/sim/crash-watch.js'
import { groupRuns, isNotable, Tally } from '../cluster/sim/tally.js'
import type { TraceHeader, TraceRecord } from '../kernel/trace/event.js'
import { createTraceRecorder } from '../kernel/trace/recorder.js'
import {
  checkOptions,
  checkSignal,
  check as checkValue,
  isSystem,
  positiveInteger,
  presentationOf,
} from '../study/user-actors/definition.js'
import { loadSystem } from '../study/user-actors/drivers/load.js'
import type { CheckResult } from '../study/user-actors/model/protocol.js'
import type { SystemDefinition } from '../study/user-actors/types.js'

export type { Timer } from '../base/clock.js'
export { CodedError } from '../base/errors.js'
export type { Logger } from '../base/log.js'
export type { Random } from '../base/random.js'
export type { Crash, ExpectedCrash } from '../cluster/sim/crash-watch.js'
export { defineSystem, supervisor, worker } from '../study/user-actors/definition.js'
export type { CheckResult, Covered, ModelRun, Verdict } from '../study/user-actors/model/protocol.js'
export type {
  Actor,
  ActorContext,
  ActorRef,
  AnyState,
  FaultBudget,
  Handlers,
  HandlersOf,
  Heal,
  MessageOf,
  Properties,
  RefTo,
  SequentialSpec,
  StableStorage,
  States,
  StorageOf,
  SupervisorDefinition,
  SupervisorOptions,
  System,
  SystemDefinition,
  SystemOptions,
  WorkerDefinition,
  WorkerOptions,
  WorkersOf,
} from '../study/user-actors/types.js'

import { requireNodeGlobals, requireThreads, requireUnbundled } from '../base/platform/environment.js'

export interface RunOptions {
  /** Seeds all random numbers and, in a simulation, all timing. Default 1. */
  readonly seed?: string | number
  /** Writes the trace to this file. The extension sets the format: .html, .ndjson, .json (Perfetto), .shiviz, .mmd or .txt. */
  readonly trace?: string
  /** Receives the log records of all actors. */
  readonly onLog?: (record: LogRecord) => void
  /** Ends the run, which then rejects with code 'Aborted'. */
  readonly signal?: AbortSignal
}

export interface SimulateOptions extends RunOptions {
  /** How to order events that are due at about the same time, as in `troupe sim --strategy`. Default 'random'. */
  readonly strategy?: string
  /** Replays the decisions made in `troupe step`, or a counterexample's schedule. */
  readonly schedule?: string
}

export interface SweepOptions extends Pick<SimulateOptions, 'strategy' | 'signal'> {
  /** Runs the seeds from 1 to this number. */
  readonly seeds: number
}

export interface CheckOptions extends Pick<RunOptions, 'signal'> {
  /** The number of random runs. Default 3000, or fewer if the runs are long. */
  readonly seeds?: number
  /** Visits every state instead. */
  readonly exhaustive?: boolean
  /** With `exhaustive`: the most steps of a run. Default: no limit. */
  readonly depth?: number
  /** With `exhaustive`: the most states to visit. Default 200,000. */
  readonly states?: number
  /** Writes the counterexample's trace to this file, if there is one. */
  readonly trace?: string
}

export interface Outcome<Value = unknown> extends Assessment {
  /** The run's seed. */
  readonly seed: string
  /** Why the run failed or is inconclusive. Empty if it passed. */
  readonly message: string
  /** What the scenario returned, unless it has failed. */
  readonly value: Value | undefined
  /** The actors that crashed. Kills are not listed. */
  readonly crashes: readonly Crash[]
  /** What looks wrong but does not decide the run, such as a supervisor that gave up. */
  readonly warnings: readonly string[]
  /** What could not be injected or observed. Such a run has not failed, but is no pass either. */
  readonly unchecked: readonly string[]
}

export interface SimulatedOutcome<Value = unknown> extends Outcome<Value> {
  /** A hash of every event. The same seed gives the same hash. */
  readonly hash: string
}

export interface SweepOutcome<Value = unknown> extends Assessment {
  /** The number of runs. */
  readonly runs: number
  /** The `value` of each run, in the order of the seeds. */
  readonly values: readonly (Value | undefined)[]
  /** The runs that failed. */
  readonly failed: readonly SimulatedOutcome[]
  /** The other runs that had an undeclared crash. Absent if there are none. */
  readonly crashed?: readonly SimulatedOutcome[]
  /** The other runs with something `unchecked`. Absent if there are none. */
  readonly inconclusive?: readonly SimulatedOutcome[]
}

const seedSchema = custom('a string or a number', (value) => typeof value === 'string' || Number.isFinite(value))
const signalSchema = custom('an AbortSignal', (value) => typeof (value as AbortSignal | null)?.aborted === 'boolean')
const runSchemas = { seed: seedSchema, trace: string, onLog: callback, signal: signalSchema }
const traceRecordsMax = 2_000_000

function pathOf(module: string | URL): string {
  requireUnbundled()
  const isUrl = String(module).startsWith('file:')
  checkValue(
    'The module',
    isSystem(module) ? 'a system' : module,
    custom('the path or URL of a file that exports the system', () => isUrl || typeof module === 'string'),
  )
  const path = isUrl ? fileURLToPath(String(module)) : resolve(String(module))
  const main = process.argv[1] ?? ''
  if (existsSync(path) && existsSync(main) && realpathSync(path) === realpathSync(main))
    throw new CodedError(
      'InvalidOption',
      `Cannot run ${path}: it is the main program, so loading it would start another run. Move the system to its own file.`,
    )
  return path
}

async function openTrace(file: string | undefined) {
  if (file === undefined) return undefined
  const { saveTrace, traceFormatOf } = await import('../kernel/trace/drivers/save.js')
  traceFormatOf(file)
  const records: TraceRecord[] = []
  return {
    recorder: createTraceRecorder((record) => void (records.length <= traceRecordsMax && records.push(record))),
    save(header: TraceHeader): Promise<void> {
      if (records.length > traceRecordsMax)
        throw new CodedError('TraceTooLong', `Cannot write "${file}": the run has more than ${traceRecordsMax} events`)
      return saveTrace(file, { header, records })
    },
  }
}

/** Runs a module's system in real time, with one worker thread per actor. A failed run resolves with `outcome: 'failed'`. */
export async function runOnThreads(module: string | URL, options: RunOptions = {}): Promise<Outcome> {
  requireThreads()
  checkOptions('runOnThreads()', options, runSchemas)
  const { signal, onLog = () => {} } = options
  const file = pathOf(module)
  const seed = String(options.seed ?? 1)
  const definition = await loadSystem(file)
  const trace = await openTrace(options.trace)
  const { runThreads } = await import('../study/user-actors/drivers/threads.js')
  const epochMs = Date.now()
  const originMs = performance.timeOrigin + performance.now()
  const run = { file, seed, originMs, recorder: trace?.recorder, signal, onLog }
  const { failure, ...found } = await runThreads(definition, run).finally(() => checkSignal(signal))
  await trace?.save({ troupeTrace: 1, troupeVersion, source: 'cluster', epochMs, ...presentationOf(definition) })
  return { seed, message: failure ?? found.unchecked.join('\n'), ...found }
}

/** Runs a system, or a module's, on this thread in virtual time. A failed run resolves with `outcome: 'failed'`. */
export async function simulate<Value = unknown>(
  system: SystemDefinition<Value> | string | URL,
  options: SimulateOptions = {},
): Promise<SimulatedOutcome<Value>> {
  checkOptions('simulate()', options, { ...runSchemas, strategy: string, schedule: string })
  return simulateOnce(system, options)
}

async function simulateOnce<Value>(
  system: SystemDefinition<Value> | string | URL,
  options: SimulateOptions,
  tally?: Tally,
): Promise<SimulatedOutcome<Value>> {
  requireNodeGlobals()
  const { strategy, schedule, signal, onLog = () => {} } = options
  const seed = String(options.seed ?? 1)
  const definition = isSystem(system) ? system : await loadSystem(pathOf(system))
  const trace = await openTrace(options.trace)
  const { executeRun } = await import('../cluster/sim/run.js')
  const { simulationHeader } = await import('../cluster/sim/simulation.js')
  const { systemScenario } = await import('../study/user-actors/simulation.js')
  const { scopeOf } = await import('../study/user-actors/drivers/model-scope.js')
  const manyListeners = (target: AbortSignal): void => setMaxListeners(0, target)
  let value: Value | undefined
  const scenario = systemScenario(definition, scopeOf(definition), (returned) => void (value = returned as Value))
  const result = await executeRun(
    { seed, strategy, schedule },
    { turn: nextTurn, scenario, onLog, signal, manyListeners, ...(trace ? { trace: trace.recorder } : {}) },
  )
  checkSignal(signal)
  await trace?.save(simulationHeader(seed, scenario.presentation))
  tally?.add('seeds', result)
  const { outcome, checked, notChecked, hash, crashes = [], warnings = [], unchecked = [] } = result
  const message = outcome === 'inconclusive' ? unchecked.join('\n') : result.message
  return { seed, outcome, checked, notChecked, message, value, hash, crashes, warnings, unchecked, troupeVersion }
}

/** Model-checks a system within its `faults`, and shrinks the first failing run. A failure resolves with `outcome: 'failed'`. */
export async function check(system: SystemDefinition | string | URL, options: CheckOptions = {}): Promise<CheckResult> {
  const counts = { seeds: positiveInteger, depth: positiveInteger, states: positiveInteger }
  checkOptions('check()', options, { ...counts, exhaustive: boolean, trace: string, signal: signalSchema })
  const { exhaustive = false, trace, ...rest } = options
  const unused = (exhaustive ? (['seeds'] as const) : (['depth', 'states'] as const)).find((name) => options[name] !== undefined)
  if (unused) throw new CodedError('InvalidOption', `check(): ${unused} ${exhaustive ? 'conflicts with' : 'requires'} exhaustive`)
  const definition = isSystem(system) ? system : await loadSystem(pathOf(system))
  const { saveTrace, traceFormatOf } = await import('../kernel/trace/drivers/save.js')
  if (trace !== undefined) traceFormatOf(trace)
  const { checkModel, exhaustModel } = await import('../study/user-actors/model/check.js')
  const { modelScope } = await import('../study/user-actors/drivers/model-scope.js')
  const common = { ...rest, seed: '1', turn: nextTurn, rejectionScope: modelScope }
  const result = await (exhaustive ? exhaustModel(definition, common) : checkModel(definition, common))
  checkSignal(options.signal)
  if (trace !== undefined && result.counterexample) await saveTrace(trace, result.counterexample.trace)
  return result
}

/** Simulates many seeds, one after another, and returns their values and the runs that failed. */
export async function sweep<Value = unknown>(
  system: SystemDefinition<Value> | string | URL,
  options: SweepOptions,
): Promise<SweepOutcome<Value>> {
  checkOptions('sweep()', options, { seeds: anything, strategy: string, signal: signalSchema })
  const { seeds, ...common } = options
  checkValue('sweep(): seeds', seeds, positiveInteger)
  const tally = new Tally()
  const notable: SimulatedOutcome[] = []
  const values: (Value | undefined)[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const outcome = await simulateOnce(system, { ...common, seed }, tally)
    values.push(outcome.value)
    if (isNotable(outcome)) notable.push(outcome)
  }
  return { ...tally.assess(), runs: seeds, values, ...groupRuns(notable) }
}
