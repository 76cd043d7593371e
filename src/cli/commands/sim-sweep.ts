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
}

/** How many runs per thread may start ahead of the next one to report, so that one slow run does not leave the other threads idle. */
const aheadMax = 32

/** The interval between progress lines when stderr is not a terminal. */
const progressEveryMs = 10_000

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
  const progress = createProgress(what, of)
  let coverage: Coverage | undefined
  let runs = 0
  let inconclusive = 0
  let crashed = 0
  let events = 0
  let virtualMs = 0
  let judged: number | undefined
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
      progress.clear()
      onRun(completed)
      if (hasFailed(result)) failed.push(completed)
      progress.show(runs, failed.length)
      if (failed.length > 0 && untilFail) break
    }
  } catch (error) {
    if (!interrupted) throw error
  } finally {
    // Cancel the runs that are still in flight.
    cancel.abort()
    process.off('SIGINT', interrupt)
    progress.clear()
    await pool.close()
  }
  const seconds = (performance.now() - startedAt) / 1000
  const counts = [
    `${failed.length} failed`,
    ...(inconclusive > 0 ? [`${inconclusive} inconclusive`] : []),
    ...(crashed > 0 ? [`${crashed} with a crashed actor`] : []),
  ]
  process.stderr.write(
    `${interrupted ? 'Interrupted after ' : ''}${runs} ${what} in ${seconds.toFixed(1)} s: ${counts.join(', ')}; ${Math.round((runs * 60) / seconds)} ${what}/min, ` +
      `${Math.round(events / seconds)} events/s, ${(virtualMs / 1000 / seconds).toFixed(1)} simulated seconds per second${judged === undefined ? '' : `, ${judged} operations checked`}\n`,
  )
  return { failed, runs, coverage, interrupted }
}

/** Names the run whose thread ended, as by process.exit(), an uncaught exception or a full heap. */
const lost =
  (spec: RunSpec) =>
  (error: unknown): never => {
    if (codeOf(error) !== undefined) throw error
    throw new CodedError(
      'Internal',
      `Seed ${spec.seed} ended without a result: ${messageOf(error)}\nreplay: ${replayLine(spec, shellOf(process))}`,
      {
        cause: error,
      },
    )
  }

function createProgress(what: string, of: number | undefined): { show(runs: number, failed: number): void; clear(): void } {
  const live = process.stderr.isTTY === true
  let printedAt = performance.now()
  return {
    show(runs, failed) {
      const line = `${runs}${of === undefined ? '' : ` of ${of}`} ${what}, ${failed} failed`
      if (live) process.stderr.write(`\r\x1b[2K${line}`)
      else if (performance.now() > printedAt + progressEveryMs) {
        printedAt = performance.now()
        process.stderr.write(`${line}\n`)
      }
    },
    clear() {
      if (live) process.stderr.write('\r\x1b[2K')
    },
  }
}
