/** The job pool of chaos search and hunt, in virtual time. A job is its number. It takes 1 s to open, and 1 s to close. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { JobPool } from '../../../src/faults/verdicts/search/job-pool.js'
import { JobRoom } from '../../../src/faults/verdicts/search/load.js'
import { scriptedStage } from '../scripted-stage.js'

const always = { isWanted: () => true }
const never = { isWanted: () => false }

/** `log` has lines such as 'open 2 at 0', with the second at which the step began. */
function poolWith(options = {}) {
  const { clock } = scriptedStage()
  const log = []
  const step = (name, job, ms) => {
    log.push(`${name} ${job} at ${clock.monotonic() / 1_000}`)
    return sleep(clock, ms)
  }
  const pool = new JobPool(1, {
    clock,
    jobsMax: 3,
    keepsJobs: true,
    hasRoom: () => true,
    open: (number) => step('open', number, 1_000).then(() => number),
    close: (job) => step('close', job, 1_000),
    ...options,
  })
  /** Advances the time until the promise has settled. */
  async function finish(promise) {
    let isSettled = false
    Promise.allSettled([promise]).then(() => (isSettled = true))
    for (await turn(); !isSettled; await turn()) {
      if (clock.monotonic() > 600_000) throw new Error('The pool is stuck')
      clock.step()
    }
    return promise
  }
  const workFor = (ms) => (job) => step('work', job, ms)
  const linesOf = (name) => log.filter((line) => line.startsWith(name))
  return { pool, clock, log, finish, workFor, linesOf }
}

t.test('side jobs open one at a time up to the limit, and serve the next phase too', async (t) => {
  const { pool, clock, log, finish, workFor } = poolWith()
  await finish(pool.each(workFor(10_000), always))
  t.strictSame(log.splice(0), ['work 1 at 0', 'open 2 at 0', 'work 2 at 1', 'open 3 at 1', 'work 3 at 2'])
  await finish(pool.each(workFor(1_000), always))
  await finish(pool.close())
  t.strictSame(log, ['work 1 at 12', 'work 2 at 12', 'work 3 at 12', 'close 2 at 13', 'close 3 at 13'])
  t.equal(clock.pending(), 0)
})

t.test('a job opens only while it is wanted, is not held back and has room', async (t) => {
  async function openedWith(optionsAt, demandAt) {
    const now = () => made.clock.monotonic()
    const made = poolWith(optionsAt(now))
    await made.finish(made.pool.each(made.workFor(10_000), demandAt(now)))
    return made.linesOf('open')
  }
  const anyRoom = () => ({})
  const roomForOneLater = (now) => ({ hasRoom: (busy) => busy < 2 && now() >= 4_000 })
  const heldBack = (now) => ({ ...always, isHeldBack: () => now() < 5_000 })
  const briefly = (now) => ({ isWanted: () => now() < 500 })
  t.strictSame(await openedWith(roomForOneLater, () => always), ['open 2 at 4'])
  t.strictSame(await openedWith(anyRoom, heldBack), ['open 2 at 5', 'open 3 at 6'])
  t.strictSame(await openedWith(anyRoom, briefly), ['open 2 at 0'])
})

t.test('a job that is not kept is closed after its work, and only then replaced', async (t) => {
  const { pool, finish, workFor, linesOf } = poolWith({ keepsJobs: false, jobsMax: 2 })
  await finish(pool.each((job) => workFor(job === 1 ? 5_000 : 2_100)(job), always))
  t.strictSame(linesOf('open'), ['open 2 at 0', 'open 2 at 4.25'])
  t.strictSame(linesOf('close'), ['close 2 at 3.1', 'close 2 at 7.35'])
  t.equal(pool.size, 1)
})

t.test('a job that waits gets room before a new job does', async (t) => {
  let room = 2
  const { pool, clock, finish, workFor, linesOf } = poolWith({ hasRoom: (busy) => busy < room })
  let busy = 1
  async function work(job) {
    if (job === 1) return workFor(20_000)(job)
    if (job === 3) return
    room = 1
    await pool.untilRoom(() => busy)
    await workFor(1_000)(job)
  }
  // There is room for three at 5 s, but other work keeps the waiting job out until 8 s.
  clock.after(5_000, () => {
    room = 3
    busy = 3
  })
  clock.after(7_900, () => (busy = 1))
  await finish(pool.each(work, always))
  t.strictSame(linesOf('work'), ['work 1 at 0', 'work 2 at 8'])
  t.strictSame(linesOf('open'), ['open 2 at 0', 'open 3 at 8'])
})

