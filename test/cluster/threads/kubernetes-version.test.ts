/** A cluster of an older Kubernetes version, and how its data directory and snapshots move between versions. */

import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { restoreFile } from '../../../src/cli/local-clusters/restore.js'
import { createCluster } from '../../../src/library/index.js'
import { joinCluster } from '../../../src/library/join.js'
import { simulate, sleep } from '../../../src/library/sim.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { newerSamples } from '../../support/newer-samples.js'

t.setTimeout(300_000)
const root = mkdtempSync(join(tmpdir(), 'troupe-versions-'))
process.on('exit', () => rmSync(root, { recursive: true, force: true }))
const dataDir = join(root, 'data')
const small = { runtime: 'sim', nodes: 1, replicas: 1 }
const snapshotOf = (cluster) => writeFile(join(root, `${cluster.kubernetesVersion}.snapshot`), cluster.store.snapshot())
const versionOfNode = async ({ client }, name) => (await client.get(`node/${name}`)).status.nodeInfo.kubeletVersion
const policies = (version) => `/apis/admissionregistration.k8s.io/${version}/mutatingadmissionpolicies`
const runsTaintEviction = async (cluster) => (await cluster.actors()).some(({ name }) => name === 'device-taint-eviction-controller')

function requestsTo(t, cluster) {
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  return api.request
}

function contentsOf(dir) {
  return readdirSync(dir, { recursive: true }).map((name) => {
    const stats = statSync(join(dir, name))
    return [name, stats.mtimeMs, stats.isFile() && readFileSync(join(dir, name), 'base64')]
  })
}

await t.test('a 1.34 cluster reports its version, and runs workloads', async (t) => {
  const kubeApiServer = { 'emulated-version': '1.34', 'runtime-config': 'admissionregistration.k8s.io/v1beta1=true' }
  const cluster = await startCluster(t, { ...small, dataDir, kubeApiServer })
  const request = requestsTo(t, cluster)
  t.match((await request('GET', '/version')).body, { minor: '34', minCompatibilityMinor: '33', gitVersion: 'v1.34.0+troupe' })
  t.equal(await versionOfNode(cluster, 'node-1'), 'v1.34.0')
  t.notOk(await runsTaintEviction(cluster))
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const spec = { selector: { matchLabels: { app: 'web' } }, template }
  await cluster.client.create({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
  await until('the pod is ready', async () => (await cluster.client.get('deployment/web')).status.readyReplicas === 1)
  const policy = {
    metadata: { name: 'kept' },
    spec: {
      matchConstraints: { resourceRules: [{ apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['xs'] }] },
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: '[JSONPatch{op: "remove", path: "/a"}]' } }],
      reinvocationPolicy: 'Never',
    },
  }
  t.equal((await request('POST', policies('v1'), policy)).status, 404)
  t.equal((await request('POST', policies('v1beta1'), policy)).status, 201)
  await snapshotOf(cluster)
})

await t.test('the directory keeps its version, also after an upgrade that could not start', async (t) => {
  const taken = createServer().listen(0, '127.0.0.1')
  t.teardown(() => taken.close())
  await once(taken, 'listening')
  await t.rejects(createCluster({ ...small, dataDir, kubernetesVersion: '1.36', port: taken.address().port }), { code: 'ListenFailed' })
  t.equal((await startCluster(t, { ...small, nodes: 0, dataDir })).kubernetesVersion, '1.34')
})

await t.test('it moves up, and serves its objects in the newer version', async (t) => {
  const cluster = await startCluster(t, { ...small, dataDir, kubernetesVersion: '1.36' })
  t.equal((await requestsTo(t, cluster)('GET', `${policies('v1')}/kept`)).status, 200)
  await until('the node reports 1.36', async () => (await versionOfNode(cluster, 'node-1')) === 'v1.36.0')
  t.ok(await runsTaintEviction(cluster))
  await snapshotOf(cluster)
})

await t.test('it refuses to move down, and nothing changes', async (t) => {
  const before = contentsOf(dataDir)
  await t.rejects(createCluster({ ...small, dataDir, kubernetesVersion: '1.35' }), {
    code: 'DataDirUnusable',
    message: /holds Kubernetes 1.36 and cannot move down to 1.35/,
  })
  t.strictSame(contentsOf(dataDir), before)
})

