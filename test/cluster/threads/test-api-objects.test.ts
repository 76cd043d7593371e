/** cluster.pods, discovery, raw requests and client-node's models, on threads and in the simulator. */
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node'
import t from 'tap'
import { inBothModes } from '../../support/both-modes.js'
import { configMap, deployment, widgetCrd } from '../../support/manifests.js'

t.setTimeout(300_000)
const container = (name, more = {}) => ({ name, image: 'app', command: ['sleep', 'infinity'], ...more })
const pod = (name, spec = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [container('main')], ...spec } })
const job = (name, spec = {}) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { template: { spec: pod('', { restartPolicy: 'Never' }).spec }, ...spec },
})
const { test, onThreads, cluster, client, pods } = await inBothModes(t, { nodes: 1, runtime: 'sim', replicas: 1 })
const twoContainers = pod('crash', { containers: [container('main'), container('side')] })
const init = pod('init', {
  restartPolicy: 'Never',
  initContainers: [container('sidecar', { restartPolicy: 'Always' }), container('first')],
})
const statusOf = async (name, i = 0) => (await client.get(`pod/${name}`)).status.containerStatuses[i]

test('a crashed container restarts, and keeps its previous log', async (t) => {
  await cluster.apply(twoContainers)
  await pods.writeLog('crash', 'one\ntwo\n', { container: 'side' })
  await pods.writeLog('crash', 'three', { container: 'side' })
  t.equal(await client.logs('crash', { container: 'side', tailLines: 2 }), 'two\nthree\n')
  t.equal(await client.logs('crash', { container: 'side', tailLines: 0 }), '')
  await pods.crash('pod/crash', { container: 'side', reason: 'OOMKilled' })
  t.match(JSON.stringify(await statusOf('crash', 1)), /"exitCode":137/, 'the API shows it when the call resolves')
  await cluster.waitFor('pod/crash', 'jsonpath={.status.containerStatuses[1].restartCount}=1')
  t.match(await statusOf('crash', 1), { lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } } })
  t.equal((await statusOf('crash')).restartCount, 0)
  t.equal(await client.logs('crash', { container: 'side', previous: true }), 'side of crash started\none\ntwo\nthree\n')
})

test('a test sets the termination message', async (t) => {
  const fallback = container('main', { terminationMessagePolicy: 'FallbackToLogsOnError' })
  await cluster.apply(['given', 'logged', 'result'].map((name) => pod(name, { restartPolicy: 'Never', containers: [fallback] })))
  const messageOf = async (name) => (await statusOf(name)).state.terminated.message
  await pods.crash('given', { message: `${'x'.repeat(5000)}end` })
  t.match(await messageOf('given'), /^x{4093}end$/)
  await pods.writeLog('logged', 'line\n'.repeat(100))
  await pods.crash('logged')
  t.equal(await messageOf('logged'), 'line\n'.repeat(80))
  await pods.finish('result', { message: '42' })
  t.equal(await messageOf('result'), '42')
})

test('readiness overrides a probe, until the container restarts', async (t) => {
  await cluster.apply(
    pod('probed', { containers: [container('main', { readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 20 } })] }),
  )
  await pods.setReady('probed', false)
  await cluster.clock.advance('30s')
  await pods.writeLog('probed', 'the probe would have passed')
  await cluster.checkpoint()
  t.equal((await statusOf('probed')).ready, false)
  await pods.setReady('probed', true)
  t.equal((await statusOf('probed')).ready, true)
  await pods.setReady('probed', false)
  await pods.crash('probed')
  await cluster.waitFor('pod/probed', 'jsonpath={.status.containerStatuses[0].restartCount}=1')
  await cluster.clock.advance('30s')
  await cluster.waitFor('pod/probed', 'Ready')
})

