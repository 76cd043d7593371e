/**
 * Piscina for stateless CPU jobs: never for actors, because a pooled thread that waits for its next task turns no event
 * loop. One pool per process user, a bounded queue, an AbortSignal for every task.
 */
import { Piscina } from 'piscina'
import { CodedError, fromWire, type WireError } from '../../base/errors.js'

/** What a job answers. Its error is one with a code; a bug is thrown. */
export type JobOutcome<Result> = { readonly result: Result } | { readonly error: WireError }

export interface JobPool {
  /** Runs a named export of the jobs entry, which answers with a JobOutcome; jobs begin in the order of the calls. Rejects with the job's error, or when the signal is aborted. */
  run<T>(job: string, params: unknown, signal?: AbortSignal): Promise<T>
  /** Ends the threads. Jobs that are still running reject. */
  close(): Promise<void>
}

/** Megabytes for what a job has just made, four times V8's own choice: a simulated cluster makes much, of which next to nothing lasts. */
const youngGenerationMb = 192

export function createJobPool({
  entry,
  threadsMax,
  queueMax = 1024,
}: {
  readonly entry: URL
  readonly threadsMax: number
  readonly queueMax?: number
}): JobPool {
  const pool = new Piscina({
    filename: entry.href,
    minThreads: 0,
    maxThreads: threadsMax,
    maxQueue: queueMax,
    idleTimeout: 1_000,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb },
    env: { ...process.env, NODE_OPTIONS: '' } as Record<string, string>,
  })
  // Piscina mixes up jobs that wait and can be aborted: it is given no more of them than it begins at once.
  const waiting: (() => void)[] = []
  let running = 0
  let closed = false
  return {
    async run(job, params, signal) {
      if (waiting.length >= queueMax) throw new CodedError('Overloaded', `Cannot run "${job}": ${queueMax} jobs are already queued`)
      if (running < threadsMax) running++
      else await new Promise<void>((resolve) => waiting.push(resolve))
      // When a thread exits during a job, Piscina may hold nothing open until it learns of that. The process would exit with 0.
      const keepAlive = setInterval(() => {}, 60_000)
      try {
        signal?.throwIfAborted()
        if (closed) throw new CodedError('Cancelled', `Cannot run "${job}": the pool is closed`)
        const outcome = (await pool.run(params, { name: job, ...(signal ? { signal } : {}) })) as JobOutcome<never>
        if ('error' in outcome) throw fromWire(outcome.error)
        return outcome.result
      } finally {
        clearInterval(keepAlive)
        const next = waiting.shift()
        if (next) next()
        else running--
      }
    },
    close() {
      closed = true
      // Piscina's close() waits for running jobs, and never learns of one whose thread exits meanwhile.
      return pool.destroy()
    },
  }
}
