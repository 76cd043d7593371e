/** Tests the scheduler in virtual time, against an API that delays events and loses responses. */
import t from 'tap'
import type { Plugin } from '../../../src/kubernetes/scheduler/framework/plugin.js'
import { success } from '../../../src/kubernetes/scheduler/framework/status.js'
import { runScheduler } from '../../../src/kubernetes/scheduler/scheduler.js'
import { writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'
import { createSchedulerHarness, kubelets, type SchedulerHarness } from './harness.js'

const condition = (harness: SchedulerHarness, name: string) =>
  harness.pod(name)?.status?.conditions?.find(({ type }: Loose) => type === 'PodScheduled')
const remove = (harness: SchedulerHarness, name: string) => harness.api.remove('pods', `default/${name}`)

t.test('a pod is bound to a node that has room, with an event and its condition', async (t) => {
  const harness = createSchedulerHarness('first')
  await harness.addNode('n1')
  harness.schedule()
  await harness.addPod('a', { cpu: '1' })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1')
  await harness.run(100)
  t.strictSame(harness.events('Scheduled'), ['Successfully assigned default/a to n1'])
  t.equal(condition(harness, 'a').status, 'True')
  harness.stop()
})

t.test('a pod whose binding a restore has taken back is scheduled again', async (t) => {
  const harness = createSchedulerHarness('restored')
  const { api } = harness
  async function* restored(chunks: AsyncIterable<Uint8Array>) {
    for await (const chunk of chunks) {
      const text = Buffer.from(chunk).toString()
      yield text.includes('"restored"') ? Buffer.from(text.replace('"nodeName":"n1",', '')) : chunk
    }
  }
  const open = (...given) => api.transport.open(...given).then((response) => ({ ...response, chunks: restored(response.chunks) }))
  await harness.addNode('n1')
  await harness.addPod('a', { cpu: '3' })
  runScheduler(harness.actor('scheduler', { ...api.transport, open }))
  await harness.run(1000)
  await api.put('pods', { ...harness.pod('a'), metadata: { ...harness.pod('a').metadata, labels: { restored: 'yes' } } })
  await harness.run(1000)
  t.equal(api.writes.filter((write) => write.endsWith('/a/binding')).length, 2)
  harness.stop()
})

t.test('each profile schedules the pods with its scheduler name, and other pods are ignored', async (t) => {
  const harness = createSchedulerHarness('profiles')
  await harness.addNode('n1')
  harness.schedule({ config: { profiles: [{ schedulerName: 'one' }, { schedulerName: 'two', disabled: ['NodeResourcesFit'] }] } })
  await harness.addPod('a', { schedulerName: 'one', cpu: '100' })
  await harness.addPod('b', { schedulerName: 'two', cpu: '100' })
  await harness.addPod('c')
  await harness.until('b bound', () => harness.nodeOf('b') === 'n1')
  await harness.run(5000)
  t.equal(harness.nodeOf('a'), undefined, 'the pod does not fit')
  t.equal(harness.nodeOf('c'), undefined, 'no profile has its scheduler name')
  t.strictSame(
    harness.api
      .all('events')
      .map(({ reason, action, reportingComponent }: Loose) => [reason, action, reportingComponent])
      .sort(),
    [
      ['FailedScheduling', 'Scheduling', 'one'],
      ['Scheduled', 'Binding', 'two'],
    ],
  )
  harness.stop()
})

t.test('pods are spread over nodes', async (t) => {
  const harness = createSchedulerHarness('spread')
  for (let i = 0; i < 5; i++) await harness.addNode(`n${i}`)
  const scheduler = harness.schedule()
  for (let i = 0; i < 20; i++) await harness.addPod(`p${i}`, { cpu: '100m', memory: '100Mi' })
  await harness.until('all bound', () => harness.api.all('pods').every((pod: Loose) => pod.spec.nodeName))
  const counts = [0, 1, 2, 3, 4].map((i) => harness.api.all('pods').filter((pod: Loose) => pod.spec.nodeName === `n${i}`).length)
  t.strictSame(counts, [4, 4, 4, 4, 4])
  scheduler.check()
  harness.stop()
})

t.test('no node is overcommitted when requests and responses are lost', async (t) => {
  for (const seed of [1, 2, 3]) {
    let harness: SchedulerHarness | undefined
    const created: SchedulerHarness = createSchedulerHarness(`capacity ${seed}`, {
      watchDelayMs: () => (harness?.random.below(4) === 0 ? 300 : 5),
      fate: ({ method, path }) =>
        method === 'POST' && path.includes('/binding') && harness?.random.chance(0.2)
          ? harness.random.pick(['lose-answer', 'lose-request', 'refuse', 'time-out'] as const)
          : 'answer',
    })
    harness = created
    for (let i = 0; i < 4; i++) await created.addNode(`n${i}`, { cpu: '2' })
    const scheduler = created.schedule()
    for (let i = 0; i < 40; i++) await created.addPod(`p${i}`, { cpu: '250m' })
    await created.until('32 bound', () => created.api.all('pods').filter((pod: Loose) => pod.spec.nodeName).length === 32, 300_000)
    await created.run(60_000)
    for (let i = 0; i < 4; i++)
      t.equal(
        created.api.all('pods').filter((pod: Loose) => pod.spec.nodeName === `n${i}`).length,
        8,
        `n${i} is exactly full (seed ${seed})`,
      )
    t.strictSame(created.refusedBindings, [], 'no pod was bound twice')
    scheduler.check()
    created.stop()
  }
})

t.test('an unschedulable pod reports the reason, and is retried when a node is added', async (t) => {
  const harness = createSchedulerHarness('unschedulable')
  await harness.addNode('n1', { cpu: '1' })
  await harness.addNode('n2', { taints: [{ key: 'k', value: 'v', effect: 'NoSchedule' }] })
  await harness.addNode('n3', { taints: [{ key: 'k', value: 'v', effect: 'NoExecute' }] })
  harness.schedule()
  await harness.addPod('a', { cpu: '2' })
  await harness.until('the pod has its PodScheduled condition', () => condition(harness, 'a')?.reason === 'Unschedulable')
  const message =
    '0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had untolerated taint(s). no new claims to deallocate, preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.'
  t.equal(condition(harness, 'a').message, message)
  t.equal(condition(harness, 'a').status, 'False')
  await harness.run(20_000)
  t.strictSame(harness.events('FailedScheduling'), [message], 'the pod is not retried without an event')
  const attempts = () => harness.api.all('events').map(({ series }: Loose) => series?.count ?? 1)
  t.strictSame(attempts(), [1])
  await harness.addNode('n4', { cpu: '1' })
  await harness.run(20_000)
  t.strictSame(attempts(), [1, 1], 'a node without the taints requeues the pod once, although it is too small')
  await harness.addNode('n5', { cpu: '3' })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n5', 2000)
  harness.stop()
})

t.test('without nodes, a pod waits for one', async (t) => {
  const harness = createSchedulerHarness('empty')
  harness.schedule()
  await harness.addPod('a')
  await harness.until(
    'the pod has its PodScheduled condition',
    () => condition(harness, 'a')?.message === 'no nodes available to schedule pods',
  )
  await harness.run(60_000)
  t.equal(harness.events('FailedScheduling').length, 1)
  await harness.addNode('n1')
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1', 2000)
  harness.stop()
})

t.test('a pod that finishes requeues the pods that need its resources', async (t) => {
  const harness = createSchedulerHarness('departure')
  await harness.addNode('n1', { cpu: '1' })
  harness.schedule()
  await harness.addPod('a', { cpu: '1' })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1')
  await harness.addPod('b', { cpu: '1' })
  await harness.run(20_000)
  t.equal(harness.nodeOf('b'), undefined)
  await writeWithStatus(harness.api, 'pods', { ...harness.pod('a'), status: { ...harness.pod('a').status, phase: 'Succeeded' } })
  await harness.until('b bound', () => harness.nodeOf('b') === 'n1', 2000)
  harness.stop()
})

for (const nominatedNodeName of [undefined, 'elsewhere'])
  t.test(`a nomination that changes to ${nominatedNodeName} requeues the pods that need its room`, async (t) => {
    const harness = createSchedulerHarness('withdrawn')
    const nominate = (node) => harness.api.putStatus('pods', { ...harness.pod('boss'), status: { nominatedNodeName: node } })
    await harness.addNode('n1', { cpu: '1' })
    await harness.addPod('boss', { cpu: '1', priority: 10, schedulingGates: [{ name: 'g' }] })
    await nominate('n1')
    harness.schedule()
    await harness.addPod('waiter', { cpu: '1' })
    await harness.run(20_000)
    t.equal(harness.nodeOf('waiter'), undefined)
    await nominate(nominatedNodeName)
    await harness.run(2000)
    t.equal(harness.nodeOf('waiter'), 'n1')
    harness.stop()
  })

t.test('a gated pod is not tried until its gates are removed', async (t) => {
  const harness = createSchedulerHarness('gates')
  await harness.addNode('n1')
  harness.schedule()
  await harness.addPod('a', { schedulingGates: [{ name: 'g1' }, { name: 'g2' }] })
  await harness.until('the pod has its PodScheduled condition', () => condition(harness, 'a')?.reason === 'SchedulingGated')
  t.equal(condition(harness, 'a').message, 'Scheduling is blocked due to non-empty scheduling gates')
  const lift = (...gates: string[]) =>
    harness.api.put('pods', { ...harness.pod('a'), spec: { ...harness.pod('a').spec, schedulingGates: gates.map((name) => ({ name })) } })
  await lift('g2')
  await harness.run(10_000)
  t.equal(harness.nodeOf('a'), undefined)
  t.strictSame(harness.events('FailedScheduling'), [])
  await lift()
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1', 2000)
  harness.stop()
})

t.test('a pod preempts the pod of lowest priority, and is bound after that is gone', async (t) => {
  const harness = createSchedulerHarness('preemption')
  kubelets(harness, 3000)
  await harness.addNode('n1', { cpu: '2' })
  await harness.addNode('n2', { cpu: '2' })
  const scheduler = harness.schedule()
  for (const [name, priority] of [
    ['low', 1],
    ['mid', 5],
    ['high', 9],
    ['more', 9],
  ] as const) {
    await harness.addPod(name, { cpu: '1', priority, nodeName: priority === 9 ? 'n1' : 'n2' })
  }
  await harness.run(100)
  await harness.addPod('boss', { cpu: '1', priority: 7 })
  await harness.until('nominated', () => harness.pod('boss').status.nominatedNodeName === 'n2')
  await harness.until('low is terminating', () => harness.pod('low')?.metadata.deletionTimestamp)
  t.match(harness.pod('low').status.conditions, [
    {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'PreemptionByScheduler',
      message: 'default-scheduler: preempting to accommodate a higher priority pod',
    },
  ])
  // A pod of lower priority must not take the resources that are being freed.
  await harness.addPod('thief', { cpu: '1', priority: 2 })
  await harness.until('boss bound', () => harness.nodeOf('boss') === 'n2')
  t.notOk(harness.pod('low'))
  t.notOk(harness.pod('mid').metadata.deletionTimestamp)
  await harness.run(20_000)
  t.equal(harness.nodeOf('thief'), undefined)
  t.equal(harness.events('Preempted')[0], `Preempted by pod ${harness.pod('boss').metadata.uid} on node n2`)
  t.match(harness.events('FailedScheduling')[0], /^0\/2 nodes are available: 2 Insufficient cpu\.$/)
  t.match(
    condition(harness, 'thief').message,
    /^0\/2 nodes are available: 2 Insufficient cpu\. no new claims to deallocate, preemption: 0\/2 nodes are available: 2 No preemption victims found for incoming pod\.$/,
  )
  scheduler.check()
  harness.stop()
})

t.test('a pod with preemptionPolicy Never does not preempt', async (t) => {
  const harness = createSchedulerHarness('never')
  await harness.addNode('n1', { cpu: '1' })
  harness.schedule()
  await harness.addPod('low', { cpu: '1', nodeName: 'n1' })
  await harness.run(100)
  await harness.addPod('polite', { cpu: '1', priority: 10, preemptionPolicy: 'Never' })
  await harness.until('the pod has its PodScheduled condition', () => condition(harness, 'polite')?.reason === 'Unschedulable')
  t.equal(
    condition(harness, 'polite').message,
    '0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: not eligible due to preemptionPolicy=Never.',
  )
  t.notOk(harness.pod('low').metadata.deletionTimestamp)
  harness.stop()
})

t.test('a pod is not retried while its victims are being evicted', async (t) => {
  const harness = createSchedulerHarness('victims', { delayMs: 50 })
  kubelets(harness, 1)
  await harness.addNode('n1', { cpu: '4' })
  harness.schedule()
  for (const name of ['v1', 'v2', 'v3', 'v4']) await harness.addPod(name, { cpu: '1', nodeName: 'n1' })
  await harness.run(500)
  await harness.addPod('boss', { cpu: '4', priority: 10 })
  await harness.until('boss bound', () => harness.nodeOf('boss') === 'n1', 10_000)
  await harness.run(1000)
  const failures = harness.api.all('events').filter((event: Loose) => event.reason === 'FailedScheduling')
  t.strictSame(
    failures.map(({ series, message }: Loose) => [series?.count ?? 1, message]),
    [[1, '0/1 nodes are available: 1 Insufficient cpu.']],
  )
  t.equal(harness.events('Preempted').length, 4)
  t.match(
    harness.api.all('events').find(({ reason }: Loose) => reason === 'Preempted'),
    { action: 'Preempting', related: { kind: 'Pod', name: 'boss' } },
  )
  harness.stop()
})

t.test('a preemptor is requeued when its victims disappear on their own', async (t) => {
  const harness = createSchedulerHarness('vanish', { delayMs: 20 })
  await harness.addNode('n1', { cpu: '2' })
  harness.schedule()
  for (const name of ['v1', 'v2']) await harness.addPod(name, { cpu: '1', nodeName: 'n1' })
  await harness.run(500)
  harness.api.onChange(({ type, object }) => {
    if (type !== 'MODIFIED' || !(object as Loose).status?.conditions?.some((one: Loose) => one.type === 'DisruptionTarget')) return
    for (const name of ['v1', 'v2']) if (harness.pod(name)) harness.clock.after(0, () => remove(harness, name))
  })
  await harness.addPod('boss', { cpu: '2', priority: 10 })
  await harness.until('boss bound', () => harness.nodeOf('boss') === 'n1', 10_000)
  t.pass('the pod was requeued')
  harness.stop()
})

t.test('a pod that changes while it is being bound is bound once', async (t) => {
  let bindings = 0
  const harness = createSchedulerHarness('changes', {
    delayMs: 100,
    fate: ({ path }) => {
      if (path.includes('/binding')) bindings++
      return 'answer'
    },
  })
  await harness.addNode('n1')
  harness.schedule()
  await harness.run(1000)
  await harness.addPod('a')
  await harness.until('a is being bound', () => bindings === 1)
  await harness.api.put('pods', { ...harness.pod('a'), metadata: { ...harness.pod('a').metadata, labels: { changed: 'yes' } } })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1')
  await harness.run(5000)
  t.equal(bindings, 1)
  harness.stop()
})

t.test('a preemptor is retried if the victim that it was rejected for is gone before the last one is evicted', async (t) => {
  const harness = createSchedulerHarness('port first', { delayMs: 20 })
  kubelets(harness)
  const withPort = (requests) => [{ name: 'c', image: 'i', ports: [{ containerPort: 80, hostPort: 80 }], resources: { requests } }]
  await harness.addNode('n1', { cpu: '2' })
  await harness.addPod('port', { priority: 2, nodeName: 'n1', containers: withPort({}) })
  await harness.addPod('hog', { priority: 1, nodeName: 'n1', cpu: '2' })
  harness.schedule()
  await harness.run(500)
  await harness.addPod('boss', { priority: 10, containers: withPort({ cpu: '2' }) })
  await harness.until('the first victim is marked', () => harness.pod('port').status.conditions?.length)
  remove(harness, 'port')
  await harness.run(10_000)
  t.equal(harness.nodeOf('boss'), 'n1')
  harness.stop()
})

t.test("a nominated pod's anti-affinity keeps the replacement of its victim out of the whole domain", async (t) => {
  const harness = createSchedulerHarness('replacement')
  kubelets(harness, 3000)
  const labels = { app: 'web' }
  const apart = [{ labelSelector: { matchLabels: labels }, topologyKey: 'topology.kubernetes.io/zone' }]
  for (const name of ['n1', 'n2']) await harness.addNode(name, { zone: 'a' })
  await harness.addPod('victim', { labels, nodeName: 'n1' })
  harness.schedule()
  await harness.addPod('boss', { priority: 10, affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } } })
  await harness.until('the victim is terminating', () => harness.pod('victim').metadata.deletionTimestamp)
  await harness.addPod('replacement', { labels })
  await harness.until('boss bound', () => harness.nodeOf('boss'))
  await harness.run(1000)
  t.equal(harness.events('Preempted').length, 1)
  t.match(condition(harness, 'replacement')?.message, "2 node(s) didn't satisfy existing pods anti-affinity rules")
  harness.stop()
})

