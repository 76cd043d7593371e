/** Wraps a job for the thread pool. An error loses its code when it crosses threads, so coded errors are returned as data. */
import { codeOf, toWire } from '../../base/errors.js'
import type { JobOutcome } from '../../base/platform/job-pool.js'

export function asJob<Params, Result>(run: (params: Params) => Result | Promise<Result>): (params: Params) => Promise<JobOutcome<Result>> {
  return async (params) => {
    try {
      return { result: await run(params) }
    } catch (error) {
      // An error without a code is a bug. Rethrow it to keep its stack.
      if (codeOf(error) === undefined) throw error
      return { error: toWire(error) }
    }
  }
}
