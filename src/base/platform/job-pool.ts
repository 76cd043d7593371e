/**
 * A Piscina pool for stateless, CPU-bound jobs, with a bounded queue and cancellation. Actors never run in it, because an idle pooled
 * thread blocks its event loop while it waits for a task.
 */

import { Piscina } from 'piscina'
import { CodedError, fromWire, type WireError } from '../errors.js'
import { pnpFlags } from '../node-flags.js'
import { requireNode } from '../require-node.js'
import { reserveStdioListeners } from './stdio-listeners.js'

/** A job's return value. Expected failures are returned as coded errors, and bugs are thrown. */
export type JobOutcome<Result> = { readonly result: Result } | { readonly error: WireError }

export interface JobPool {
  /**
   * Runs a named export of the jobs entry, which must return a JobOutcome. Jobs start in call order. Rejects with the job's error, or when
   * the signal is aborted.
   */
  run<T>(job: string, params: unknown, signal?: AbortSignal): Promise<T>
  /** Terminates the threads. Running jobs reject. */
  close(): Promise<void>
}

/** The size of a thread's young generation. It is four times V8's default, as a simulated cluster allocates many short-lived objects. */
export const youngGenerationMb = 192

export function createJobPool({
  entry,
  threadsMax,
  queueMax = 1024,
  idleMs = 1_000,
}: {
  readonly entry: URL
  readonly threadsMax: number
  readonly queueMax?: number
  /** How long a thread is kept without a job. */
  readonly idleMs?: number
}): JobPool {
  requireNode(process.versions)
  const pool = new Piscina({
    filename: entry.href,
    minThreads: 0,
    maxThreads: threadsMax,
    maxQueue: queueMax,
    idleTimeout: idleMs,
    execArgv: pnpFlags(process),
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb },
    env: { ...process.env, NODE_OPTIONS: '' } as Record<string, string>,
  })
  const releaseListeners = reserveStdioListeners(threadsMax)
  // Piscina reorders queued jobs that have an AbortSignal, so jobs wait here until a thread is free.
  const waiting: (() => void)[] = []
  let running = 0
  let closed = false
  let hasCancelled = false
  // The result of a cancelled job may already be on its way, and Piscina reports it as an error of the pool.
  pool.on('error', (error) => {
    if (!closed && !hasCancelled) throw error
  })
  return {
    async run(job, params, signal) {
      if (waiting.length >= queueMax) throw new CodedError('Overloaded', `Cannot run "${job}": ${queueMax} jobs are already queued`)
      if (running < threadsMax) running++
      else await new Promise<void>((resolve) => waiting.push(resolve))
      // If a thread exits during a job, Piscina may hold no handle until it notices, and the process would exit with status 0.
      const keepAlive = setInterval(() => {}, 60_000)
      try {
        signal?.throwIfAborted()
        if (closed) throw new CodedError('Cancelled', `Cannot run "${job}": the pool is closed`)
        const outcome = (await pool.run(params, { name: job, ...(signal ? { signal } : {}) })) as JobOutcome<never>
        if ('error' in outcome) throw fromWire(outcome.error)
        return outcome.result
      } finally {
        clearInterval(keepAlive)
        if (signal?.aborted) hasCancelled = true
        const next = waiting.shift()
        if (next) next()
        else running--
      }
    },
    close() {
      closed = true
      // Piscina's close() waits for running jobs, and hangs if a job's thread exits meanwhile.
      return pool.destroy().finally(releaseListeners)
    },
  }
}