t.test("a nominated pod's anti-affinity does not hold back a pod of higher priority, or outlast the pod", async (t) => {
  const harness = createSchedulerHarness('superior')
  const labels = { app: 'web' }
  const apart = [{ labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }]
  await harness.addNode('n1')
  await harness.addPod('victim', { labels, nodeName: 'n1' })
  harness.schedule()
  await harness.addPod('boss', { priority: 10, affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } } })
  await harness.until('the victim is terminating', () => harness.pod('victim').metadata.deletionTimestamp)
  await harness.addPod('equal', { labels, priority: 10 })
  await harness.addPod('superior', { labels, priority: 20 })
  await harness.run(1000)
  t.strictSame(['equal', 'superior'].map(harness.nodeOf), [undefined, 'n1'])
  remove(harness, 'boss')
  await harness.run(2000)
  t.equal(harness.nodeOf('equal'), 'n1')
  harness.stop()
})

t.test('preemption prefers a node on which it violates no disruption budget', async (t) => {
  const harness = createSchedulerHarness('budgets')
  kubelets(harness)
  for (const name of ['n1', 'n2', 'n3']) {
    await harness.addNode(name, { cpu: '1' })
    await harness.addPod(`on-${name}`, { cpu: '1', nodeName: name, labels: { app: name } })
  }
  for (const name of ['n1', 'n3'])
    await writeWithStatus(harness.api, 'poddisruptionbudgets.policy', {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name, namespace: 'default' },
      spec: { selector: { matchLabels: { app: name } } },
      status: { disruptionsAllowed: 0 },
    })
  harness.schedule()
  await harness.run(100)
  await harness.addPod('boss', { cpu: '1', priority: 10 })
  await harness.until('boss bound', () => harness.nodeOf('boss') !== undefined)
  t.equal(harness.nodeOf('boss'), 'n2')
  harness.stop()
})

