/** The wait for an idle operator, on a clock that jumps to each timer. */
import t from 'tap'
import { hasPendingWrite } from '../../src/hunt/pending-writes.js'
import { untilIdle } from '../../src/hunt/testbed.js'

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

t.test('a change that is still passing from actor to actor is not rest', async (t) => {
  let [now, handled] = [0, 0]
  const observer = { catchUp: async () => {}, lastChange: undefined }
  const clock = {
    monotonic: () => now,
    after(delayMs, fire) {
      now += delayMs
      queueMicrotask(fire)
      return { cancel() {} }
    },
  }
  // It gets no CPU before the wait is almost over, and then handles one message each time that it is waited for.
  const health = async () => {
    if (now >= 500 && handled < 4 && ++handled === 4) observer.lastChange = { timeMs: now }
    return { handled, mailbox: 0 }
  }
  const supervisor = { names: () => ['apiserver'], incarnation: () => ({ ready: Promise.resolve(), health }) }
  const operator = { isStarved: () => false, isStarting: () => false, isBusy: () => false }
  await untilIdle(
    { clock, observer, operator, settings: { timeoutMs: 60_000 }, system: { supervisor } },
    () => 500,
    new AbortController().signal,
  )
  t.equal(now, 1_000)
})

t.test('how long a write by Kubernetes is awaited', async (t) => {
  const actors = ['scheduler', 'deployment-controller', 'job-controller']
  let isSimulated = false
  const waitMs = (...objects) => {
    const events = objects.map((object) => ({ type: 'ADDED', key: object.kind, timeMs: 0, object }))
    return [0, 2_000, 10_000].find((nowMs) => !hasPendingWrite(events, actors, nowMs, isSimulated))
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
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { generation: 2 }, status: { observedGeneration: 1 } }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: {}, spec: {} }
  t.equal(waitMs(pod({})), 10_000, 'a new pod')
  t.equal(waitMs(pod({ schedulerName: 'other' })), 0, 'another scheduler')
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
  isSimulated = true
  t.equal(waitMs(probed(false)), 10_000, 'a simulated container before its probe')
  t.equal(waitMs(probed(true)), 0, 'and after it')
  t.equal(waitMs(pod(bound, running, { deletionTimestamp: 'now' })), 10_000, 'a simulated pod is sure to stop')
  t.equal(waitMs(deployment), 10_000, 'a changed Deployment')
  t.equal(waitMs({ ...deployment, status: { observedGeneration: 2 } }), 0, 'an observed Deployment')
  t.equal(waitMs({ ...deployment, kind: 'DaemonSet' }), 0, 'its controller is disabled')
  t.equal(waitMs(job), 10_000, 'a new Job')
  t.equal(waitMs({ ...job, spec: { suspend: true } }), 0, 'a suspended Job')
})

t.test('an operator that waits for a CPU gets three timeouts', async (t) => {
  const busyUntil = (endMs) => (now) => now < endMs
  await t.rejects(wait(busyUntil(100_000), 500), { code: 'NotSettled' })
  await t.resolves(wait(busyUntil(100_000), 500, true))
  await t.rejects(wait(busyUntil(200_000), 500, true), { code: 'NotSettled' })
})
