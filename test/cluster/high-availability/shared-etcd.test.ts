/** Several control planes on one real etcd. */
import { X509Certificate } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { grpcClient } from '../../support/etcd-api.js'
import { noTool, realEtcd } from '../../support/real-etcd.js'

t.setTimeout(240_000)
const bare = { runtime: 'sim', nodes: 0, disable: ['controllers', 'scheduler'], spares: 0 }
const mismatch = (message) => ({ code: 'ClusterMismatch', message })

t.test('a shared etcd', { skip: noTool('etcd') }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-ha-'))
  const path = (name) => join(directory, name)
  const etcd = await realEtcd()
  const kv = grpcClient(etcd.endpoint)
  t.teardown(async () => {
    kv.close()
    await etcd.stop()
    rmSync(directory, { recursive: true, force: true })
  })
  const on = (prefix) => ({ store: { etcd: { endpoints: [`http://${etcd.endpoint}`], prefix } } })
  const revision = async () => (await kv.call('etcdserverpb.KV/Range', { key: Buffer.from('x') })).header.revision

  await t.test('its Kubernetes version moves up only on request, and never down', async (t) => {
    const start = (kubernetesVersion) => createCluster({ ...bare, ...on('/versions'), pki: path('versions.json'), kubernetesVersion })
    await (await start('1.35')).stop()
    const before = await revision()
    await t.rejects(start('1.34'), mismatch(/holds Kubernetes 1.35 and cannot move down to 1.34/))
    await t.rejects(start(undefined), mismatch(/holds Kubernetes 1.35. Use --kubernetes-version 1.35/))
    t.equal(await revision(), before, 'nothing was written')
    await (await start('1.36')).stop()
    await t.rejects(start('1.35'), mismatch(/holds Kubernetes 1.36/))
  })

  await t.test('two hosts on the process runtime act as one cluster', async (t) => {
    const shared = { ...on(''), runtime: 'process', pki: path('pki.json') }
    const a = await startCluster(t, { ...shared, dataDir: path('a') })
    t.equal(statSync(shared.pki).mode & 0o777, 0o600)
    const second = (more) => createCluster({ ...shared, dataDir: path('b'), ...more })
    await t.rejects(second({ pki: undefined }), mismatch(/different CA.*--pki/))
    await t.rejects(second({ pki: undefined, takeOver: true }), mismatch(/different CA/))
    await t.rejects(second({ pki: path('typo') }), mismatch(/typo" does not exist/))
    t.notOk(existsSync(path('typo')))
    await t.rejects(second({ nodes: 1 }), mismatch(/node-1 is in use/))
    await t.rejects(second({ kubeApiServer: { 'service-cluster-ip-range': '127.0.8.0/24' } }), mismatch(/Service range/))
    const b = await startCluster(t, { ...shared, dataDir: path('b'), tlsSans: ['lb.example'] })
    t.ok(new X509Certificate(readFileSync(path('b/pki/apiserver.crt'))).checkHost('lb.example'))
    t.notOk(
      (await b.actors()).some(({ role }) => role === 'kubelet'),
      'the second host runs no nodes',
    )

    const apis = [apiOf(a.kubeconfig), apiOf(a.kubeconfig.replace(a.server, b.server))]
    t.teardown(() => apis.map((api) => api.close()))
    const get = async (url) => (await apis[1].request('GET', url)).body
    const core = '/api/v1/namespaces/default'
    const servers = async () => (await get(`${core}/endpoints/kubernetes`)).subsets.length
    await until('both API servers are listed', async () => (await servers()) === 2)
    const rootCa = await get(`${core}/configmaps/kube-root-ca.crt`)

    const created = async () => (await get(`${core}/pods`)).items.length
    const scale = async (replicas) => {
      const labels = { app: 'web' }
      const template = { metadata: { labels }, spec: { nodeSelector: { no: 'node' }, containers: [{ name: 'c', image: 'pause' }] } }
      await b.apply({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec: { replicas, selector: { matchLabels: labels }, template },
      })
      await until(`${replicas} pods exist`, async () => (await created()) === replicas)
    }
    const start = (await get(`${core}/pods`)).metadata.resourceVersion
    await scale(10)

    const service = (i, nodePort) =>
      apis[i % 2].request('POST', `${core}/services`, {
        metadata: { generateName: 's' },
        spec: { type: 'NodePort', ports: [{ port: 8080, nodePort }] },
      })
    const race = await Promise.all([0, 1, 2, 3].map((i) => service(i, 30_077)))
    t.same(race.map(({ status }) => status).sort(), [201, 422, 422, 422], 'a node port is allocated once')

    const holder = async () =>
      (await get('/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager')).spec.holderIdentity
    const first = await holder()
    await a.stop()
    t.not(await holder(), first, 'a host that stops releases its Lease')
    await until('one API server is listed', async () => (await servers()) === 1)
    await scale(12)
    const history = await apis[1].request('GET', `${core}/pods?watch=1&timeoutSeconds=2&resourceVersion=${start}`)
    t.equal(history.text.match(/"type":"(ADDED|DELETED)"/g).length, 12, 'no surplus pod was ever created')
    t.same(await get(`${core}/configmaps/kube-root-ca.crt`), rootCa)
    await b.reset()
    t.equal(await created(), 0)
    await scale(1)
  })

  await t.test('a stopped cluster refuses another CA without a write', async (t) => {
    const start = (name, more) => createCluster({ ...bare, ...on('/stopped'), nodes: 1, dataDir: path(name), ...more })
    await (await start('c')).stop()
    for (const kind of ['with a record', 'without a record, as earlier versions stored it']) {
      const before = await revision()
      await t.rejects(start('d'), mismatch(/different CA/), kind)
      t.equal(await revision(), before)
      await kv.call('etcdserverpb.KV/DeleteRange', { key: Buffer.from('/stopped/troupe/cluster') })
    }
    await (await start('c')).stop()
    await t.rejects(start('c', { pki: path('pki.json') }), { code: 'DataDirUnusable', message: /different pki\/ca.crt/ })
    await (await start('d', { takeOver: true })).stop()
    await t.rejects(start('c'), mismatch(/different CA/))
    renameSync(path('d'), path('moved'))
    await (await start('moved')).stop()
  })

  await t.test('of two temporary clusters one starts, and the next may follow it', async (t) => {
    const options = { ...bare, ...on('/temporary') }
    const results = await Promise.allSettled([startCluster(t, options), startCluster(t, options)])
    t.same(results.map(({ reason }) => reason?.code).sort(), ['ClusterMismatch', undefined])
    await results.find(({ value }) => value).value.stop()
    await t.resolves(startCluster(t, options))
  })

  await t.test('hosts that start together agree on one PKI file', async (t) => {
    const options = { ...bare, ...on('/together'), pki: path('together.json') }
    const [a, b] = await Promise.all([startCluster(t, options), startCluster(t, options)])
    t.same(apiOf(a.kubeconfig).tls.ca, apiOf(b.kubeconfig).tls.ca)
  })

  await t.test('bad input', async (t) => {
    writeFileSync(path('cut.json'), readFileSync(path('pki.json'), 'utf8').replace('pki/sa.key', '../sa.key'))
    await t.rejects(createCluster({ ...bare, ...on('/bad'), pki: path('cut.json') }), {
      code: 'FileUnusable',
      message: /sa.key is missing/,
    })
    await t.rejects(createCluster({ ...bare, pki: path('pki.json') }), { code: 'InvalidOption', message: /--store/ })
    await t.rejects(createCluster({ ...bare, tlsSans: ['https://lb'] }), { code: 'InvalidOption', message: /TLS SAN/ })
  })
})