t.test('a scheduler crash between assuming and binding loses no pod', async (t) => {
  for (const seed of [1, 2, 3, 4]) {
    const harness = createSchedulerHarness(`crash ${seed}`, { delayMs: 20 })
    for (let i = 0; i < 3; i++) await harness.addNode(`n${i}`, { cpu: '4' })
    let scheduler = harness.schedule()
    for (let i = 0; i < 12; i++) await harness.addPod(`p${i}`, { cpu: '1' })
    for (let crashes = 0; crashes < 6; crashes++) {
      await harness.run(15 + harness.random.below(40))
      scheduler.kill()
      scheduler = harness.schedule()
    }
    await harness.until('all bound', () => harness.api.all('pods').every((pod: Loose) => pod.spec.nodeName))
    for (let i = 0; i < 3; i++)
      t.equal(harness.api.all('pods').filter((pod: Loose) => pod.spec.nodeName === `n${i}`).length, 4, `seed ${seed}`)
    await harness.run(1000)
    scheduler.check()
    harness.stop()
  }
})

for (const fate of ['lose-answer', 'time-out'] as const)
  t.test(`after a binding with an unknown outcome (${fate}), the pod is read instead of bound again`, async (t) => {
    let lost = 0
    const harness = createSchedulerHarness('lost', {
      fate: ({ path }) => (path.includes('/binding') && ++lost === 1 ? fate : 'answer'),
    })
    await harness.addNode('n1')
    harness.schedule()
    await harness.addPod('a')
    await harness.until('a bound', () => harness.nodeOf('a') === 'n1')
    await harness.run(5000)
    t.equal(lost, 1)
    t.strictSame(harness.events('Scheduled'), ['Successfully assigned default/a to n1'])
    t.strictSame(harness.events('FailedScheduling'), [])
    harness.stop()
  })

