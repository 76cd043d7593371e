/** Many simulated runs over all cores, shown in their own order whatever order they finish in. */
import { availableParallelism } from 'node:os'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { jobsEntry } from '../../cluster/entries.js'
import { createJobPool } from '../../kernel/thread/pool.js'
import { type Coverage, mergeCoverage } from '../../sim/coverage.js'
import { replayLine } from '../../sim/replay-line.js'
import type { RunResult, RunSpec } from '../../sim/run.js'
import { hasCrashed, isInconclusive } from '../../sim/tally.js'
import type { Played } from './sim-show.js'

export interface SweepOptions {
  /** The runs; an endless one ends at the first failure, with `untilFail`. */
  readonly specs: Iterable<RunSpec>
  /** How many there are, where that is known: for progress. */
  readonly of?: number
  /** 'seeds', 'points'. */
  readonly what: string
  readonly untilFail: boolean
  readonly onRun: (played: Played) => void
}

export interface Swept {
  readonly failed: readonly Played[]
  readonly runs: number
  /** The number of runs that neither failed nor passed. */
  readonly inconclusive: number
  readonly coverage: Coverage | undefined
  /** Whether Ctrl-C ended it: the rest was not played. */
  readonly interrupted: boolean
}

/** Runs begun beyond the one that is shown next, for each thread: one that takes long must leave the others enough to do. */
const aheadMax = 32

/** How often progress is told where lines do not redraw themselves. */
const progressEveryMs = 10_000

export async function sweep({ specs, of, what, untilFail, onRun }: SweepOptions): Promise<Swept> {
  const threads = Math.min(availableParallelism(), of ?? Number.POSITIVE_INFINITY)
  const pool = createJobPool({ entry: jobsEntry, threadsMax: threads, queueMax: aheadMax * threads })
  const enough = new AbortController()
  const ended = new Promise<undefined>((resolve) => enough.signal.addEventListener('abort', () => resolve(undefined), { once: true }))
  let interrupted = false
  // The second one finds nobody who listens, and ends the process.
  const interrupt = (): void => {
    interrupted = true
    enough.abort()
  }
  process.once('SIGINT', interrupt)
  const startedAt = performance.now()
  const failed: Played[] = []
  const progress = createProgress(what, of)
  let coverage: Coverage | undefined
  let [runs, inconclusive, crashed, events, virtualMs] = [0, 0, 0, 0, 0]
  let judged: number | undefined
  try {
    const underWay: Promise<Played>[] = []
    const next = specs[Symbol.iterator]()
    for (let more = true; ; ) {
      while (more && underWay.length < aheadMax * threads) {
        const { done, value: spec } = next.next()
        if (done) more = false
        else underWay.push(pool.run<RunResult>('simulate', spec, enough.signal).then((result) => ({ spec, result }), lost(spec)))
        // What is begun beyond the first that cannot be played is nobody's surprise.
        underWay.at(-1)?.catch(() => {})
      }
      const played = await Promise.race([ended, underWay.shift()])
      if (!played) break
      const { result } = played
      runs++
      if (isInconclusive(result)) inconclusive++
      if (hasCrashed(result)) crashed++
      events += result.events
      virtualMs += result.virtualMs
      if (result.judged !== undefined) judged = (judged ?? 0) + result.judged
      if (result.coverage) coverage = coverage ? mergeCoverage(coverage, result.coverage) : result.coverage
      progress.clear()
      onRun(played)
      if (!result.ok) failed.push(played)
      progress.show(runs, failed.length)
      if (failed.length > 0 && untilFail) break
    }
    // What was begun beyond the first failure that was looked for.
    enough.abort()
    await Promise.allSettled(underWay)
  } finally {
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
  return { failed, runs, inconclusive, coverage, interrupted }
}

/** Names the run whose thread ended, as by process.exit(), an uncaught exception or a full heap. */
const lost =
  (spec: RunSpec) =>
  (error: unknown): never => {
    if (codeOf(error) !== undefined) throw error
    throw new CodedError('Internal', `Seed ${spec.seed} ended without a result: ${messageOf(error)}\nreplay: ${replayLine(spec)}`, {
      cause: error,
    })
  }

function createProgress(what: string, of: number | undefined): { show(runs: number, failed: number): void; clear(): void } {
  const live = process.stderr.isTTY === true
  let toldAt = performance.now()
  return {
    show(runs, failed) {
      const line = `${runs}${of === undefined ? '' : ` of ${of}`} ${what}, ${failed} failed`
      if (live) process.stderr.write(`\r\x1b[2K${line}`)
      else if (performance.now() > toldAt + progressEveryMs) {
        toldAt = performance.now()
        process.stderr.write(`${line}\n`)
      }
    },
    clear() {
      if (live) process.stderr.write('\r\x1b[2K')
    },
  }
}
