/**
 * A worker always goes on with the most urgent job. A lowly job holds the disk that the most urgent one waits for; jobs in between,
 * which need no disk, keep the lowly one from ever letting it go. (Lampson and Redell, 1980; Mars Pathfinder, 1997.)
 */
import { sleep } from '../base/clock.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, enter } from './actors.js'
import { createJudge, type Lesson } from './lesson.js'

interface Job {
  readonly name: string
  /** The higher the more urgent. */
  readonly priority: number
  /** How many pieces of work it is. */
  readonly pieces: number
  /** Whether it needs the disk, from its first piece to its last. */
  readonly disk: boolean
}

interface WorkerProtocol extends Protocol {
  calls: { run: { params: Job; result: Record<string, never> } }
  casts: Record<never, never>
  streams: Record<never, never>
}

const pieceMs = 5
/** What the urgent job may take: its own pieces, the lowly one's that are left, and as much again. */
const boundMs = 100

export const priorityInversion: Lesson = {
  name: 'priority-inversion',
  title: 'Priority inversion in a queue',
  bug: { name: 'no-inheritance', about: 'a job that blocks a high-priority job keeps its own low priority' },
  question: 'Which jobs delay the urgent job: the one that holds the disk, or the others?',
  hints: ['run-to call run name urgent', 'state worker', 'run-to 60ms', 'state worker', 'run-to violation'],
  repair:
    'Use priority inheritance: a job that holds a resource runs at the priority of the most urgent job waiting for it. Alternatively, never hold a resource while you can be preempted.',
  cast: 'none',
  seed: '1',
  diagram: { actors: ['cluster', 'worker'], types: ['call', 'result'], methods: ['run'] },
  async play(hand, { buggy }) {
    const { context } = hand
    const judge = createJudge(hand)
    await enter(hand, { worker: workerOf(buggy) })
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
      judge.broken(
        {
          invariant: 'UrgentIsSoon',
          objects: ['job urgent'],
          message: `still unfinished after ${boundMs} ms, although it needs only 10 ms`,
        },
        'worker',
      )
    await Promise.all([lowly, urgent, ...between])
    mustHold(judge.violations)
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
    /** The most urgent of those that can go on; of equals the one that came first. */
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
