/** No call ignores an option in silence. */
import t from 'tap'
import { startDashboard } from '../../src/library/dashboard.js'
import { connectCluster, formatExplanation, openImageStore } from '../../src/library/index.js'
import { joinCluster, leaveCluster } from '../../src/library/join.js'
import { configMaps, resourceType, simulate } from '../../src/library/sim.js'
import { startCluster } from '../support/cluster.js'
import { configMap, widgetCrd } from '../support/manifests.js'

const cluster = await startCluster(t, { nodes: 0, runtime: 'sim', replicas: 1 })
const { client } = cluster
const dryRun = true

t.test('dryRun returns the result and stores nothing', async (t) => {
  const [kept] = await cluster.apply(configMap('kept', { a: '1' }, { finalizers: ['example.com/hold'] }))
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'dry' } }
  const generated = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'dry-' } }
  const before = await client.list('configmaps')
  const applied = await cluster.apply([configMap('new'), generated, namespace, widgetCrd()], { dryRun })
  t.ok(applied.every(({ metadata }) => metadata.uid))
  t.match(await client.create(configMap('new'), { dryRun }), { metadata: { name: 'new' } })
  t.match(await client.update({ ...kept, data: { a: '2' } }, { dryRun }), { data: { a: '2' } })
  t.match(await client.patch(kept, { data: { a: '3' } }, { dryRun }), { data: { a: '3' } })
  await client.delete(kept, { dryRun })
  await cluster.delete(kept, { dryRun })
  await t.rejects(cluster.apply(configMap('Not Valid'), { dryRun }), { code: 'Invalid' })
  const own = (all) => all.filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
  t.same(own(await client.list('configmaps')), own(before))
  t.same(await client.list('crds'), [])
  await t.rejects(client.get('ns/dry'), { code: 'NotFound' })
})

t.test('fieldManager, force, preconditions and limit take effect', async (t) => {
  const created = await client.create(configMap('owned', { a: '1' }), { fieldManager: 'other' })
  t.match(created.metadata.managedFields, [{ manager: 'other' }])
  await t.rejects(cluster.apply(configMap('owned', { a: '2' }), { force: false }), { code: 'Conflict' })
  await t.rejects(client.delete(created, { preconditions: { uid: 'another' } }), { code: 'Conflict' })
  t.equal((await client.list('clusterroles', { limit: 2 })).length, 2)
})

t.test('a wrong type, or dryRun where it cannot work, is refused before anything happens', async (t) => {
  const images = await openImageStore({ dir: t.testdir() })
  t.teardown(() => images.close())
  for (const [call, message] of [
    [() => client.create(configMap('refused'), { dryRun: 'false' }), /client.create\(\): dryRun is "false", it must be a boolean/],
    [() => cluster.apply(configMap('refused'), { dryrun: true }), /unknown option "dryrun"; did you mean "dryRun"/],
    [() => client.list('pods', { labelSelector: { app: 'web' } }), /labelSelector is an object, it must be a string/],
    [() => client.get('cm/kept', { signal: new AbortController() }), /signal is an object, it must be an AbortSignal/],
    [() => cluster.delete(configMap('kept'), { wait: 'false' }), /wait is "false"/],
    [() => cluster.reset(undefined, { dryRun }), /cluster.reset\(\): unknown option "dryRun"/],
    [() => cluster.chaos.inject({ type: 'kill', actors: 'apiserver' }, { dryRun }), /unknown option "dryRun"/],
    [() => images.prune({ dryRun }), /images.prune\(\): unknown option "dryRun"/],
    [() => cluster.kill('apiserver', { dryRun }), /cluster.kill\(\): unknown option "dryRun"/],
    [() => cluster.store.defragment({ dryRun }), /unknown option "dryRun"/],
    [() => leaveCluster({ dataDir: 'none', dryRun }), /leaveCluster\(\): unknown option "dryRun"/],
    [() => startDashboard(cluster, { signal: 1 }), /signal is 1/],
  ])
    await t.rejects(call(), { code: 'InvalidOption', message }, String(call))
  t.throws(() => cluster.journal({ kind: 'events' }), { code: 'InvalidOption', message: /one of log, event/ })
  await t.rejects(client.get('cm/refused'), { code: 'NotFound' })
})

t.test('an unknown option is refused with the nearest right one, and the call does nothing', async (t) => {
  await client.list('configmaps', { namespace: undefined, signal: null, labelSelector: '' })
  await Promise.all(['a'].map(cluster.diagnostics))
  await cluster.apply(configMap('settings'))
  const remote = await connectCluster({ kubeconfig: cluster.kubeconfig })
  t.teardown(() => remote.close())
  for (const [call, message] of [
    [() => client.delete('cm/settings', { ns: 'other' }), 'cluster.client.delete(): unknown option "ns"; did you mean "namespace"?'],
    [() => remote.client.delete('cm/settings', { ns: 'other' }), 'unknown option "ns"; did you mean "namespace"?'],
    [() => client.delete('cm/settings', 'other'), 'options is "other", it must be an object'],
    [() => client.delete('cm/settings', { preconditions: { id: 'x' } }), 'unknown option "preconditions.id"; valid options: uid'],
    [() => client.list('pods', { selector: 'app=web' }), 'did you mean "labelSelector" or "fieldSelector"?'],
    [() => client.list('pods', { labels: { app: 'web' } }), 'did you mean "labelSelector"?'],
    [() => cluster.waitFor('cm/settings', 'exists', { timeout: 1 }), 'did you mean "timeoutMs"?'],
    [() => cluster.diagnostics({ timeoutMs: 1 }), 'unknown option "timeoutMs"; valid options: none'],
    [() => cluster.nodes.add({ label: {} }), 'did you mean "labels"?'],
    [() => connectCluster({ kubeConfig: 'x' }), 'did you mean "kubeconfig"?'],
    [() => joinCluster({ nodename: 'x' }), 'did you mean "nodeName"?'],
    [() => startDashboard(cluster, { prot: 1 }), 'did you mean "port"?'],
    [() => simulate('none', { mutant: ['a'] }), 'did you mean "mutants"?'],
    [async () => formatExplanation(await cluster.why('cm/settings'), { full: true }), 'unknown option "full"'],
  ])
    await t.rejects(call(), { code: 'InvalidOption', message }, String(call))
  t.match(await client.get('cm/settings'), { metadata: { name: 'settings' } })
})