await t.test('objects of the optional versions of 1.36 become v1 in 1.37, whose controllers then run by default', async (t) => {
  const options = { ...small, dataDir: join(root, 'promoted'), addons: ['metrics'] }
  const samples = (await newerSamples()).slice(0, 4)
  const older = ['v1beta1', 'v1beta1', 'v1beta2', 'v1beta1']
  const pathOf = ({ apiVersion, kind }, version = 'v1') =>
    `/apis/${apiVersion.replace('v1', version)}${kind === 'PodCertificateRequest' ? '/namespaces/default' : ''}/${kind.toLowerCase()}s`
  await t.test('1.36', async (t) => {
    const request = requestsTo(t, await startCluster(t, { ...options, kubeApiServer: { 'runtime-config': 'api/beta=true' } }))
    for (const [i, sample] of samples.entries())
      t.equal((await request('POST', pathOf(sample, older[i]), { ...sample, apiVersion: undefined })).status, 201)
    t.equal((await request('GET', '/apis/metrics.k8s.io/v1/nodes')).status, 404)
  })
  const cluster = await startCluster(t, { ...options, kubernetesVersion: '1.37' })
  const request = requestsTo(t, cluster)
  const get = async (path) => (await request('GET', path)).body
  const [bundle, , rule, migration] = samples
  const hasCondition = (sample, name, type) =>
    until(type, async () => (await get(`${pathOf(sample)}/${name}`)).status?.conditions?.some((one) => one.type === type))
  for (const sample of samples) t.match(await get(`${pathOf(sample)}/sample`), { apiVersion: sample.apiVersion, kind: sample.kind })
  await hasCondition(rule, 'sample', 'EvictionInProgress')
  await request('POST', pathOf(migration), { ...migration, metadata: { name: 'new' } })
  await hasCondition(migration, 'new', 'Succeeded')
  const published = `${pathOf(bundle)}/${(await get(pathOf(bundle))).items.find(({ spec }) => spec.signerName).metadata.name}`
  await request('DELETE', published)
  await until('the bundle is published again', async () => (await get(published)).kind === bundle.kind)

  const projection = { clusterTrustBundle: { name: 'sample', path: 'ca' } }
  const certificate = { podCertificate: { signerName: 'example.com/signer', keyType: 'ED25519', credentialBundlePath: 'key' } }
  for (const [name, source] of Object.entries({ trusting: projection, signed: certificate })) {
    const containers = [{ name: 'c', image: 'i', volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
    const spec = { containers, volumes: [{ name: 'v', projected: { sources: [source] } }] }
    await cluster.client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  }
  await until('the pod runs', async () => (await cluster.client.get('pod/trusting')).status.phase === 'Running')
  await until('the kubelet requests a certificate', async () =>
    (await get(pathOf(samples[1]))).items.some(({ spec }) => spec.podName === 'signed'),
  )
  t.equal((await get('/apis/metrics.k8s.io')).preferredVersion.version, 'v1')
  t.equal((await get('/apis/metrics.k8s.io/v1/nodes')).apiVersion, 'metrics.k8s.io/v1')
  await cluster.reset()
  t.equal((await request('GET', `${pathOf(migration)}/new`)).status, 404)
})

await t.test('a snapshot carries its version, and a joined node takes that of its cluster', async (t) => {
  for (const version of ['1.34', '1.36'])
    await restoreFile(join(root, `${version}.snapshot`), { dataDir: join(root, version), replicas: 1 })
  await t.rejects(createCluster({ ...small, dataDir: join(root, '1.36'), kubernetesVersion: '1.34' }), { code: 'DataDirUnusable' })
  const cluster = await startCluster(t, { ...small, dataDir: join(root, '1.34') })
  t.equal(cluster.kubernetesVersion, '1.34')
  const { server, token, caCertHash } = await cluster.tokens.create()
  const node = await joinCluster({ server, token, caCertHash, runtime: 'sim', nodeName: 'joined' })
  const reported = await versionOfNode(cluster, 'joined').finally(node.stop)
  t.equal(reported, 'v1.34.0')
})

await t.test('a simulated cluster has the version of its scenario', async (t) => {
  let minor: string | undefined
  const run = async ({ client, context: { clock } }) => {
    // An injected fault can fail the request.
    while (!(minor = (await client.raw({ method: 'GET', path: '/version' }).catch(() => ({}))).minor)) await sleep(clock, 100)
  }
  t.match(await simulate({ kubernetesVersion: '1.35', replicas: 1, run }), { outcome: 'passed' })
  t.equal(minor, '35')
  t.match(await simulate({ kubernetesVersion: '1.37', topology: 'cluster', replicas: 1, run: (sim) => sim.settled() }), {
    outcome: 'passed',
  })
  await t.rejects(simulate({ kubernetesVersion: '1.38', run }), { code: 'InvalidScenario' })
})
