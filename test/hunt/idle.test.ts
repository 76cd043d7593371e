/** The wait for an idle operator, on a clock that jumps to each timer. */
import t from 'tap'
import { untilIdle } from '../../src/hunt/testbed.js'

/** The operator changes an object at the times for which `changesAt` holds. */
async function wait(changesAt, neededMs) {
  let now = 0
  const observer = { catchUp: async () => {}, lastChange: undefined }
  const clock = {
    monotonic: () => now,
    after(delayMs, fire) {
      now += delayMs
      if (changesAt(now)) observer.lastChange = { timeMs: now, object: { kind: 'ConfigMap', metadata: { name: 'a' } } }
      queueMicrotask(fire)
      return { cancel() {} }
    },
  }
  const operator = { isConnected: true, isStarting: () => false, isBusy: () => false }
  const testbed = { clock, observer, operator, settings: { timeoutMs: 60_000 }, system: { supervisor: { names: () => [] } } }
  await untilIdle(testbed, () => neededMs, new AbortController().signal)
  return now
}

t.test('a repair after a pause that is longer than the timeout', async (t) => {
  t.equal(await wait((now) => now === 62_000, 65_000), 127_000)
})

t.test('an operator that keeps changing an object never settles', async (t) => {
  for (const periodMs of [100, 62_000])
    await t.rejects(
      wait((now) => now % periodMs === 0, 65_000),
      { code: 'NotSettled' },
    )
})