test('controllers see an unready pod, and a reset undoes it', async (t) => {
  await cluster.apply([deployment('web', 1), twoContainers])
  await pods.writeLog('crash', 'before')
  await cluster.waitFor('deployment/web', 'condition=Available')
  const before = await cluster.checkpoint()
  const [web] = await client.list('pods', { labelSelector: 'app=web' })
  await pods.setReady(web, false)
  await pods.writeLog(web, 'left over')
  await cluster.waitFor('deployment/web', 'condition=Available=false')
  const untouched = await client.get('pod/crash')
  await cluster.reset(before)
  t.equal((await statusOf(web.metadata.name)).ready, true)
  t.notMatch(await client.logs(web), /left over/)
  t.equal((await client.get('pod/crash')).metadata.uid, untouched.metadata.uid, 'a pod that was changed before the checkpoint stays')
})

test('Jobs finish and fail', async (t) => {
  await cluster.apply([job('twice', { completions: 2 }), job('doomed', { backoffLimit: 0 }), init])
  await Promise.all([pods.finish('job/twice'), pods.finish('init')])
  t.equal((await client.get('job/twice')).status.succeeded, 2)
  t.equal((await client.get('pod/init')).status.phase, 'Succeeded')
  await cluster.waitFor('job/doomed', 'jsonpath={.status.ready}=1')
  const [doomed] = await client.list('pods', { labelSelector: 'job-name=doomed' })
  await pods.crash(doomed, { exitCode: 3 })
  await cluster.waitFor('job/doomed', 'Failed')
  t.equal((await statusOf(doomed.metadata.name)).state.terminated.exitCode, 3)
  await t.rejects(pods.finish('job/doomed'), { code: 'BadRequest', message: /the Job has failed/ })
})

test('bad input names its cause', async (t) => {
  await cluster.apply([deployment('web', 1), twoContainers, init])
  await pods.finish('init')
  for (const [call, code, message] of [
    [() => pods.crash('none'), 'NotFound', /"none" not found/],
    [() => pods.crash('deployment/web'), 'InvalidOption', /Name one of its pods/],
    [() => pods.crash('crash', { container: 'x' }), 'InvalidOption', /its containers are: main, side/],
    [() => pods.crash('crash', { exitCode: 0 }), 'InvalidOption', /finish\(\)/],
    [() => pods.crash('init'), 'BadRequest', /has ended/],
    [() => pods.setReady('crash'), 'InvalidOption', /true or false/],
    [() => pods.setReady('init', true, { container: 'first' }), 'InvalidOption', /no readiness/],
    [() => pods.writeLog('crash', 'x'.repeat(2 ** 20 + 1)), 'InvalidOption', /at most/],
    [() => pods.finish('crash'), 'InvalidOption', /restartPolicy is Always/],
    [() => cluster.waitFor('pod/none', '{.status.phase}'), 'InvalidOption', /jsonpath=/],
    [() => cluster.waitFor('pod/crash', 'jsonpath={.spec.containers[*].name}=a'), 'InvalidOption', /matches 2 values/],
    [() => cluster.waitFor('pdo/a', 'delete'), 'UnknownResource', /pdo/],
    [() => client.create({ metadata: { name: 'a' } }), 'InvalidOption', /apiVersion and a kind/],
    [() => cluster.waitFor({ apiVersion: 'v1', kind: 'Deployment', metadata: { name: 'a' } }, 'delete'), 'UnknownResource', /"v1"/],
    [() => client.raw('/api/v1/namespaces?watch=1&timeoutSeconds=1'), 'InvalidOption', /client.watch/],
    [() => client.raw('/api/v1/secrets', { headers: new Headers({ 'Impersonate-User': 'nobody' }) }), 'InvalidOption', /plain object/],
    [() => client.raw('/api/v1/namespaces/default', { method: 'PATCH', body: new ArrayBuffer(1) }), 'InvalidOption', /Uint8Array/],
    [() => client.raw('version'), 'InvalidOption', /path/],
    [() => client.raw('/api/v1/pods?watch=1'), 'InvalidOption', /client.watch/],
    [() => client.raw('/api/v1/pods', { body: {} }), 'InvalidOption', /set method/],
    [() => client.raw('/api/v1/namespaces/none'), 'NotFound', /GET \/api\/v1\/namespaces\/none/],
    [() => client.raw('/api/v1/secrets', { headers: { 'Impersonate-User': 'nobody' } }), 'Forbidden', /nobody/],
  ])
    await t.rejects(call(), { code, message }, String(call))
})

