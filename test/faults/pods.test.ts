/** Chaos Mesh selectors, pod faults and node faults on a live cluster with simulated containers. */
import t from 'tap'
import { startCluster } from '../support/cluster.js'
import { mesh, pod, workload } from './support.js'

const timeout = 300_000
t.setTimeout(3 * timeout)
const test = (name, body) => t.test(name, { timeout }, body)
const cluster = await startCluster(t, { nodes: 2, runtime: 'sim' })
const { client, chaos } = cluster
const waitFor = (ref, condition, namespace = 'default') => cluster.waitFor(ref, condition, { timeoutMs: 100_000, namespace })
const run = (plan) => chaos.run(plan, { workload: false }).result
const injected = ({ events }) => events.filter(({ type }) => type === 'injected')
const named = (name) => ({ mode: 'all', selector: { pods: { default: [name] } } })

test('a name means a pod if there is one, and otherwise an actor', async (t) => {
  await cluster.apply(pod('store-1'))
  await t.rejects(run(mesh('IOChaos', { ...named('store-1'), action: 'mistake' })), /selects the pod "store-1".*not supported for pods/)
  await t.rejects(run(mesh('TimeChaos', { ...named('store-1'), timeOffset: '1s' })), /pod-clock-skew, which needs the oci runtime/)
  const kill = mesh('PodChaos', { action: 'pod-kill', ...named('store-1'), duration: '100ms' })
  const first = await run(kill)
  t.same([injected(first)[0].actors, first.recoveries], [['default/store-1'], []])
  await t.rejects(client.get('pod/store-1'), { code: 'NotFound' })
  t.match(await run(kill), { recoveries: [{ actor: 'store-1' }], verdict: { outcome: 'passed' } })
})

test('mode one partitions one replica', async (t) => {
  const role = (mode, name) => ({ mode, selector: { labelSelectors: { 'troupe.dev/role': name } } })
  for (const [other, count] of [
    ['apiserver', 1],
    ['store-replica', 2],
  ]) {
    const spec = { action: 'partition', direction: 'both', duration: '100ms', ...role('one', 'store-replica'), target: role('all', other) }
    const [{ fault, actors }] = injected(await run(mesh('NetworkChaos', spec)))
    t.same([fault.a.length, fault.b.length, actors.length], [1, count, 1 + count])
  }
})

test('HTTPChaos for pods is never redirected to the API server', async (t) => {
  const http = (selector) => run(mesh('HTTPChaos', { mode: 'all', selector, target: 'Request', port: 80, abort: true }))
  await t.rejects(http({ labelSelectors: { app: 'nginx' } }), /pod-http, which needs the oci runtime/)
  await t.rejects(http({ pods: { default: ['nginx'] } }), /no pod named "nginx"/)
})

test('selection by zone', async (t) => {
  await client.patch('node/node-2', { metadata: { labels: { 'topology.kubernetes.io/zone': 'east' } } })
  const { id, actors } = await chaos.inject({ type: 'node-partition', zones: 'east' })
  await chaos.heal(id)
  t.same(actors, ['node-2'])
  const steps = [{ fault: { type: 'node-stop', nodes: 'node-2', zones: 'west' } }]
  await t.rejects(run({ name: 'p', duration: '1ms', steps }), /zone "west", which matches no node/)
})

test('simulated pods have no processes, files or role commands', async (t) => {
  const plan = (fault: object) => run({ name: 'p', duration: '1ms', steps: [{ fault }] })
  for (const type of ['pod-pause', 'pod-split', 'pod-file-truncate', 'pod-file-bitflip'])
    await t.rejects(plan({ type, selector: {} }), /needs the oci runtime/)
  for (const start of [plan, chaos.inject])
    await t.rejects(start({ type: 'pod-kill', selector: { role: { command: 'true' } } }), /simulated pods cannot run commands/)
})

test('selectors and modes', async (t) => {
  const namespace = 'shop'
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    pod('a', { namespace, labels: { tier: 'web' } }, { nodeName: 'node-1' }),
    pod('b', { namespace, labels: { tier: 'db' }, annotations: { note: 'x y' } }, { nodeName: 'node-1' }),
    pod('c', { namespace }, { nodeName: 'node-2' }),
  ])
  const select = async (selector, more = {}) => {
    const { id, actors } = await chaos.inject({ type: 'pod-failure', selector: { namespaces: [namespace], ...selector }, ...more })
    await chaos.heal(id)
    return actors.map((key) => key.at(-1)).join('')
  }
  for (const [selector, expected] of [
    [{ namespaces: ['default'] }, ''],
    [{ labelSelectors: { tier: 'web' } }, 'a'],
    [{ expressionSelectors: [{ key: 'tier', operator: 'NotIn', values: ['web'] }] }, 'bc'],
    [{ annotationSelectors: { note: 'x y' } }, 'b'],
    [{ fieldSelectors: { 'metadata.name': 'c' } }, 'c'],
    [{ podPhaseSelectors: ['Failed'] }, ''],
    [{ nodes: ['node-1'] }, 'ab'],
    [{ nodeSelectors: { 'kubernetes.io/hostname': 'node-2' } }, 'c'],
    [{ pods: { shop: ['c', 'absent'] }, labelSelectors: { tier: 'web' } }, 'c'],
  ])
    t.equal(await select(selector), expected, JSON.stringify(selector))
  t.match(await select({}, { mode: 'one' }), /^.$/)
  t.match(await select({}, { mode: 'fixed', value: 9 }), /^...$/)
  t.match(await select({}, { mode: 'fixed-percent', value: '34' }), /^..$/)
  t.match(await select({}, { mode: 'random-max-percent', value: 33 }), /^.?$/)
})