t.test('a pod keeps its node while its binding may still arrive', async (t) => {
  let sent = 0
  const harness = createSchedulerHarness('late', {
    fate: ({ path }) => (path.includes('/binding') && ++sent === 1 ? 'arrive-late' : 'answer'),
  })
  await harness.addNode('n1', { cpu: '1' })
  const scheduler = harness.schedule()
  await harness.addPod('a', { cpu: '1' })
  await harness.until('the binding is sent', () => sent > 0)
  await harness.run(200)
  await harness.addPod('b', { cpu: '1' })
  await harness.run(20_000)
  t.strictSame(['a', 'b'].map((name) => harness.nodeOf(name) ?? 'unbound').sort(), ['n1', 'unbound'])
  scheduler.check()
  harness.stop()
})

t.test('a conflict with an earlier binding to the same node is no failure, although the first read fails', async (t) => {
  let reads = 0
  const harness = createSchedulerHarness('conflict', {
    fate({ method, path }) {
      const pod = harness.pod('a')
      if (path.includes('/binding') && !pod.spec.nodeName) void harness.api.bind(pod, 'n1')
      return method === 'GET' && path.endsWith('/pods/a') && ++reads === 1 ? 'refuse' : 'answer'
    },
  })
  await harness.addNode('n1')
  harness.schedule()
  await harness.addPod('a')
  await harness.run(5000)
  t.equal(reads, 2)
  t.strictSame(harness.events('Scheduled'), ['Successfully assigned default/a to n1'])
  harness.stop()
})

