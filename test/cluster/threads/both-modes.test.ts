/** Kills, faults, waits and reports behave alike on threads and in the simulator. */

import { CoreV1Api, KubeConfig, Watch } from '@kubernetes/client-node'
import t from 'tap'
import { inBothModes } from '../../support/both-modes.js'
import { until } from '../../support/cluster.js'
import { configMap, deployment, podSpec, widget, widgetCrd } from '../../support/manifests.js'

t.setTimeout(300_000)
const { test, onThreads, cluster, client, pods } = await inBothModes(t, { nodes: 1, runtime: 'sim' })
const pod = (name, spec = {}, annotations = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations }, spec: podSpec(spec) })
const job = (name, annotations = {}) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { template: { metadata: { annotations }, spec: podSpec({ restartPolicy: 'Never' }) } },
})
const containerOf = async (name) => (await client.get(`pod/${name}`)).status.containerStatuses[0]
const errorOf = (call) =>
  call.then(
    () => new Error('it did not fail'),
    (error) => error,
  )

async function replaceKubelet() {
  await cluster.kill('kubelet-node-1')
  await cluster.restart('kubelet-node-1')
  await cluster.settled()
}

test('a container and its log outlive their kubelet, but not their node', async (t) => {
  await cluster.apply(pod('web'))
  await cluster.waitFor('pod/web', 'Ready')
  await pods.writeLog('web', 'before')
  const before = await containerOf('web')
  await replaceKubelet()
  t.match(await containerOf('web'), { containerID: before.containerID, restartCount: 0, ready: true, state: before.state })
  t.match(await client.logs('pod/web'), /started\nbefore\n$/)
  await cluster.nodes.stop('node-1')
  await cluster.nodes.start('node-1')
  const { status } = await cluster.waitFor('pod/web', ({ status }) => status.containerStatuses[0].restartCount === 1)
  t.not(status.containerStatuses[0].containerID, before.containerID)
})

test("a container ends on time, whatever its kubelet does, and follows the cluster's clock", async (t) => {
  await cluster.apply([job('long', { 'troupe.dev/run-seconds': '3600' }), pod('gone')])
  const [{ metadata }] = await cluster.waitFor('pods', 'Running', { labelSelector: 'job-name=long' })
  await cluster.delete(pod('gone'))
  await cluster.clock.advance('40m')
  await replaceKubelet()
  t.match(await containerOf(metadata.name), { restartCount: 0, state: { running: Object } })
  await cluster.clock.advance('21m')
  t.match(await cluster.waitFor('job/long', 'Complete'), { status: { succeeded: 1, failed: undefined } })
})

test('sleep() lets time pass', async (t) => {
  const before = cluster.clock.now()
  await cluster.clock.sleep('150ms')
  t.ok(cluster.clock.now() - before >= 148)
  for (const duration of ['soon', -1, '2d']) await t.rejects(cluster.clock.sleep(duration), { code: 'InvalidOption' })
  await t.rejects(cluster.clock.sleep('1h', { signal: AbortSignal.abort() }), { code: 'Aborted' })
})

test('a wait for a state that has passed ends at once', async (t) => {
  const never = { timeoutMs: 3_600_000 }
  await cluster.apply(job('quick'))
  await cluster.waitFor('job/quick', 'Complete')
  const [{ metadata }] = await client.list('pods')
  const passed = { code: 'WaitTimeout', message: `Pod ${metadata.name} has already finished as Succeeded, so it cannot become` }
  for (const condition of ['Running', 'condition=Ready', 'Failed']) {
    await t.rejects(cluster.waitFor(`pod/${metadata.name}`, condition, never), passed)
    await t.rejects(cluster.waitFor('pods', condition, { ...never, labelSelector: 'job-name=quick' }), passed)
  }
  await t.rejects(cluster.waitFor('job/quick', 'Failed', never), {
    message: 'Job quick has already finished as Complete, so it cannot become Failed',
  })
  await t.rejects(
    cluster.waitFor('job/quick', () => false, { timeoutMs: 500 }),
    { message: /timed out.*\nJob quick has already finished/ },
  )
  t.ok(await cluster.waitFor(`pod/${metadata.name}`, 'Ready=False'))
})

test('a wait goes on if the owner may replace the finished pod', async (t) => {
  const [owner] = await cluster.apply(configMap('owner'))
  const owned = pod('again', { restartPolicy: 'Never' }, { 'troupe.dev/exit-code': '1' })
  owned.metadata.ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata.uid, controller: true }]
  await cluster.apply(owned)
  await cluster.waitFor('pod/again', 'Failed')
  const waiting = cluster.waitFor('pod/again', 'Ready')
  await cluster.settled()
  await cluster.delete(owned)
  await cluster.apply(pod('again'))
  t.ok(await waiting)
})

test('a wait with a selector goes on while the finished pod of a deleted Job is being collected', async (t) => {
  await cluster.apply(job('twice'))
  await cluster.waitFor('job/twice', 'Complete')
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: 'garbage-collector-controller' })
  await cluster.delete(job('twice'))
  await cluster.apply(job('twice', { 'troupe.dev/run-seconds': '3600' }))
  const selected = { labelSelector: 'job-name=twice' }
  await t.rejects(cluster.waitFor('pods', 'Running', { ...selected, timeoutMs: 500 }), { message: 'timed out' })
  await cluster.chaos.heal(id)
  t.equal((await cluster.waitFor('pods', 'Running', selected)).length, 1)
})

