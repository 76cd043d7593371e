/** The wait for an idle operator, on a clock that jumps to each timer. */

import t from 'tap'
import { untilStaleWorkIsDone } from '../../../src/finders/hunt/faults/fault.js'
import { hasPendingContainer } from '../../../src/finders/hunt/pending-containers.js'
import { untilIdle } from '../../../src/finders/hunt/testbed.js'

/** The operator changes an object at the times for which `changesAt` holds. */
async function wait(changesAt, neededMs, isStarved = false) {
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
  const operator = { isConnected: true, isStarved: () => isStarved, isStarting: () => false, isBusy: () => false }
  const testbed = { clock, observer, operator, settings: { timeoutMs: 60_000 }, settle: async () => true }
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

t.test('a change that is still passing from actor to actor is not rest', async (t) => {
  let now = 0
  const observer = { catchUp: async () => {}, lastChange: undefined }
  const clock = {
    monotonic: () => now,
    after(delayMs, fire) {
      now += delayMs
      queueMicrotask(fire)
      return { cancel() {} }
    },
  }
  // The actors get no CPU before the wait is almost over.
  const settle = async () => {
    if (now >= 500) observer.lastChange ??= { timeMs: now }
    return true
  }
  const operator = { isStarved: () => false, isStarting: () => false, isBusy: () => false }
  await untilIdle({ clock, observer, operator, settings: { timeoutMs: 60_000 }, settle }, () => 500, new AbortController().signal)
  t.equal(now, 1_000)
})

t.test('how long a container is awaited', async (t) => {
  const waitMs = (...objects) => {
    const events = objects.map((object) => ({ type: 'ADDED', key: object.kind, timeMs: 0, object }))
    return [0, 2_000, 10_000].find((nowMs) => !hasPendingContainer(events, nowMs))
  }
  const pod = (spec, status = {}, metadata = {}) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { uid: 'p', ...metadata },
    spec: { schedulerName: 'default-scheduler', ...spec },
    status: { phase: 'Pending', ...status },
  })
  const [bound, running, ofJob] = [{ nodeName: 'n' }, { phase: 'Running' }, { ownerReferences: [{ kind: 'Job' }] }]
  const warning = { kind: 'Event', metadata: {}, type: 'Warning', reason: 'FailedMount', involvedObject: { uid: 'p' } }
  t.equal(waitMs(pod({}, { conditions: [{ type: 'PodScheduled', status: 'False' }] })), 0, 'unschedulable')
  t.equal(waitMs(pod(bound)), 10_000, 'starting')
  t.equal(waitMs(pod(bound), warning), 0, 'cannot start')
  t.equal(waitMs(pod(bound, { initContainerStatuses: [{ state: { running: {} } }] })), 2_000, 'initializing')
  t.equal(waitMs(pod(bound, running)), 0, 'started')
  t.equal(waitMs(pod(bound, running, { deletionTimestamp: 'now' })), 2_000, 'terminating')
  t.equal(waitMs(pod(bound, running, ofJob)), 2_000, "a Job's running pod")
  t.equal(waitMs(pod(bound, { phase: 'Succeeded' }, ofJob)), 0, "a Job's finished pod")
  const probed = (ready) => pod(bound, { ...running, containerStatuses: [{ ready, state: { running: {} } }] })
  t.equal(waitMs(probed(false)), 0, 'a real container may never be ready')
})

t.test('an operator that waits for a CPU gets three timeouts', async (t) => {
  const busyUntil = (endMs) => (now) => now < endMs
  await t.rejects(wait(busyUntil(100_000), 500), { code: 'NotSettled' })
  await t.resolves(wait(busyUntil(100_000), 500, true))
  await t.rejects(wait(busyUntil(200_000), 500, true), { code: 'NotSettled' })
})

t.test('a fault that gives up waiting for a pass says so', async (t) => {
  async function notesAfter(passMs) {
    let now = 0
    const after = (delayMs, fire) => {
      now += delayMs
      queueMicrotask(fire)
      return { cancel() {} }
    }
    const testbed = {
      clock: { monotonic: () => now, after },
      observer: { catchUp: async () => {} },
      operator: { isConnected: true, isStarved: () => false, isStarting: () => false, isBusy: () => false },
      queues: { mark: async () => async () => now < passMs },
      settings: { timeoutMs: 5_000 },
      settle: async () => true,
      notes: new Set(),
    }
    await untilStaleWorkIsDone({ testbed, writes: [], exits: 0, signal: new AbortController().signal }, 100, 0)
    return [...testbed.notes]
  }
  t.match(await notesAfter(60_000), [/a pass that did not end within/])
  t.same(await notesAfter(2_000), [])
})
