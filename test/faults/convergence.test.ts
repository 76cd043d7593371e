/** The ways in which a workload could get a wrong verdict, in virtual time. workloads.test.ts has real controllers and kubelets. */
import t from 'tap'
import { Findings } from '../../src/faults/findings.js'
import { RecoveryCheck } from '../../src/faults/recovery.js'
import { reportHtml, reportJunit, reportText } from '../support/chaos-reports.js'
import { epoch, scriptedStage } from './scripted-stage.js'

const timeAt = (ms) => new Date(epoch + ms).toISOString()
const metadata = (name, owner) => ({
  name,
  namespace: 'default',
  uid: name,
  ...(owner
    ? { ownerReferences: [{ apiVersion: owner.apiVersion, kind: owner.kind, ...metadata(owner.metadata.name), controller: true }] }
    : {}),
})
const database = { apiVersion: 'example.com/v1', kind: 'Database', metadata: metadata('db') }

function pod(name, { ready = true, restarts = 0, sidecarRestarts = 0, startedMs = -3_600_000, crashedAfterMs, owner } = {}) {
  const lastState = crashedAfterMs && { terminated: { exitCode: 1, startedAt: timeAt(0), finishedAt: timeAt(crashedAfterMs) } }
  const state = { running: { startedAt: timeAt(startedMs) } }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: metadata(name, owner),
    spec: { nodeName: 'node-1', containers: [{ name: 'app' }], restartPolicy: owner?.kind === 'Job' ? 'Never' : 'Always' },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      initContainerStatuses: [{ name: 'sidecar', ready: true, restartCount: sidecarRestarts, state }],
      containerStatuses: [{ name: 'app', ready, restartCount: restarts, state, lastState }],
    },
  }
}

/** A stage with these objects. `timeline` maps a time to the object that is written then. */
function stageWith(objects, timeline = {}) {
  const script = scriptedStage()
  for (const object of objects) script.store.put(object)
  for (const [ms, object] of Object.entries(timeline)) script.at(Number(ms), () => script.store.put(object))
  return script
}
/** A timeline with an entry every `periodMs`, from the first second on. */
const repeating = (periodMs, make) => Object.fromEntries(Array.from({ length: 100 }, (_, n) => [1_000 + n * periodMs, make(n + 1)]))
const kill = { steps: [{ fault: { type: 'container-kill', containerNames: 'app', selector: {} } }] }

t.test('a run that disturbs no pod does not wait', async (t) => {
  const result = await stageWith([pod('a')]).run({})
  t.match(result, { verdict: { outcome: 'passed' }, lengthMs: 5_000 })
  t.same(result.worse, [])
  t.match(
    reportText(result),
    /^Checked: +step .*\n +19 Kubernetes invariants.*\n.*1 workload\nNot checked: whether .*\n.*no program ran\n +your applications' data/m,
  )
})

t.test('a restarted container is watched for a bounded time, whatever settle is', async (t) => {
  for (const [startedMs, more, lengthMs] of [
    [-1_000, {}, 13_000],
    [-3_600_000, {}, 23_000],
    [-3_600_000, { settle: 1 }, 23_000],
    [-3_600_000, { stableFor: '3s' }, 6_000],
  ]) {
    const result = await stageWith([pod('a', { startedMs })], { 1000: pod('a', { restarts: 1 }) }).run({ ...kill, ...more })
    t.same([result.verdict.outcome, result.lengthMs, result.worse], ['passed', lengthMs, []])
  }
})

t.test('what keeps breaking fails the run at any point of its cycle', async (t) => {
  const loops = {
    'a crash loop': repeating(8_000, (n) => pod('a', { restarts: n })),
    'a slow crash loop': repeating(19_000, (n) => pod('a', { restarts: n })),
    "a sidecar's crash loop": repeating(8_000, (n) => pod('a', { sidecarRestarts: n })),
    'flapping readiness': repeating(6_000, (n) => pod('a', { ready: n % 2 === 0 })),
  }
  for (const [name, timeline] of Object.entries(loops))
    for (const settle of [1, '10s', '17s', '60s'])
      t.match(await stageWith([pod('a')], timeline).run({ settle }), { verdict: { outcome: 'failed' }, worse: [/^Pod default\/a/] }, name)
})

