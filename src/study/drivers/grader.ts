/**
 * Runs a lesson or loads a lab in a worker thread, so that an endless loop, process.exit() or printed text cannot spoil the result.
 * confinement.ts runs the jobs that earn points.
 */
import { Worker } from 'node:worker_threads'
import { fromWire, messageOf, type WireError } from '../../base/errors.js'
import { pnpFlags } from '../../base/node-flags.js'
import { blockedSeconds, blockedSummary } from '../blocked-code.js'
import type { Checked, Traced } from '../labs/grade.js'
import type { LabSummary } from '../labs/lab-file.js'

export interface CheckRequest {
  readonly strategy?: 'random' | 'exhaustive'
  /** The bounds of an exhaustive search. */
  readonly depth?: number
  readonly states?: number
  readonly shrink?: boolean
  readonly budgetMs?: number | undefined
  readonly allSteps?: boolean
  /** Replays this run instead of searching. */
  readonly schedule?: string
  readonly seed?: string
}

export interface SearchProgress {
  readonly seconds: number
  /** The runs that have ended without a failure. */
  readonly runs: number
  readonly hasFailed: boolean
  /** How long the job has taken no turn of the event loop. */
  readonly blockedSeconds: number
}

export interface Job extends CheckRequest {
  /** 'lab' describes the lab that `file` names or defines, and 'solution' the one that it is for. */
  readonly type: 'check' | 'lab' | 'solution' | 'test'
  readonly file: string
  /** The name or the file of the lab that a solution must be for. */
  readonly lab?: string | undefined
  /** Unlike the end of a budget, this never gives a pass. */
  readonly timeoutMs?: number
  /** The index of a lab's test. */
  readonly test?: number
}

export interface JobResult {
  readonly checked?: Traced<Checked>
  readonly lab?: LabSummary
  readonly error?: WireError
}

export interface Counts {
  /** The job's turns of the event loop. The model checker takes one every few steps. */
  readonly turns: number
  /** As in SearchProgress. */
  readonly runs: number
  readonly failures: number
}

/** The counts are in shared memory. */
export type ThreadData = { readonly job: Job } & Readonly<Record<keyof Counts, Int32Array>>

export const heapMiBMax = 1_024
/** An exhaustive search keeps every state that it has visited. */
const exhaustiveHeapMiBMax = 4_096
/** How long a run may go on after the time budget. */
const graceMs = 10_000

const counter = (): Int32Array => new Int32Array(new SharedArrayBuffer(4))

/** Runs a job where it cannot harm the caller. */
export type JobRunner = (job: Job, onProgress?: (progress: SearchProgress) => void) => Promise<JobResult>

export const failedJob = (summary: string): JobResult => ({ checked: { outcome: 'failed', summary } })

/** Reads a job's counts once a second, and calls `end` if it blocks or takes too long. */
export function watchJob(
  job: Job,
  read: () => Counts,
  end: (result: JobResult) => void,
  onProgress?: (progress: SearchProgress) => void,
): NodeJS.Timeout {
  let seen = 0
  let blocked = 0
  let seconds = 0
  return setInterval(() => {
    const { turns, runs, failures } = read()
    blocked = turns === seen ? blocked + 1 : 0
    seen = turns
    if (blocked >= blockedSeconds.max) end(failedJob(blockedSummary))
    const progress = { seconds: ++seconds, runs, hasFailed: failures > 0, blockedSeconds: blocked }
    onProgress?.(progress)
    if (job.timeoutMs && seconds * 1_000 >= job.timeoutMs)
      end({
        checked: { outcome: progress.hasFailed ? 'failed' : 'inconclusive', summary: `Stopped at the time limit, after ${seconds} s.` },
      })
    if (job.budgetMs && seconds * 1_000 >= job.budgetMs + graceMs && !progress.hasFailed)
      end({ checked: { outcome: 'inconclusive', summary: `The time budget ended in the middle of run ${runs + 1}.` } })
  }, 1_000)
}

export const inThread: JobRunner = (job, onProgress) => {
  const turns = counter()
  const runs = counter()
  const failures = counter()
  const isExhaustive = job.strategy === 'exhaustive'
  const worker = new Worker(new URL('./grader-entry.js', import.meta.url), {
    workerData: { job, turns, runs, failures } satisfies ThreadData,
    resourceLimits: { maxOldGenerationSizeMb: isExhaustive ? exhaustiveHeapMiBMax : heapMiBMax },
    stdout: true,
    execArgv: pnpFlags(process),
  })
  worker.stdout.pipe(process.stderr, { end: false })
  const read = (): Counts => ({ turns: Atomics.load(turns, 0), runs: Atomics.load(runs, 0), failures: Atomics.load(failures, 0) })
  let watchdog: NodeJS.Timeout
  return new Promise<JobResult>((resolve, reject) => {
    watchdog = watchJob(job, read, resolve, onProgress)
    worker.on('message', (result: JobResult) => (result.error ? reject(fromWire(result.error)) : resolve(result)))
    worker.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY') resolve(failedJob(`The code ended its thread: ${messageOf(error)}`))
      else if (isExhaustive)
        resolve({ checked: { outcome: 'inconclusive', summary: 'The search ran out of memory. Lower --states or --depth.' } })
      else resolve(failedJob(`The code used more than ${heapMiBMax} MiB of memory. Does it have an endless loop?`))
    })
    worker.on('exit', () => resolve(failedJob('The code ended its thread. Does it call process.exit()?')))
  }).finally(() => {
    clearInterval(watchdog)
    return worker.terminate()
  })
}

/** Throws 'FileUnusable', 'InvalidScenario' or 'NotDeterministic'. */
export const checkFile = async (
  file: string,
  request: CheckRequest = {},
  onProgress?: (progress: SearchProgress) => void,
): Promise<Traced<Checked>> => (await inThread({ ...request, type: 'check', file }, onProgress)).checked as Traced<Checked>