t.test('a binding that stays undecided is given up, and says so', async (t) => {
  const harness = createSchedulerHarness('undecided', { fate: ({ path }) => (path.includes('/binding') ? 'lose-request' : 'answer') })
  await harness.addNode('n1')
  harness.schedule()
  await harness.addPod('a')
  await harness.until('the failure is reported', () => harness.events('FailedScheduling').length > 0, 60_000)
  t.match(harness.events('FailedScheduling')[0], 'Cannot learn whether pod default/a was bound to n1')
  harness.stop()
})

t.test('a failed binding releases the node and is retried with backoff', async (t) => {
  let failures = 0
  const harness = createSchedulerHarness('refused', {
    fate: ({ path }) => (path.includes('/binding') && ++failures <= 2 ? 'refuse' : 'answer'),
  })
  await harness.addNode('n1', { cpu: '1' })
  const scheduler = harness.schedule()
  await harness.addPod('a', { cpu: '1' })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1')
  t.equal(failures, 3)
  t.ok(harness.clock.monotonic() >= 3000, 'backoffs of one and two seconds')
  t.equal(harness.pod('a').status.conditions.length, 1)
  scheduler.check()
  harness.stop()
})

t.test('a pod deleted during its binding leaves no state behind', async (t) => {
  const harness = createSchedulerHarness('deleted', { delayMs: 30 })
  await harness.addNode('n1', { cpu: '1' })
  const scheduler = harness.schedule()
  await harness.run(200)
  for (let i = 0; i < 10; i++) {
    await harness.addPod(`a${i}`, { cpu: '1' })
    await harness.run(harness.random.below(60))
    if (harness.pod(`a${i}`)) await remove(harness, `a${i}`)
    await harness.run(1)
  }
  await harness.addPod('b', { cpu: '1' })
  await harness.until('b bound', () => harness.nodeOf('b') === 'n1')
  await harness.run(1000)
  scheduler.check()
  t.strictSame((scheduler.inspect() as Loose).queue, { active: 0, backoff: 0, unschedulable: 0, gated: 0, inFlight: 0 })
  harness.stop()
})

