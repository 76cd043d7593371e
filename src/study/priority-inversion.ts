/**
 * A worker always runs the most urgent runnable job. A low-priority job holds the disk that a high-priority job needs, and medium-priority
 * jobs keep it from finishing (Lampson and Redell, 1980; Mars Pathfinder, 1997).
 */
import { sleep } from '../base/clock.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, startActors } from './actors.js'
import { createChecker, type Lesson } from './lesson.js'

interface Job {
  readonly name: string
  /** A higher number is more urgent. */
  readonly priority: number
  /** The job's length, in time slices of `pieceMs`. */
  readonly pieces: number
  /** Whether the job holds the disk for its whole run. */
  readonly disk: boolean
}

interface WorkerProtocol extends Protocol {
  calls: { run: { params: Job; result: Record<string, never> } }
  casts: Record<never, never>
  streams: Record<never, never>
}

const pieceMs = 5
/** The urgent job's deadline: more than twice its own length plus that of the low-priority job. */
const boundMs = 100

export const priorityInversion: Lesson = {
  name: 'priority-inversion',
  title: 'Priority inversion in a queue',
  bug: { name: 'no-inheritance', about: 'a job that blocks a high-priority job keeps its own low priority' },
  question: 'Which jobs delay the urgent job: the one that holds the disk, or the others?',
  hints: ['run-to call run name urgent', 'state worker', 'run-to 60ms', 'state worker', 'run-to violation'],
  repair:
    'Use priority inheritance: a job that holds a resource runs at the priority of the most urgent job waiting for it. Alternatively, never hold a resource while you can be preempted.',
  topology: 'none',
  seed: '1',
  diagram: { actors: ['cluster', 'worker'], types: ['call', 'result'], methods: ['run'] },
  async run(sim, { buggy }) {
    const { context } = sim
    const checker = createChecker(sim)
    await startActors(sim, { worker: workerOf(buggy) })
    const worker = context.actor<WorkerProtocol>('worker')
    const run = (job: Job) => worker.call('run', job)
    const lowly = run({ name: 'lowly', priority: 1, pieces: 6, disk: true })
    await sleep(context.clock, 2 * pieceMs)
    let done = false
    const urgent = run({ name: 'urgent', priority: 3, pieces: 2, disk: true }).then(() => {
      done = true
    })
    const between = Array.from({ length: 8 }, (_, i) => run({ name: `middling-${i + 1}`, priority: 2, pieces: 6, disk: false }))
    await Promise.race([urgent, sleep(context.clock, boundMs)])
    if (!done)
      checker.report(
        {
          invariant: 'UrgentIsSoon',
          objects: ['job urgent'],
          message: `still unfinished after ${boundMs} ms, although it needs only 10 ms`,
        },
        'worker',
      )
    await Promise.all([lowly, urgent, ...between])
    mustHold(checker.violations)
  },
}

interface Running extends Job {
  left: number
  readonly resolve: () => void
}

function workerOf(buggy: boolean) {
  return actorOf<WorkerProtocol>((context: Context) => {
    const jobs: Running[] = []
    let holder: Running | undefined
    let wake = () => {}
    const isBlocked = (job: Running) => job.disk && holder !== undefined && holder !== job
    const urgency = (job: Running): number =>
      !buggy && job === holder ? Math.max(job.priority, ...jobs.filter(isBlocked).map(({ priority }) => priority)) : job.priority
    /** Returns the most urgent runnable job. On a tie, the oldest wins. */
    const next = (): Running | undefined =>
      jobs
        .filter((job) => !isBlocked(job))
        .reduce<Running | undefined>((best, job) => (best && urgency(best) >= urgency(job) ? best : job), undefined)
    context.spawn('work', async () => {
      for (;;) {
        const job = next()
        if (!job) {
          await new Promise<void>((resolve) => (wake = resolve))
          continue
        }
        if (job.disk) holder = job
        await sleep(context.clock, pieceMs)
        if (--job.left > 0) continue
        if (holder === job) holder = undefined
        jobs.splice(jobs.indexOf(job), 1)
        job.resolve()
      }
    })
    return {
      calls: {
        async run(job) {
          await new Promise<void>((resolve) => {
            jobs.push({ ...job, left: job.pieces, resolve })
            wake()
          })
          return {}
        },
      },
      inspect: () => ({ disk: holder?.name ?? 'free', jobs: jobs.map(({ name, left }) => `${name}: ${left} pieces left`) }),
    }
  })
}
