/** The work queue against a model, under many seeds. */
import t from 'tap'
import { createWorkQueue } from '../../../src/kubernetes/client/workqueue.js'
import { createControllerHarness } from '../../support/controller-harness.js'

t.test('a key is queued once, has one worker at a time, and is never lost', async (t) => {
  for (let seed = 0; seed < 50; seed++) {
    const harness = createControllerHarness(`queue ${seed}`)
    const queue = createWorkQueue(harness.clock)
    const version = new Map<string, number>()
    const seen = new Map<string, number>()
    const busy = new Set<string>()
    const own = harness.random.fork('work')
    const worker = async () => {
      for (let key = await queue.next(); key !== undefined; key = await queue.next()) {
        if (busy.has(key)) throw new Error(`two workers have ${key} (seed ${seed})`)
        busy.add(key)
        seen.set(key, version.get(key) ?? 0)
        await new Promise<void>((resolve) => harness.clock.after(own.below(10), resolve))
        busy.delete(key)
        if (own.chance(0.2)) queue.addRateLimited(key)
        else queue.forget(key)
        queue.done(key)
      }
    }
    const workers = [worker(), worker(), worker()]
    for (let i = 0; i < 100; i++) {
      const key = `k${harness.random.below(8)}`
      version.set(key, i)
      if (harness.random.chance(0.3)) queue.addAfter(key, harness.random.below(30))
      else queue.add(key)
      await harness.run(harness.random.below(4))
    }
    await harness.until(
      `all is seen under seed ${seed}`,
      () => [...version].every(([key, v]) => seen.get(key) === v) && busy.size === 0 && queue.size === 0,
    )
    queue.shutDown()
    await harness.run(50)
    await Promise.all(workers)
  }
  t.pass('50 seeds')
})

t.test('a failing key backs off 5, 10, 20, ... ms up to the maximum, until it is forgotten', async (t) => {
  const harness = createControllerHarness('backoff')
  const queue = createWorkQueue(harness.clock, { itemDelayMsMax: 60, overallBurst: 1000 })
  const waits: number[] = []
  for (let i = 0; i < 6; i++) {
    const from = harness.clock.monotonic()
    queue.addRateLimited('k')
    await harness.until('due', () => queue.size === 1)
    waits.push(harness.clock.monotonic() - from)
    queue.done((await queue.next()) ?? '')
  }
  t.strictSame(waits, [5, 10, 20, 40, 60, 60])
  t.equal(queue.failures('k'), 6)
  queue.forget('k')
  t.equal(queue.failures('k'), 0)
})

t.test('failing keys share one rate limit', async (t) => {
  const harness = createControllerHarness('rate')
  const queue = createWorkQueue(harness.clock, { overallBurst: 2, overallPerSecond: 10 })
  for (const key of ['a', 'b', 'c', 'd']) queue.addRateLimited(key)
  await harness.run(50)
  t.equal(queue.size, 2)
  await harness.run(51)
  t.equal(queue.size, 3)
  await harness.run(100)
  t.equal(queue.size, 4)
})

t.test('the shorter of two delays wins', async (t) => {
  const harness = createControllerHarness('delays')
  const queue = createWorkQueue(harness.clock)
  queue.addAfter('k', 100)
  queue.addAfter('k', 10)
  queue.addAfter('k', 50)
  await harness.run(11)
  t.equal(queue.size, 1)
  queue.done((await queue.next()) ?? '')
  await harness.run(200)
  t.equal(queue.size, 0)
})

t.test('a long delay ends by the wall clock after a sleep, and is not extended by a clock set back', async (t) => {
  for (const [jumpMs, dueMs] of [
    [0, 100_000],
    [25_000, 75_000],
    [3_600_000, 30_000],
    [-3_600_000, 100_000],
  ]) {
    const { clock, run } = createControllerHarness('sleep')
    let offset = 0
    const queue = createWorkQueue({ ...clock, now: () => clock.now() + offset })
    queue.addAfter('cron', 100_000)
    offset = jumpMs
    await run(dueMs - 1)
    t.equal(queue.size, 0)
    await run(2)
    t.equal(queue.size, 1, `after a jump of ${jumpMs} ms`)
  }
})