t.test('Permit holds a pod until it is allowed, and a rejection releases its node', async (t) => {
  const harness = createSchedulerHarness('permit')
  await harness.addNode('n1', { cpu: '1' })
  const holds = new Map<string, (allow: boolean) => void>()
  const log: string[] = []
  harness.schedule({
    plugins: [
      {
        factory: (handle): Plugin => ({
          name: 'Holder',
          reserve: (_state, { name }) => {
            log.push(`reserve ${name}`)
            return success
          },
          unreserve: (_state, { name }) => void log.push(`unreserve ${name}`),
          permit: (_state, pod) => {
            holds.set(pod.name, (allow) =>
              allow ? handle.waitingPod(pod.uid)?.allow('Holder') : handle.waitingPod(pod.uid)?.reject('Holder', 'no'),
            )
            return { status: { code: 'Wait', reasons: [] }, timeoutMs: 60_000 }
          },
        }),
      },
    ],
  })
  await harness.addPod('a', { cpu: '1' })
  await harness.until('a held', () => holds.has('a'))
  await harness.addPod('b', { cpu: '1' })
  await harness.run(3000)
  t.equal(harness.nodeOf('a'), undefined)
  t.notOk(holds.has('b'), 'the waiting pod occupies the node')
  holds.get('a')?.(false)
  await harness.until('b held', () => holds.has('b'))
  await harness.until('a reports its rejection', () => condition(harness, 'a') !== undefined)
  t.equal(condition(harness, 'a').message, '0/1 nodes are available: 1 pod "a" rejected while waiting on permit: no.')
  holds.get('b')?.(true)
  await harness.until('b bound', () => harness.nodeOf('b') === 'n1')
  t.strictSame(log, ['reserve a', 'unreserve a', 'reserve b'])
  harness.stop()
})

