/** Runs many simulations on all cores, and reports them in the order of their specs. */
import { availableParallelism } from 'node:os'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { inOrder } from '../../base/in-order.js'
import { createJobPool } from '../../base/platform/job-pool.js'
import { shellOf } from '../../base/shell.js'
import { type Coverage, mergeCoverage } from '../../cluster/sim/coverage.js'
import type { RunResult, RunSpec } from '../../cluster/sim/run.js'
import { hasCrashed, hasFailed } from '../../cluster/sim/tally.js'
import { jobsEntry } from '../../cluster/threads/topology/entries.js'
import { replayLine } from '../../finders/replay-line.js'
import { clearProgress, showFrequentProgress } from '../report-output.js'
import type { CompletedRun } from './sim-show.js'

export interface SweepOptions {
  /** May be infinite if `untilFail` is set. */
  readonly specs: Iterable<RunSpec>
  /** The number of specs, if known, for the progress line. */
  readonly of?: number
  /** The noun for a run in messages: 'seeds' or 'points'. */
  readonly what: string
  readonly untilFail: boolean
  readonly onRun: (completed: CompletedRun) => void
}

export interface SweepResult {
  readonly failed: readonly CompletedRun[]
  readonly runs: number
  readonly coverage: Coverage | undefined
  /** Whether Ctrl-C ended the sweep early. */
  readonly interrupted: boolean
  /** Such as '100 seeds in 9.5 s: 0 failed'. */
  readonly summary: string
  readonly speed: string
}

/** How many runs per thread may start ahead of the next one to report, so that one slow run does not leave the other threads idle. */
const aheadMax = 32

export async function sweep({ specs, of, what, untilFail, onRun }: SweepOptions): Promise<SweepResult> {
  const threads = Math.min(availableParallelism(), of ?? Number.POSITIVE_INFINITY)
  const pool = createJobPool({ entry: jobsEntry, threadsMax: threads, queueMax: aheadMax * threads })
  const cancel = new AbortController()
  let interrupted = false
  // The listener runs once, so a second Ctrl-C ends the process.
  const interrupt = (): void => {
    interrupted = true
    cancel.abort()
  }
  process.once('SIGINT', interrupt)
  const startedAt = performance.now()
  const failed: CompletedRun[] = []
  let coverage: Coverage | undefined
  let runs = 0
  let inconclusive = 0
  let crashed = 0
  let events = 0
  let virtualMs = 0
  let judged: number | undefined
  const done = (): string => `${runs}${of === undefined || runs === of ? '' : ` of ${of}`} ${what}`
  try {
    const start = (spec: RunSpec): Promise<CompletedRun> =>
      pool.run<RunResult>('simulate', spec, cancel.signal).then((result) => ({ spec, result }), lost(spec))
    for await (const completed of inOrder(specs, aheadMax * threads, start)) {
      if (interrupted) break
      const { result } = completed
      runs++
      if (result.outcome === 'inconclusive') inconclusive++
      if (hasCrashed(result)) crashed++
      events += result.events
      virtualMs += result.virtualMs
      if (result.judged !== undefined) judged = (judged ?? 0) + result.judged
      if (result.coverage) coverage = coverage ? mergeCoverage(coverage, result.coverage) : result.coverage
      clearProgress()
      onRun(completed)
      if (hasFailed(result)) failed.push(completed)
      showFrequentProgress(`So far: ${done()}, ${failed.length} failed`)
      if (failed.length > 0 && untilFail) break
    }
  } catch (error) {
    if (!interrupted) throw error
  } finally {
    // Cancel the runs that are still in flight.
    cancel.abort()
    process.off('SIGINT', interrupt)
    clearProgress()
    await pool.close()
  }
  const seconds = (performance.now() - startedAt) / 1000
  const counts = [
    `${failed.length} failed`,
    ...(inconclusive > 0 ? [`${inconclusive} inconclusive`] : []),
    ...(crashed > 0 ? [`${crashed} with a crashed actor`] : []),
  ]
  const summary = `${interrupted ? 'Interrupted after ' : ''}${done()} in ${seconds.toFixed(1)} s: ${counts.join(', ')}`
  const speed =
    `${Math.round((runs * 60) / seconds)} ${what}/min, ${Math.round(events / seconds)} events/s, ` +
    `${(virtualMs / 1000 / seconds).toFixed(1)} simulated seconds per second${judged === undefined ? '' : `, ${judged} operations checked`}`
  return { failed, runs, coverage, interrupted, summary, speed }
}

/** Names the run whose thread ended, as by process.exit(), an uncaught exception or a full heap. */
const lost =
  (spec: RunSpec) =>
  (error: unknown): never => {
    if (codeOf(error) !== undefined) throw error
    throw new CodedError(
      'Internal',
      `Seed ${spec.seed} ended without a result: ${messageOf(error)}\nReplay: ${replayLine(spec, shellOf(process))}`,
      {
        cause: error,
      },
    )
  }