test('discovery is current', async (t) => {
  const find = async (wanted) => (await client.apiResources()).filter(({ name }) => name === wanted)
  t.same(await find('widgets'), [])
  await client.create(widgetCrd())
  await cluster.waitFor('crd/widgets.example.com', 'Established')
  while ((await find('widgets')).length === 0) await cluster.clock.sleep(50)
  const [deployments] = await find('deployments')
  t.has(deployments, { apiVersion: 'apps/v1', kind: 'Deployment', namespaced: true, shortNames: ['deploy'], categories: ['all'] })
  t.same(deployments.subresources.toSorted(), ['scale', 'status'])
  t.match(await find('horizontalpodautoscalers'), { length: 1, 0: { apiVersion: 'autoscaling/v2' } })
  const versions = await client.apiVersions()
  t.ok(['v1', 'autoscaling/v1', 'example.com/v1'].every((one) => versions.includes(one)))
  t.match((await client.version()).gitVersion, /^v1\.\d+\./)
})

test('raw requests', async (t) => {
  const path = '/api/v1/namespaces/default/configmaps'
  t.equal(await client.raw('/livez'), 'ok')
  await client.raw(path, { method: 'POST', body: configMap('raw', { a: '1' }) })
  await client.raw(`${path}/raw`, { method: 'PATCH', body: { data: { b: '2' } } })
  await client.raw(`${path}/raw`, { method: 'PATCH', body: [{ op: 'remove', path: '/data/a' }] })
  t.same((await client.raw(`${path}/raw`)).data, { b: '2' })
  t.match(await client.raw(`${path}/raw`, { headers: { Accept: 'application/yaml' } }), /^kind: ConfigMap$/m)
  await client.raw(`${path}/raw`, { method: 'DELETE' })
  await cluster.waitFor('cm/raw', 'delete')
  await cluster.waitFor({ apiVersion: 'uninstalled.example.com/v1', kind: 'Service', metadata: { name: 'a' } }, 'delete')
})

onThreads("client-node's models", async (t) => {
  const config = new KubeConfig()
  config.loadFromString(cluster.kubeconfig)
  await cluster.apply(configMap('model', { a: '1' }, { labels: { model: 'yes' } }))
  const [model] = (await config.makeApiClient(CoreV1Api).listNamespacedConfigMap({ namespace: 'default', labelSelector: 'model' })).items
  t.match(model, { kind: undefined, metadata: { creationTimestamp: Date } })
  t.equal((await cluster.waitFor(model, 'create')).kind, 'ConfigMap')
  model.data.a = '2'
  t.same((await client.update(model)).data, { a: '2' })
  await client.delete(model)

  const peers = [{ podSelector: { matchLabels: { app: 'web' } } }]
  const spec = { podSelector: {}, ingress: [{ _from: peers }] }
  const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'a', creationTimestamp: new Date() }, spec }
  t.same((await client.create(policy, { dryRun: true })).spec.ingress, [{ from: peers }])
  t.same((await cluster.apply(policy))[0].spec.ingress, [{ from: peers }])
  t.same(spec.ingress, [{ _from: peers }], 'the argument is unchanged')

  const properties = { _default: { type: 'object', x_kubernetes_preserve_unknown_fields: true, _default: { _enum: 1 } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', properties } } }]
  const crd = { ...widgetCrd(), metadata: { name: 'gadgets.example.com' } }
  const stored = await client.create({ ...crd, spec: { ...crd.spec, names: { plural: 'gadgets', kind: 'Gadget' }, versions } })
  t.same(stored.spec.versions[0].schema.openAPIV3Schema.properties, {
    _default: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, default: { _enum: 1 } },
  })
})

test('a pod on a stopped node cannot be changed', async (t) => {
  await cluster.apply(twoContainers)
  await cluster.waitFor('pod/crash', 'Ready')
  await cluster.nodes.stop('node-1')
  await t.rejects(pods.crash('crash'), { code: 'NotSimulated', message: /"node-1" is stopped/ })
})