test('api-error returns any error status, with its usual reason', async (t) => {
  for (const [code, reason] of Object.entries({ 400: 'BadRequest', 404: 'NotFound', 422: 'Invalid', 502: 'RequestFailed' })) {
    await cluster.chaos.inject({ type: 'api-error', code: Number(code), times: 1, requests: { verb: 'create', resource: 'configmaps' } })
    await t.rejects(client.create(configMap('a')), { code: reason, details: { code: Number(code) } })
  }
  for (const code of [200, 600, 404.5, 'x'])
    await t.rejects(cluster.chaos.inject({ type: 'api-error', code, requests: {} }), { code: 'InvalidPlan' })
})

test('a ServiceAccount is spelled as for kubeconfigFor()', async (t) => {
  const inject = (requests, more) => cluster.chaos.inject({ type: 'api-error', code: 500, requests, optional: true, ...more })
  await inject({ serviceAccount: ['shop/operator', 'builder'] })
  t.same(cluster.chaos.active().faults[0].fault.requests, {
    user: ['system:serviceaccount:shop:operator', 'system:serviceaccount:default:builder'],
  })
  await t.rejects(inject({ user: 'default/operator' }), { code: 'InvalidPlan', message: 'Write serviceAccount: "default/operator"' })
  for (const requests of [{ serviceAccount: 'a/b/c' }, { serviceAccount: 'system:serviceaccount:a:b' }, { serviceAccount: 'a', user: 'b' }])
    await t.rejects(inject(requests), { code: 'InvalidPlan' })
  await t.rejects(inject({ user: 'a' }, { optional: 'yes' }), { code: 'InvalidPlan' })
  await t.resolves(inject({ user: 'https://issuer.example/path#ann' }))
})

test('a report names the active faults, and a custom resource that nobody watches', async (t) => {
  await cluster.apply([widgetCrd(), widget('w')])
  const { id } = await cluster.chaos.inject({ type: 'api-error', code: 500, requests: { verb: 'create', resource: 'configmaps' } })
  const line = (ending) => new RegExp(`Active faults:\n  ${id}: reject the requests of .*500.*configmaps.*, which ${ending}`)
  t.match(await cluster.diagnostics(), line('has not taken effect'))
  await t.rejects(client.create(configMap('wanted')))
  t.match(await cluster.diagnostics(), line('has taken effect'))
  t.match((await errorOf(cluster.waitFor('configmap/wanted', 'exists', { timeoutMs: 300 }))).message, line('has taken effect'))
  await cluster.chaos.heal(id)
  const { message } = await errorOf(cluster.waitFor('widget/w', 'Ready', { timeoutMs: 300 }))
  t.match(message, /No client watches widgets\./)
  t.notMatch(message, /Active faults/)
})

test("a rollout survives the kill of the store's leader, and a plan", async (t) => {
  await cluster.apply(deployment('web', 2))
  const { leader } = await cluster.store.status()
  t.same((await cluster.chaos.inject({ type: 'kill', actors: 'store-replica', pick: 'leader' })).actors, [leader])
  await cluster.waitFor('deployment/web', 'Available')
  const run = cluster.chaos.run({ name: 'p', duration: '1s', steps: [{ fault: { type: 'kill', actors: 'scheduler' } }] })
  const types = []
  for await (const { type } of run) types.push(type)
  t.ok(types.includes('injected'))
  t.equal((await run.result).verdict.outcome, 'passed')
  t.match(await cluster.status(), { state: 'running' })
})

onThreads('a report shows what an operator watches and has sent, and a fault selects it by its ServiceAccount', async (t) => {
  await cluster.apply([widgetCrd(), widget('w'), { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'operator' } }])
  const operator = new KubeConfig()
  operator.loadFromString(await cluster.kubeconfigFor({ serviceAccount: 'default/operator' }))
  await cluster.chaos.inject({ type: 'api-error', code: 500, requests: { serviceAccount: 'default/operator', verb: 'write' } })
  await t.rejects(operator.makeApiClient(CoreV1Api).createNamespacedConfigMap({ namespace: 'default', body: configMap('a') }), {
    code: 500,
  })
  const reportOf = async () => (await errorOf(cluster.waitFor('widget/w', 'Ready', { timeoutMs: 300 }))).message
  t.match(
    await reportOf(),
    /:default:operator\) watches nothing\n.*last sent create configmaps in default: 500\n {2}No client watches widgets/,
  )
  const config = new KubeConfig()
  config.loadFromString(cluster.kubeconfig)
  let resolve = () => {}
  const added = new Promise((done) => (resolve = done))
  const path = `/apis/${widget('w').apiVersion}/namespaces/default/widgets`
  const watch = await new Watch(config).watch(path, { fieldSelector: 'metadata.name=w' }, resolve, () => {})
  await added
  const watched = await reportOf()
  t.match(watched, /watches widgets\.\S+ in default with metadata.name=w/)
  t.notMatch(watched, /No client watches/)
  watch.abort()
  await until('the watch has ended', async () => (await reportOf()).includes('No client watches'))
})