t.test('an error cancels the others at once, and is reported when all have ended', async (t) => {
  const { pool, clock, finish, linesOf } = poolWith({ keepsJobs: false })
  const broken = new Error('broken')
  async function work(job) {
    await sleep(clock, job === 2 ? 3_000 : 60_000, pool.signal).catch(() => Promise.reject(new Error('cancelled')))
    throw broken
  }
  await t.rejects(finish(pool.each(work, always)), broken)
  t.equal(pool.signal.reason, broken)
  t.strictSame(linesOf('close').sort(), ['close 2 at 4', 'close 3 at 4'])
  t.strictSame([pool.size, pool.jobsMax, clock.pending()], [1, 1, 0])
})

t.test('a job that cannot open is an error, unless the search can go on without it', async (t) => {
  const failing = poolWith({ open: () => Promise.reject(new Error('no memory')) })
  await t.rejects(failing.finish(failing.pool.each(failing.workFor(1_000), always)), /no memory/)
  const { pool, finish, workFor } = poolWith({ open: async (number) => (number === 2 ? undefined : number) })
  await finish(pool.each(workFor(1_000), always))
  t.strictSame(pool.jobs, [1, 3], 'its number is not used again')
})

t.test('a drained pool opens no job until the next phase, and a limit lasts', async (t) => {
  const { pool, clock, finish, workFor, linesOf } = poolWith({ jobsMax: 8 })
  clock.after(500, () => pool.drain())
  await finish(pool.each(workFor(10_000), always))
  t.strictSame([pool.limitTo(3), pool.limitTo(5)], [true, false])
  await finish(pool.each(workFor(10_000), always))
  t.strictSame(linesOf('open'), ['open 2 at 0', 'open 3 at 11'])
})

t.test('a lent job gets work when its early work has ended', async (t) => {
  const { pool, clock, finish, workFor, linesOf } = poolWith()
  await finish(pool.lend(() => sleep(clock, 5_000)))
  t.strictSame([pool.jobs, pool.size], [[1], 2])
  await finish(pool.each(workFor(1_000), never))
  t.strictSame(linesOf('work'), ['work 1 at 1', 'work 2 at 6'])
})

t.test('a reset closes each side job once, also one that is still opening', async (t) => {
  const { pool, finish, workFor, linesOf } = poolWith()
  await finish(pool.add())
  const lending = pool.lend(workFor(1_000))
  await finish(Promise.all([pool.reset(), lending]))
  await finish(pool.add())
  await finish(pool.close())
  t.strictSame(linesOf('close'), ['close 2 at 1', 'close 3 at 2', 'close 2 at 4'])
  t.strictSame(linesOf('work'), [])
})

t.test('a further job needs its part of the cores, and memory for itself and a reserve', async (t) => {
  const gib = 2 ** 30
  function hasRoom({ jobs, idleShare, usedBytes = 0 }) {
    let now = 0
    let freeBytes = 4 * gib
    const readMachine = () => ({ cores: 4, freeBytes, idleShare: () => idleShare })
    const room = new JobRoom(readMachine, () => freeBytes, { monotonic: () => now })
    freeBytes -= usedBytes
    for (; now < 60_000; now += 2_000) room.hasRoom(jobs)
    return room.hasRoom(jobs)
  }
  t.equal(hasRoom({ jobs: 1, idleShare: 0.56 }), true)
  t.equal(hasRoom({ jobs: 1, idleShare: 0.54 }), false)
  t.equal(hasRoom({ jobs: 2, idleShare: 0.41 }), true)
  t.equal(hasRoom({ jobs: 2, idleShare: 0.39 }), false)
  t.equal(hasRoom({ jobs: 2, idleShare: 1, usedBytes: 2 * gib }), true)
  t.equal(hasRoom({ jobs: 2, idleShare: 1, usedBytes: 2.1 * gib }), false)
})