t.test('a container has to outlive its earlier runs', async (t) => {
  const script = stageWith(
    [pod('a')],
    repeating(40_000, (n) => pod('a', { restarts: n })),
  )
  t.match((await script.run({ duration: '45s' })).verdict, {
    outcome: 'failed',
    reasons: [/restarted a container after 40 s \(StaysReady\)/],
  })
})

t.test('a container that crashes twice and then runs passes', async (t) => {
  const script = stageWith([pod('a')], { 1000: pod('a', { restarts: 1 }), 9000: pod('a', { restarts: 2 }) })
  t.match(await script.run(kill), { verdict: { outcome: 'passed' }, worse: { length: 0 } })
})

t.test('a kill that the status does not show yet is not a recovery', async (t) => {
  const script = stageWith([pod('a')], { 4000: pod('a', { ready: false, restarts: 1 }) })
  t.match((await script.run({ ...kill, duration: 1 })).verdict, {
    outcome: 'failed',
    reasons: [/^Pod default\/a did not recover.*PodsReady/],
  })
})

t.test("an operator's pod must be replaced, and must then last", async (t) => {
  const outcomeOf = async (replacements, periodMs) => {
    const member = (n) => pod(`db-${n}`, { owner: database })
    const script = stageWith([database, member(0)])
    for (let n = 0; n < Math.max(1, replacements); n++) {
      script.at(1_000 + n * periodMs, () => script.store.remove(member(n)))
      if (replacements > 0) script.at(7_000 + n * periodMs, () => script.store.put(member(n + 1)))
    }
    const { verdict, worse } = await script.run({})
    return [verdict.outcome, worse.length]
  }
  t.same(await outcomeOf(0, 0), ['failed', 1], 'never replaced')
  t.same(await outcomeOf(1, 0), ['passed', 0], 'replaced once')
  t.same(await outcomeOf(100, 12_000), ['failed', 1], 'replaced in a loop')
})

t.test('a deleted bare pod does not fail the run, and every report names it', async (t) => {
  const script = stageWith([pod('a')])
  script.at(1_000, () => script.store.remove(pod('a')))
  const result = await script.run({})
  t.equal(result.verdict.outcome, 'passed')
  for (const report of [reportText, reportHtml, reportJunit, JSON.stringify])
    t.match(report(result), 'Pod default/a: ready pods went from 1 to 0 (pod a was deleted')
  t.match(reportHtml(result), /Passed<.*1 workload ended worse/)
})

t.test('a crash loop from before the run is not blamed on the plan, even if it is up at the start', async (t) => {
  for (const ready of [true, false]) {
    const looping = (n, more) => pod('a', { restarts: 3 + n, crashedAfterMs: 8_000, startedMs: -2_000, ...more })
    const stage = () => stageWith([looping(0, { ready })], repeating(8_000, looping))
    t.match(await stage().run({ duration: '30s' }), {
      verdict: { outcome: 'passed' },
      preexisting: [/Pod default\/a/],
      worse: { length: 0 },
    })
    t.match((await stage().run(kill)).verdict, { outcome: 'inconclusive', reasons: [/Pod default\/a, which was already down/] })
  }
})

