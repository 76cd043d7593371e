/** No call ignores an option in silence. */
import t from 'tap'
import { startDashboard } from '../../src/entry/dashboard.js'
import { leaveCluster } from '../../src/entry/join.js'
import { simulate } from '../../src/entry/sim.js'
import { openImageStore } from '../../src/index.js'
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
    [() => cluster.apply(configMap('refused'), { dryrun: true }), /dryrun must be spelled dryRun/],
    [() => client.list('pods', { labelSelector: { app: 'web' } }), /labelSelector is an object, it must be a string/],
    [() => client.get('cm/kept', { signal: new AbortController() }), /signal is an object, it must be an AbortSignal/],
    [() => cluster.delete(configMap('kept'), { wait: 'false' }), /wait is "false"/],
    [() => cluster.reset(undefined, { dryRun }), /cluster.reset\(\): dryRun is not supported/],
    [() => cluster.chaos.inject({ type: 'kill', actors: 'apiserver' }, { dryRun }), /dryRun is not supported/],
    [() => images.prune({ dryRun }), /images.prune\(\): dryRun is not supported/],
    [() => cluster.kill('apiserver', { dryRun }), /cluster.kill\(\): dryRun is not supported/],
    [() => cluster.store.defragment({ dryRun }), /dryRun is not supported/],
    [() => leaveCluster({ dataDir: 'none', dryRun }), /leaveCluster\(\): dryRun is not supported/],
    [() => startDashboard(cluster, { signal: 1 }), /signal is 1/],
  ])
    await t.rejects(call(), { code: 'InvalidOption', message }, String(call))
  t.throws(() => cluster.journal({ kind: 'events' }), { code: 'InvalidOption', message: /one of log, event/ })
  await t.rejects(client.get('cm/refused'), { code: 'NotFound' })
})

t.test('an unknown option is a warning, and the call goes on', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  await client.list('configmaps', { namespace: undefined, signal: null, labelSelector: '' })
  await Promise.all(['a'].map(cluster.diagnostics))
  t.same(warnings(), [])
  await client.list('configmaps', { labels: { app: 'none' } })
  await cluster.waitFor('cm/kept', 'exists', { timeout: 1 })
  await client.get('cm/kept', 'kube-system')
  await cluster.diagnostics({ timeoutMs: 1 })
  await t.rejects(simulate('none', { mutant: ['a'] }), { message: /none/ })
  t.match(
    warnings().map(({ args }) => args),
    [
      [/^Unknown option "labels" of cluster.client.list\(\) is ignored.*labelSelector/, 'TroupeWarning', 'TROUPE_UNKNOWN_OPTION'],
      [/"timeout" of cluster.waitFor\(\).*Did you mean "timeoutMs"/],
      [/options of cluster.client.get\(\) are ignored: "kube-system" is not an object/],
      [/"timeoutMs" of cluster.diagnostics\(\).*Valid options: none/],
      [/"mutant" of simulate\(\).*Did you mean "mutants"/],
    ],
  )
})
