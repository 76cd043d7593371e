/** Tests stored objects that cannot be decrypted or decoded, and their unsafe deletion, on Kubernetes 1.37. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { apiOf } from '../../support/cluster.js'
import { expectCrash } from '../../support/crashes.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const gates = { kubernetesVersion: '1.37' }
const secrets = '/api/v1/namespaces/default/secrets'
const key = '/registry/secrets/default/a'
const unsafe = { ignoreStoreReadErrorWithClusterBreakingPotential: true }
const put = (store, key, text) => store.txn({ compare: [], success: [{ type: 'put', key, value: Buffer.from(text) }], failure: [] })

async function start(t, options = {}) {
  const server = await createResourceHarness({ gates, ...options })
  t.teardown(() => server.stop())
  return server
}

await t.test('an object that becomes unreadable fails its own requests until it is deleted', async (t) => {
  const { must, store, watch, crashes } = await start(t)
  await must(201, 'POST', secrets, { metadata: { name: 'a', finalizers: ['example.com/hold'] } })
  const { resourceVersion } = (await must(201, 'POST', secrets, { metadata: { name: 'b' } })).metadata
  const resumed = `${secrets}?watch=1&resourceVersion=${resourceVersion}`
  const open = await watch(resumed)
  const { revision } = await put(store, key, 'hunter2')
  t.notMatch((await must(500, 'GET', `${secrets}/a`)).message, 'hunter2')
  t.match(await open.rest(), { events: { length: 0 }, error: { code: 410 } })
  t.match(await must(500, 'GET', secrets), { reason: 'StorageReadError', message: key, details: { causes: [{ field: key }] } })
  await must(500, 'GET', `${secrets}?watch=1`)
  await must(500, 'PATCH', `${secrets}/a?dryRun=All`, { data: { a: '' } }, patchHeaders('merge'))
  await must(500, 'DELETE', `${secrets}/a`)
  for (const path of [`${secrets}/b`, `${secrets}?fieldSelector=metadata.name%3Db`, '/api/v1/namespaces/other/secrets'])
    await must(200, 'GET', path)
  await must(409, 'DELETE', `${secrets}/b`, unsafe)
  await must(200, 'DELETE', `${secrets}/a`, { ...unsafe, dryRun: ['All'] })
  await must(200, 'DELETE', `${secrets}/a?${new URLSearchParams(unsafe)}`)
  await must(404, 'DELETE', `${secrets}/a`, unsafe)
  t.equal((await must(200, 'GET', secrets)).items.length, 1)
  await must(500, 'GET', `${secrets}?resourceVersion=${revision}&resourceVersionMatch=Exact`)
  t.match(await (await watch(resumed)).rest(), { error: { code: 410 } })
  t.same(crashes, [])
})

await t.test('an object that is repaired during an unsafe delete stays', async (t) => {
  const { must, store } = await start(t)
  await put(store, key, '[]')
  const { txn } = store
  store.txn = async (params) => {
    store.txn = txn
    await put(store, key, '{"kind":"Secret","apiVersion":"v1","metadata":{"name":"a","namespace":"default"}}')
    return store.txn(params)
  }
  await must(409, 'DELETE', `${secrets}/a`, unsafe)
  await must(200, 'GET', `${secrets}/a`)
})

await t.test('a restarted server finds them in a compacted store, and lists at most 100', async (t) => {
  const first = await start(t)
  first.stop()
  for (let i = 0; i < 101; i++) await put(first.store, `${key}${i}`, '')
  await first.store.compact(first.store.revision)
  const { must } = await start(t, { memory: first.store, timeline: first.timeline })
  t.match(await must(500, 'GET', secrets), { message: '(and 99 more)', details: { causes: { 100: { reason: 'FieldValueTooMany' } } } })
})

await t.test('a Service that was never readable frees its own address and node port', async (t) => {
  const services = '/api/v1/namespaces/default/services'
  const service = (name, nodePort, clusterIP) => ({
    metadata: { name },
    spec: { type: 'NodePort', clusterIP, ports: [{ port: 80, nodePort }] },
  })
  const first = await start(t)
  const a = await first.must(201, 'POST', services, service('a', 30001))
  const b = await first.must(201, 'POST', services, service('b', 30002))
  first.stop()
  await put(first.store, '/registry/services/specs/default/a', '')
  await first.store.compact(first.store.revision)
  const { must, ask } = await start(t, { memory: first.store, timeline: first.timeline })
  await must(200, 'DELETE', `${services}/a`, unsafe)
  t.equal((await ask('POST', services, service('c', 30001, a.spec.clusterIP))).code, 201)
  t.equal((await ask('POST', services, service('d', 30002))).code, 422)
  t.equal((await ask('POST', services, service('d', 30003, b.spec.clusterIP))).code, 422)
})

await t.test('admission does not take an unreadable webhook configuration for an absent one', async (t) => {
  const { must, store } = await start(t)
  const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/a'
  await put(store, '/registry/validatingwebhookconfigurations/a', '{')
  await must(500, 'GET', path)
  t.match((await must(500, 'POST', secrets, { metadata: { name: 'a' } })).message, 'validatingwebhookconfigurations/a')
  await must(200, 'DELETE', path, unsafe)
  await must(404, 'GET', path)
  await must(201, 'POST', secrets, { metadata: { name: 'a' } })
})

await t.test('the option needs its own verb, and means nothing without the gate', async (t) => {
  const decide = ({ verb }) => ({ allowed: verb !== 'unsafe-delete-ignore-read-errors', reason: '' })
  for (const [gatesOff, code] of [
    [[], 403],
    [['AllowUnsafeMalformedObjectDeletion'], 200],
  ]) {
    const { must, ask } = await start(t, { decide, gates: { ...gates, gatesOff } })
    await must(201, 'POST', secrets, { metadata: { name: 'a' } })
    t.equal((await ask('DELETE', `${secrets}/a`, unsafe)).code, code)
  }
})

function withKey(directory, resources, letter) {
  const file = join(directory, 'keys.json')
  const providers = [{ aesgcm: { keys: [{ name: 'k', secret: `${letter.repeat(43)}=` }] } }]
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources: [{ resources, providers }] }),
  )
  const kubeApiServer = { 'encryption-provider-config': file }
  return createCluster({ ...gates, runtime: 'sim', nodes: 1, replicas: 1, dataDir: join(directory, 'data'), kubeApiServer })
}

await t.test('a cluster starts after a key is lost, unless it cannot read its system objects', { timeout: 180_000 }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-lost-key-'))
  let cluster = await withKey(directory, ['secrets', 'configmaps'], 'A')
  t.teardown(() => cluster.stop().then(() => rmSync(directory, { recursive: true, force: true })))
  await apiOf(cluster.kubeconfig).request('POST', secrets, { metadata: { name: 'a' } })
  await cluster.stop()
  cluster = await withKey(directory, ['secrets', 'configmaps'], 'B')
  const api = apiOf(cluster.kubeconfig)
  t.match(await api.request('GET', secrets), { status: 500, text: 'not transformable' })
  t.equal((await api.request('DELETE', `${secrets}/a?${new URLSearchParams(unsafe)}`)).status, 200)
  t.equal((await api.request('GET', secrets)).status, 200)
  await cluster.stop()
  expectCrash(/^apiserver crashed: .*unable to transform key/)
  await t.rejects(withKey(directory, ['*.*'], 'B'), { code: 'StartFailed', message: /unable to transform key/ })
})