t.test('a workload that has no pod yet at the start is broken, and one with a terminating pod is not', async (t) => {
  const controller = (ready) => ({
    apiVersion: 'v1',
    kind: 'ReplicationController',
    metadata: metadata('rc'),
    spec: { replicas: 1 },
    status: { replicas: 1, readyReplicas: ready, availableReplicas: ready },
  })
  const member = (name, more) => pod(name, { owner: controller(0), ...more })
  t.equal((await stageWith([controller(0)], { 1000: member('a', { ready: false }) }).run({})).verdict.outcome, 'passed')
  const old = member('old')
  old.metadata.deletionTimestamp = timeAt(0)
  const script = stageWith([controller(1), old, member('a')], { 1000: { ...controller(1), spec: { replicas: 2 } } })
  t.match((await script.run({})).verdict, { outcome: 'failed', reasons: [/wants 2, has 1 available/] })
})

t.test('one broken pod does not excuse the others of its workload [filter: broken-before]', async (t) => {
  const member = (name, more) => pod(name, { owner: database, ...more })
  const objects = [database, member('broken', { ready: false, restarts: 5 }), member('good')]
  const outcomeOf = async (timeline) => (await stageWith(objects, timeline).run({})).verdict.outcome
  t.equal(await outcomeOf(repeating(8_000, (n) => member('good', { restarts: n }))), 'failed')
  t.equal(await outcomeOf({ 1000: member('good', { restarts: 1 }) }), 'passed')
})

t.test('a workload that recovers during the run is no longer excused', async (t) => {
  const script = stageWith([pod('a', { ready: false, restarts: 1 })], {
    1000: pod('a', { restarts: 1 }),
    20000: pod('a', { ready: false, restarts: 2 }),
  })
  t.equal((await script.run({ duration: '25s' })).verdict.outcome, 'failed')
})

t.test('a pod that breaks while the after probes run fails the run', async (t) => {
  const script = stageWith([pod('a')], { 6000: pod('a', { ready: false }) })
  script.respond = () => script.wait(3_000).then(() => true)
  const probes = [{ name: 'x', phases: 'after', check: { type: 'command', command: 'x' } }]
  t.equal((await script.run({ probes })).verdict.outcome, 'failed')
})

t.test('a CronJob is judged by its latest Job', async (t) => {
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', metadata: metadata('backup') }
  const job = (name, type) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: metadata(name, owner),
    spec: {},
    status: { conditions: [{ type, status: 'True', reason: 'BackoffLimitExceeded' }] },
  })
  const run = (before, timeline) => stageWith([owner, job('first', before)], timeline).run({})
  const failed = { 1000: job('second', 'Failed') }
  t.match(await run('Complete', failed), { verdict: { outcome: 'failed' }, worse: ['CronJob default/backup: Job second failed'] })
  t.equal((await run('Complete', { ...failed, 30000: job('third', 'Complete') })).verdict.outcome, 'passed')
  t.match(await run('Failed', failed), { verdict: { outcome: 'passed' }, preexisting: [/Job first failed/] })
})

t.test('load makes a late recovery inconclusive, and does not save a broken workload', async (t) => {
  const outcomeOf = async (slowdown, timeline) =>
    (await Object.assign(stageWith([pod('a')], timeline), { slowdown }).run({ settle: '10s' })).verdict.outcome
  const down = { 1000: pod('a', { ready: false }) }
  const late = { ...down, 25000: pod('a') }
  t.same([await outcomeOf(1, late), await outcomeOf(4, late), await outcomeOf(4, down)], ['failed', 'inconclusive', 'failed'])
  t.equal(
    await outcomeOf(
      4,
      repeating(8_000, (n) => pod('a', { restarts: n })),
    ),
    'failed',
  )
})

t.test('a stall uses up neither settle nor the time limit of an invariant, and is no probation', async (t) => {
  const deleted = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...metadata('x'), deletionTimestamp: timeAt(0) } }
  const script = stageWith([], { 1000: deleted })
  script.at(6_000, () => {
    script.clock.stall(200_000)
    script.clock.after(2_000, () => script.store.remove(deleted))
  })
  t.same((await script.run({})).verdict.reasons, [])

  const frozen = stageWith([pod('a')], { 1000: pod('a', { restarts: 1 }), 40000: pod('a', { ready: false, restarts: 2 }) })
  frozen.at(6_000, () => frozen.clock.stall(30_000))
  t.equal((await frozen.run({})).verdict.outcome, 'failed')
})