t.test('the seed determines the whole run', async (t) => {
  const run = async () => {
    const harness = createSchedulerHarness('same')
    for (let i = 0; i < 6; i++) await harness.addNode(`n${i}`)
    harness.schedule()
    for (let i = 0; i < 30; i++) await harness.addPod(`p${i}`)
    await harness.run(3000)
    harness.stop()
    return harness.api.writes
  }
  t.strictSame(await run(), await run())
})

t.test('a late report of a failed attempt does not mark a bound pod as unschedulable', async (t) => {
  const harness = createSchedulerHarness('late', { delayMs: 200, watchDelayMs: () => 1 })
  await harness.addNode('small', { pods: '0' })
  harness.schedule()
  await harness.run(5000)
  const names = Array.from({ length: 8 }, (_, i) => `p${i}`)
  for (const name of names) await harness.addPod(name)
  await harness.run(5)
  await harness.addNode('large')
  await harness.until('all are bound', () => names.every((name) => harness.nodeOf(name)))
  await harness.run(5000)
  t.strictSame(new Set(names.map((name) => condition(harness, name).status)), new Set(['True']))
  harness.stop()
})

t.test("the plugin that rejects a pod's nominated node is named with the one that left other nodes out", async (t) => {
  const harness = createSchedulerHarness('narrowed')
  for (const name of ['named', 'other']) await harness.addNode(name, { cpu: '1' })
  harness.schedule()
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['named'] }] }]
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } }
  await harness.addPod('victim', { cpu: '1', affinity })
  await harness.until('the victim is bound', () => harness.nodeOf('victim'))
  await harness.addPod('boss', { cpu: '1', affinity, priority: 10 })
  await harness.until('it is nominated', () => harness.pod('boss').status?.nominatedNodeName)
  t.match(condition(harness, 'boss').message, 'plugin(s) [NodeAffinity].')
  await harness.addNode('third')
  await harness.until('it is tried again', () => condition(harness, 'boss').message.startsWith('0/3'), 400_000)
  t.match(condition(harness, 'boss').message, 'plugin(s) [NodeAffinity NodeResourcesFit].')
  harness.stop()
})
