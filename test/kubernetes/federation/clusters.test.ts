/** A hub and three embedded members. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'
import { configMap, deployment, override, propagate, weighted } from '../../support/federation.js'

t.setTimeout(300_000)
const directory = mkdtempSync(join(tmpdir(), 'troupe-federation-'))
const small = { runtime: 'sim', replicas: 1, spares: 0, sharedThreads: ['controller'] }
const member = (name) => createCluster({ ...small, nodes: 1, dataDir: join(directory, name) })
const startHub = () => createCluster({ ...small, federation: { failureThresholdMs: 2000 }, dataDir: join(directory, 'hub') })
let [hub, a, b, c] = await Promise.all([startHub(), ...['a', 'b', 'c'].map(member)])
t.teardown(async () => {
  await Promise.all([hub, a, b, c].map((cluster) => cluster.stop()))
  rmSync(directory, { recursive: true, force: true })
})

const web = deployment('web', 12)
const runs = (cluster, count) =>
  cluster.waitFor(
    'deployment/web',
    ({ spec, status }) => spec.replicas === count && status.replicas === count && status.readyReplicas === count,
  )
const exists = (cluster, ref) => cluster.waitFor(ref, () => true)
const reports = (name, pattern) => hub.waitFor(`resourcebinding/${name}`, ({ status }) => pattern.test(JSON.stringify(status?.conditions)))

await t.test('joining', async (t) => {
  const { federation } = hub
  for (const [name, { kubeconfig }] of Object.entries({ a, b })) t.match(await federation.join(name, { kubeconfig }), { name, ready: true })
  for (const [name, kubeconfig, code, message] of [
    ['a', c.kubeconfig, 'AlreadyExists', /another cluster/],
    ['x', a.kubeconfig, 'AlreadyExists', /already the member "a"/],
    ['x', hub.kubeconfig, 'InvalidOption', /hub's own/],
    ['X', c.kubeconfig, 'InvalidOption', /lower-case/],
    ['x', a.kubeconfig.replace(a.server, c.server), 'MemberUnreachable', /certificate/],
    ['x', c.kubeconfig.replace('"client-key-data"', '"exec"'), 'FileUnusable', /"exec" is not supported/],
    ['x', c.kubeconfig.replace(/("client-key-data": *")/, '$1!'), 'FileUnusable', /client-key-data: must be base64/],
    ['x', c.kubeconfig.replace('"current-context"', '"other"'), 'FileUnusable', /current-context: is not set/],
  ])
    await t.rejects(federation.join(name, { kubeconfig }), { code, message })
  await federation.join('c', { kubeconfig: c.kubeconfigPath })
  t.match(await federation.join('c', { kubeconfig: c.kubeconfig, labels: { zone: 'z' } }), { labels: { zone: 'z' } })
  t.equal((await federation.members()).length, 3)
})

await t.test('unsupported fields are refused by name', async (t) => {
  for (const [spec, message] of [
    [{ propagateDeps: true }, /propagateDeps is not supported/],
    [{ failover: { application: {} } }, /failover is not supported/],
    [{ placement: { spreadConstraints: [{ maxGroups: 1 }] } }, /spreadConstraints is not supported/],
    [{ placement: { replicaScheduling: { replicaDivisionPreference: 'Aggregated' } } }, /replicaDivisionPreference: Unsupported value/],
  ])
    await t.rejects(hub.client.create(propagate('bad', [web], spec)), { code: 'Invalid', message })
  await hub.apply(propagate('scoped', [{ apiVersion: 'v1', kind: 'Node' }]))
  await until('a warning', async () =>
    (await hub.client.list('events')).some(({ message }) => /Node in v1: it is not namespaced/.test(message)),
  )
})

await t.test('a Deployment is divided, overridden and kept in place', async (t) => {
  const canary = override('canary', [web], 'b', { imageOverrider: [{ component: 'Tag', operator: 'replace', value: '2' }] })
  await hub.apply([canary, web, propagate('web', [web], weighted({ a: 1, b: 2, c: 3 }))])
  const copies = await Promise.all([runs(a, 2), runs(b, 4), runs(c, 6), runs(hub, 12)])
  t.same(
    copies.map(({ spec }) => spec.template.spec.containers[0].image),
    ['app:1', 'app:2', 'app:1', 'app:1'],
  )
  t.same(await hub.client.list('pods'), [])
  await a.client.patch('deployment/web', { spec: { replicas: 0 } })
  await b.client.delete('deployment/web')
  await Promise.all([runs(a, 2), runs(b, 4)])
  const broken = override('broken', [web], 'a', { plaintext: [{ operator: 'remove', path: '/spec/no/field' }] })
  await hub.apply(broken)
  await reports('web-deployment', /a: OverridePolicy broken: cannot remove/)
  await hub.delete(broken)
  await reports('web-deployment', /FullyAppliedSuccess/)
})

await t.test('a member is lost and comes back', async (t) => {
  const doomed = configMap('doomed', {})
  await hub.apply([doomed, propagate('doomed', [doomed])])
  await exists(c, 'configmap/doomed')
  const { uid } = (await c.client.get('deployment/web')).metadata
  await c.stop()
  await Promise.all(['cluster', 'binding', 'execution'].map((name) => hub.kill(`federation-${name}`)))
  await Promise.all([runs(a, 4), runs(b, 8)])
  await runs(hub, 12)
  await t.rejects(hub.federation.unjoin('c'), { code: 'MemberUnreachable' })
  await hub.delete(doomed)
  await a.waitFor('configmap/doomed', 'deleted')
  await hub.stop()
  ;[hub, c] = await Promise.all([startHub(), member('c')])
  await Promise.all([
    runs(a, 2),
    runs(b, 4),
    c.waitFor('configmap/doomed', 'deleted'),
    hub.waitFor('resourcebinding/doomed-configmap', 'deleted'),
  ])
  t.equal((await runs(c, 6)).metadata.uid, uid, 'its Deployment was not recreated')
})

await t.test('replicas leave a member only when their replacements are available', async (t) => {
  await a.client.patch('node/node-1', { spec: { unschedulable: true } })
  await hub.apply(propagate('web', [web], weighted({ a: 2, b: 1 })))
  await hub.waitFor('deployment/web', ({ status }) => status.replicas === 18)
  t.match(await c.client.get('deployment/web'), { spec: { replicas: 6 } })
  await a.client.patch('node/node-1', { spec: { unschedulable: false } })
  await Promise.all([runs(a, 8), c.waitFor('deployment/web', 'deleted')])
})

await t.test("a member's own object is changed only with Overwrite", async (t) => {
  const template = configMap('taken', { from: 'hub' })
  const [own] = await a.apply(configMap('taken', { from: 'member' }))
  await hub.apply([template, propagate('taken', [template])])
  await reports('taken-configmap', /a: ConfigMap default\/taken already exists/)
  await hub.delete(template)
  await hub.waitFor('work/default.taken-configmap', 'deleted', { namespace: 'karmada-es-a' })
  t.same(await a.client.get('configmap/taken'), own)
  await hub.apply([template, propagate('taken', [template], { conflictResolution: 'Overwrite', preserveResourcesOnDeletion: true })])
  await a.waitFor('configmap/taken', ({ data }) => data.from === 'hub')
  await hub.delete(template)
  await a.waitFor('configmap/taken', ({ metadata }) => !metadata.labels?.['karmada.io/managed'])
})

await t.test('a member cannot expire a finished Job, which the hub would run again', async (t) => {
  const template = { spec: { ...web.spec.template.spec, restartPolicy: 'Never' } }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, spec: { ttlSecondsAfterFinished: 0, template } }
  await hub.apply([job, propagate('once', [job])])
  t.equal((await exists(a, 'job/once')).spec.ttlSecondsAfterFinished, undefined)
  const warning = async () => (await hub.client.list('events')).find(({ reason }) => reason === 'FieldNotPropagated')
  t.match(await until('a warning', warning), { involvedObject: { name: 'once' }, message: /ttlSecondsAfterFinished/ })
  await hub.delete(job)
})

await t.test('a custom resource waits for its definition, and survives the removal of a version', async (t) => {
  const schema = { openAPIV3Schema: { type: 'object' } }
  const versions = (served) => [
    { name: 'v1', served, storage: false, schema },
    { name: 'v2', served: true, storage: true, schema },
  ]
  const spec = { group: 'example.com', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions: versions(true) }
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec,
  }
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } }
  const onlyA = { placement: { clusterAffinity: { exclude: ['b', 'c'] } } }
  await hub.apply([definition, widget, propagate('widget', [widget], onlyA)])
  await until('a warning', async () => (await hub.client.list('events')).some(({ message }) => /does not serve Widget/.test(message)))
  await a.apply(definition)
  const { uid } = (await exists(a, 'widget/w')).metadata
  await hub.client.patch(definition, { spec: { versions: versions(false) } })
  await hub.restart('federation-binding')
  await until('a warning', async () => (await hub.client.list('events')).some(({ message }) => /the hub does not serve it/.test(message)))
  const next = { ...widget, apiVersion: 'example.com/v2', metadata: { name: 'w', labels: { new: 'yes' } } }
  await hub.apply([next, propagate('widget', [next], onlyA)])
  t.match(await a.waitFor('widget/w', ({ metadata }) => metadata.labels.new === 'yes'), { metadata: { uid } })
})

await t.test('objects outlive their policy, and go with unjoin', async (t) => {
  await hub.client.delete('propagationpolicy/web')
  await reports('web-deployment', /NoPolicy/)
  await Promise.all([hub.federation.unjoin('a'), hub.federation.unjoin('b', { keepResources: true })])
  await t.rejects(a.client.get('deployment/web'), { code: 'NotFound' })
  t.match(await b.client.get('deployment/web'), { spec: { replicas: 4 } })
  await hub.waitFor('secret/a', 'deleted', { namespace: 'karmada-cluster' })
  t.same(
    (await hub.actors()).filter(({ lastExit }) => lastExit?.type === 'crashed'),
    [],
  )
})