t.test('a store that cannot be read is inconclusive', async (t) => {
  for (const fromMs of [0, 1_000]) {
    const script = stageWith([pod('a')])
    const { range } = script.store
    script.store.range = () => (script.clock.monotonic() >= fromMs ? Promise.reject(new Error('no leader')) : range())
    t.match((await script.run({})).verdict, { outcome: 'inconclusive', reasons: [/no leader/] })
  }
})

/** A pod whose container waits for `delay`. Its timestamps are ahead, as after the cluster's clock was advanced. */
function backingOff(name, delay, { exitCode = 137, ...more } = {}) {
  const waiting = pod(name, { ready: false, ...more })
  Object.assign(waiting.status.containerStatuses[0], {
    state: { waiting: { reason: 'CrashLoopBackOff', message: `back-off ${delay} restarting failed container=app` } },
    lastState: { terminated: { exitCode, startedAt: timeAt(3_600_000) } },
  })
  return waiting
}
const briefly = { ...kill, settle: '2s', stableFor: '1s' }

t.test('settle starts after a back-off that began under the faults', async (t) => {
  const replicaSet = (available) => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: metadata('web'),
    spec: { replicas: 1 },
    status: { replicas: 1, readyReplicas: available, availableReplicas: available },
  })
  const owner = replicaSet(1)
  for (const exitCode of [137, 1]) {
    const timeline = {
      100: backingOff('a', '2m40s', { owner, exitCode }),
      101: replicaSet(0),
      160100: pod('a', { owner, restarts: 1 }),
      160101: owner,
    }
    const { verdict, warnings, application } = await stageWith([owner, pod('a', { owner })], timeline).run(briefly)
    t.same([verdict.outcome, verdict.reasons], ['passed', []])
    t.match(warnings, [/back-off for container "app" of pod a/])
    t.has(application, { steps: [{ containerRestarts: 1, longestUnreadyMs: 160_000 }], withoutFaults: { containerRestarts: 0 } })
  }
})

t.test('a back-off excuses neither the next crash nor a container that never starts [filter: back-off]', async (t) => {
  const killed = { 100: backingOff('a', '20s') }
  const crashed = { 20100: pod('a', { restarts: 1 }), 21000: backingOff('a', '40s', { exitCode: 1, restarts: 1 }) }
  for (const timeline of [killed, { ...killed, ...crashed }]) {
    const { verdict, lengthMs } = await stageWith([pod('a')], timeline).run(briefly)
    t.same([verdict.outcome, lengthMs < 45_000], ['failed', true])
  }
})

t.test('a container that crashes while its database is in back-off is waited for too', async (t) => {
  const script = stageWith([pod('db'), pod('web')], {
    100: backingOff('db', '40s'),
    30000: pod('web', { restarts: 1 }),
    31000: backingOff('web', '40s', { restarts: 1, exitCode: 1 }),
    40100: pod('db', { restarts: 1 }),
    71000: pod('web', { restarts: 2 }),
  })
  t.equal((await script.run(briefly)).verdict.outcome, 'passed')
})

t.test('a kill that is reported after settle is not a relapse', async (t) => {
  const script = stageWith([pod('a')], { 500: pod('a', { restarts: 1 }) })
  t.equal((await script.run({ ...briefly, duration: 1, settle: 1 })).verdict.outcome, 'passed')
})

function failedPod(name, more) {
  const failed = backingOff(name, '0s', more)
  const [container] = failed.status.containerStatuses
  return { ...failed, status: { ...failed.status, phase: 'Failed', containerStatuses: [{ ...container, state: container.lastState }] } }
}