test('container-kill restarts a container', async (t) => {
  await cluster.apply(pod('victim'))
  await waitFor('pod/victim', 'Ready')
  const kill = (name) => chaos.inject({ type: 'container-kill', ...named('victim'), containerNames: name })
  await t.rejects(kill('typo'), { code: 'InjectionFailed', message: /no container "typo"/ })
  const plan = (more) => ({ name: 'p', duration: '1ms', steps: [{ fault: { type: 'container-kill', containerNames: 'typo', ...more } }] })
  await t.rejects(run(plan(named('victim'))), {
    code: 'InvalidPlan',
    message: /default\/victim: .*no container "typo"; its containers: app/,
  })
  await t.rejects(run(plan({ selector: { fieldSelectors: { 'spec.typo': 'x' } } })), { code: 'InvalidPlan', message: /spec.typo/ })
  await kill('app')
  const { status } = await waitFor('pod/victim', ({ status }) => status.containerStatuses[0].restartCount === 1)
  t.ok(status.containerStatuses[0].lastState.terminated)
})

test('an applied PodChaos fails the pods of its own namespace until it is deleted', async (t) => {
  await chaos.install()
  const object = mesh(
    'PodChaos',
    { action: 'pod-failure', mode: 'all', selector: { labelSelectors: { tier: 'x' } } },
    { namespace: 'shop' },
  )
  await cluster.apply(['shop', 'default'].map((namespace) => pod('d', { namespace, labels: { tier: 'x' } })))
  await waitFor('pod/d', 'Ready', 'shop')
  await cluster.apply(object)
  const { status } = await waitFor('podchaos/x', 'AllInjected', 'shop')
  t.same(
    status.experiment.containerRecords.map(({ id }) => id),
    ['shop/d'],
  )
  await waitFor('pod/d', ({ status }) => /pod-failure/.test(status.containerStatuses[0].state.waiting?.message), 'shop')
  await cluster.delete(object)
  await waitFor('pod/d', 'Ready', 'shop')
})

test("a Schedule in a Workflow kills a StatefulSet's pod", async (t) => {
  await cluster.apply(workload('StatefulSet', 'db', 1))
  await waitFor('statefulset/db', ({ status }) => status?.availableReplicas === 1)
  const schedule = { schedule: '@every 1s', type: 'PodChaos', podChaos: { action: 'pod-kill', ...named('db-0') } }
  const result = await run(mesh('Workflow', { entry: 's', templates: [{ name: 's', templateType: 'Schedule', deadline: '3s', schedule }] }))
  t.same([result.verdict.reasons, injected(result)[0].actors], [[], ['default/db-0']])
})

test('node faults', async (t) => {
  const state = async () => (await cluster.actors()).find(({ name }) => name === 'kubelet-node-2').state
  await t.rejects(chaos.inject({ type: 'node-stop', nodes: 'node-9' }), /matches no node/)
  const { id } = await chaos.inject({ type: 'node-stop', nodes: 'node-2' })
  t.equal(await state(), 'stopped')
  const idle = await chaos.inject({ type: 'node-partition', nodes: 'node-2' })
  t.equal(await chaos.heal(idle.id), 0, 'a stopped node has no messages to block')
  t.same(await chaos.healAll(), [id])
  t.equal(await state(), 'running')
  const partition = await chaos.inject({ type: 'node-partition', nodes: 'node-2' })
  await cluster.apply([pod('cut', {}, { nodeName: 'node-2' }), pod('free', {}, { nodeName: 'node-1' })])
  await waitFor('pod/free', 'Ready')
  t.notOk((await client.get('pod/cut')).status.containerStatuses)
  t.ok((await chaos.heal(partition.id)) > 0)
  await waitFor('pod/cut', 'Ready')
})

t.test('a pod is down for as long as its node is stopped, whatever its status says', async (t) => {
  await cluster.apply([pod('stranded', {}, { nodeName: 'node-2' }), pod('spared', {}, { nodeName: 'node-1' })])
  for (const name of ['stranded', 'spared']) await waitFor(`pod/${name}`, 'Ready')
  const plan = { name: 'p', duration: '4s', stableFor: 0, steps: [{ fault: { type: 'node-stop', nodes: 'node-2' } }] }
  const { application, steps } = await chaos.run(plan, { workload: false }).result
  const outagesOf = (name) => application.workloads.find(({ workload }) => workload === `Pod default/${name}`)?.outages
  const [{ fromMs, toMs, ongoing }] = outagesOf('stranded')
  t.ok(toMs - fromMs >= steps[0].inForceMs, `${toMs - fromMs} ms`)
  t.same([ongoing, outagesOf('spared')], [undefined, undefined])
})
