/** The entry of the thread that runs a student's code. */
import { parentPort, workerData } from 'node:worker_threads'
import { codeOf, toWire } from '../../base/errors.js'
import type { ThreadData } from './grader.js'
import { type Counters, performJob } from './perform-job.js'

const { job, turns, runs, failures } = workerData as ThreadData
const counters: Counters = {
  turn: () => Atomics.add(turns, 0, 1),
  runs: (count) => Atomics.store(runs, 0, count),
  failure: () => Atomics.add(failures, 0, 1),
}

parentPort?.postMessage(
  await performJob(job, counters).catch((error: unknown) => {
    if (codeOf(error) === undefined) throw error
    return { error: toWire(error) }
  }),
)