t.test("a Job that the plan's kill ends is inconclusive, and one that fails by itself is not [filter: ended-by-plan]", async (t) => {
  const job = (status) => ({ apiVersion: 'batch/v1', kind: 'Job', metadata: metadata('work'), spec: {}, status })
  const owner = job({ active: 1, ready: 1 })
  const failed = job({ conditions: [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }] })
  const verdictOf = async (timeline) =>
    (await stageWith([owner, pod('a', { owner })], { 100: failedPod('a', { owner }), ...timeline }).run(briefly)).verdict
  const retried = { 200: job({ failed: 3 }), 40100: pod('b', { owner }), 40200: job({ active: 1, ready: 1, failed: 3 }) }
  t.match(await verdictOf({ 200: failed }), { outcome: 'inconclusive', reasons: [/own kills ended Job work \(BackoffLimitExceeded/] })
  t.match(await verdictOf(retried), { outcome: 'passed' })
  t.match(await verdictOf({ ...retried, 41000: failedPod('b', { owner, exitCode: 1 }), 41001: failed }), { outcome: 'failed' })
})

t.test('a probe that fails after the plan killed a pod without a controller is inconclusive', async (t) => {
  const probes = [{ name: 'x', phases: 'after', check: { type: 'command', command: 'x' } }]
  const verdictOf = async (exitCode) => {
    const script = Object.assign(stageWith([pod('a')], { 100: failedPod('a', { exitCode }) }), { respond: async () => false })
    return (await script.run({ ...briefly, probes })).verdict
  }
  t.match(await verdictOf(137), { outcome: 'inconclusive', reasons: [/probe "x" failed.*Pod default\/a: it was killed/] })
  t.match(await verdictOf(1), { outcome: 'failed' })
})

t.test('a pod counts as replaced whether its successor comes before or after its end', async (t) => {
  const member = (name) => pod(name, { owner: database })
  for (const [timeline, podsReplaced] of [
    [{ 500: member('c') }, 1],
    [{ 1500: member('c') }, 1],
    [{}, 0],
  ]) {
    const script = stageWith([database, member('a'), member('b')], timeline)
    script.at(1_000, () => script.store.remove(member('a')))
    t.has((await script.run({ settle: 1 })).application.total, { podsReplaced, podsLost: 1 - podsReplaced, longestUnreadyMs: 0 })
  }
})

t.test('a pod that scaling removes is neither lost nor replaced', async (t) => {
  const set = (replicas) => ({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: metadata('db'), spec: { replicas } })
  const member = (name) => pod(name, { owner: set(2) })
  for (const timeline of [{ 500: set(1) }, { 300: set(3), 400: member('db-2'), 500: set(2) }]) {
    const script = stageWith([set(2), member('db-0'), member('db-1')], timeline)
    script.at(1_000, () => script.store.remove(member('db-1')))
    t.has((await script.run({ settle: 1 })).application.total, { podsReplaced: 0, podsLost: 0 })
  }
})

t.test('a forced deletion excuses no other pod, and nothing from before it [filter: forced-deletion]', async (t) => {
  let now = 1_000
  const second = (name, timeMs) => ({ invariant: 'StatefulSetAtMostOne', objects: [`Pod default/${name}`], message: 'two', timeMs })
  const monitor = { preexisting: [], fault() {}, violations: () => [second('early', 10), second('forced', 5_500), second('other', 5_500)] }
  const findings = new Findings()
  const check = new RecoveryCheck({}, { findings, cluster: { clock: { monotonic: () => now }, actors: () => [], monitor: () => monitor } })
  await check.start()
  now += 6_000
  check.observe({
    type: 'injected',
    fault: { type: 'pod-kill', gracePeriod: 0 },
    actors: ['default/early', 'default/forced'],
    tookMs: 1_000,
  })
  t.strictSame(
    (await check.violations([])).map(({ message }) => /default\/(\w+)/.exec(message)[1]),
    ['early', 'other'],
  )
  t.match(findings.hidden.counts(), [{ filter: 'forced-deletion', count: 1 }])
})
