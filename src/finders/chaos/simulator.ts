/** Executes a search's simulated runs on the job threads that `troupe sim` uses, and shrinks one that failed. */
import { availableParallelism } from 'node:os'
import { CodedError } from '../../base/errors.js'
import { createJobPool } from '../../base/platform/job-pool.js'
import { shellOf } from '../../base/shell.js'
import type { RunResult, RunSpec } from '../../cluster/sim/run.js'
import { jobsEntry } from '../../cluster/threads/topology/entries.js'
import type { Shrunk } from '../../faults/live-shrink.js'
import type { Plan } from '../../faults/plan/plan.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { minimize } from '../minimize.js'
import { replayLine } from '../replay-line.js'
import { jobsMaxDefault } from './settings.js'
import { type Simulator, specOf } from './tries/simulation.js'

/** A run takes a few seconds. Load does not explain this long a time, but an endless loop does. */
const runMsMax = 600_000
/** Longer than a live try, so that the threads keep their compiled code between their turns. */
const idleMs = 120_000

/** Runs differ in cost by a factor of ten, so shrinking is limited by time. */
const shrinkMsDefault = 60_000

const replayOf = (spec: RunSpec): string => replayLine(spec, shellOf(process))

/** No thread starts before the first run. */
export function openSimulator(signal: AbortSignal, jobs: number | undefined): Simulator & { close(): Promise<void> } {
  const threads = jobs ?? Math.min(availableParallelism(), jobsMaxDefault)
  const pool = createJobPool({ entry: jobsEntry, threadsMax: threads, idleMs })
  async function run(spec: RunSpec): Promise<RunResult> {
    const timeout = AbortSignal.timeout(runMsMax)
    try {
      return await pool.run<RunResult>('simulate', spec, AbortSignal.any([signal, timeout]))
    } catch (error) {
      throw timeout.aborted ? new CodedError('Timeout', `it was still running after ${formatDuration(runMsMax)}`) : error
    }
  }
  return { threads, signal, run, replayOf, close: () => pool.close() }
}

export interface ShrunkRun {
  readonly shrunk: Shrunk
  readonly spec: RunSpec
}

/**
 * Resolves with the smallest run found that fails as `failed` does, or with undefined if the run failed before it had a plan. Without
 * `runsMax`, it takes at most `shrinkMsDefault`.
 */
export async function shrinkSimulated(
  simulator: Simulator,
  failed: RunResult,
  isOutOfTime: () => boolean,
  runsMax: number | undefined,
): Promise<ShrunkRun | undefined> {
  if (!failed.plan) return undefined
  const notRun: RunResult = { ...failed, outcome: 'inconclusive' }
  const endsAtMs = performance.now() + (runsMax === undefined ? shrinkMsDefault : Number.POSITIVE_INFINITY)
  let runs = 0
  let stopped: string | undefined
  function reasonToStop(): string | undefined {
    if (isOutOfTime()) return 'the time budget is used up, so fewer steps may do'
    if (simulator.signal.aborted) return 'it was interrupted'
    return runs === runsMax || performance.now() > endsAtMs ? 'fewer steps may do. Set --shrink-runs to go further' : undefined
  }
  async function runWithinLimits(spec: RunSpec): Promise<RunResult> {
    stopped ??= reasonToStop()
    if (stopped) return notRun
    runs++
    return simulator.run(spec).catch(() => notRun)
  }
  const { spec } = await minimize(specOf(failed.seed), failed, runWithinLimits)
  const plan: Plan = spec.plan ?? failed.plan
  return {
    spec,
    shrunk: {
      plan,
      symptom: failed.symptom ?? failed.message.replace(/\n.*/s, ''),
      runs,
      ...(stopped && { stopped }),
      replay: replayOf(spec),
    },
  }
}