const pod = (name: string, container = {}, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'app', image: 'nginx', ...container }], ...spec },
})
const misspelled = { readinesProbe: { tcpSocket: { port: 80 } } }
const deprecated = { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }

t.test('a write with a misspelled field is refused', async (t) => {
  const stored = await client.create(pod('right'))
  const containers = [{ ...stored.spec.containers[0], ...misspelled }]
  for (const call of [
    () => client.create(pod('wrong', misspelled)),
    () => cluster.apply(pod('wrong', misspelled)),
    () => cluster.apply({ ...pod('', misspelled), metadata: { generateName: 'wrong-' } }),
    () => client.update({ ...stored, spec: { ...stored.spec, containers } }),
    () => client.patch(stored, { spec: { containers } }),
    () => client.patch(stored, { spec: { containers } }, { type: 'strategic' }),
    () => client.patch(stored, [{ op: 'add', path: '/spec/containers/0/readinesProbe', value: {} }]),
    () => client.patch(stored, { status: { readinesProbe: 1 } }, { subresource: 'status' }),
  ])
    await t.rejects(call(), { message: /readinesProbe/ }, String(call))
  t.equal((await client.list('pods')).length, 1)
})

t.test('a file, folder or text without objects is refused', async (t) => {
  const dir = t.testdir({ 'empty.yaml': '' })
  for (const source of [`${dir}/empty.yaml`, dir, ''])
    await t.rejects(cluster.apply(source), { code: 'InvalidManifest' }, JSON.stringify(source))
  t.strictSame(await cluster.apply([]), [], "a program's list may be empty")
  await t.resolves(cluster.delete([]))
})

t.test("each of the API's warnings is emitted once, in the caller's process", async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  await client.create(pod('first', {}, deprecated))
  await cluster.apply(pod('second', {}, deprecated))
  await client.raw('/api/v1/namespaces/default/configmaps', { method: 'POST', body: { ...configMap('raw'), 'dätä,"': 1 } })
  await client.list('endpoints')
  await cluster.diagnostics()
  const expected = [/beta.kubernetes.io\/os.* deprecated/, 'unknown field "dätä,\\""', /v1 Endpoints is deprecated/]
  t.match(
    warnings.args(),
    expected.map((text) => [text, 'TroupeWarning', 'TROUPE_API_WARNING']),
  )

  const remote = await connectCluster({ kubeconfig: cluster.kubeconfig })
  t.teardown(() => remote.close())
  await remote.apply([pod('third', {}, deprecated), pod('fourth', {}, deprecated)])
  await remote.client.create(pod('fifth', {}, deprecated))
  t.match(warnings.args(), { length: 1, 0: [expected[0]] }, 'a connection has its own warnings')
})

t.test("the simulator's client refuses the same mistakes, and reports warnings", async (t) => {
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', namespace: 'default' } }
  const calm = { name: 'calm', duration: '1s' }
  const create = (sim) => sim.client.create(configMaps, settings)
  const withController = (reconcile) => ({ controllers: { mine: { watches: configMaps, reconcile } }, run: create })
  for (const [scenario, message] of [
    [{ run: (sim) => sim.client.list(configMaps, { selector: 'a=b' }) }, 'client.list(): unknown option "selector"'],
    [{ run: (sim) => sim.client.create(configMaps, { ...settings, date: {} }) }, 'unknown field "date"'],
    [withController((own) => own.delete(configMaps, 'settings', { ns: 'other' })), 'did you mean "namespace"?'],
    [withController(async (_, __, cache) => cache.list(configMaps, { labelSelector: 'a=b' })), 'unknown option "labelSelector"'],
  ])
    t.match(await simulate(scenario, { plan: calm }), { outcome: 'failed', message })
  const patch = (own) => own.patch(configMaps, 'settings', 'merge', { date: {} }, { namespace: 'default' })
  const forSettings = async (own, { name }) => (name === 'settings' ? patch(own) : undefined)
  const other = { ...settings, metadata: { name: 'other', namespace: 'default' } }
  const createBoth = (sim) => sim.client.create(configMaps, other).then(() => create(sim))
  t.match(await simulate({ ...withController(forSettings), run: createBoth }, { plan: calm }), {
    outcome: 'inconclusive',
    unchecked: [/sends an invalid request.*unknown field "date"/],
  })
  const endpoints = resourceType('v1', 'endpoints', 'Endpoints')
  const run = (sim) => sim.client.list(endpoints).then(() => create(sim))
  const reconcile = (own) => own.list(endpoints).then(() => patch(own))
  const { warnings } = await simulate({ ...withController(reconcile), run }, { plan: calm })
  t.match(warnings, [
    /^v1 Endpoints is deprecated/,
    /^Controller "mine": v1 Endpoints is deprecated/,
    /keeps failing.*unknown field "date"/,
  ])
})
