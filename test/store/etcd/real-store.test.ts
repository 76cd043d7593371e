/** Clusters that use a real etcd instead of the replicas: no data is lost when a component dies, and bad options get clear errors. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createEtcdPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { type ClusterOptions, createCluster } from '../../../src/library/index.js'
import { type Api, apiOf, startCluster, until } from '../../support/cluster.js'
import { grpcClient } from '../../support/etcd-api.js'
import { freePorts } from '../../support/etcd-threads.js'
import { durableEtcd, noTool, realCluster } from '../../support/real-etcd.js'

t.setTimeout(240_000)
const skip = noTool('etcd')
const small: ClusterOptions = { nodes: 1, runtime: 'sim' }
const maps = '/api/v1/namespaces/default/configmaps'
const map = (name: string, data: Record<string, string> = {}) => ({ metadata: { name }, data })
const names = async (api: Api): Promise<string[]> =>
  (await api.request('GET', `${maps}?labelSelector=`)).body.items
    .map((one: { metadata: { name: string } }) => one.metadata.name)
    .filter((name: string) => name.startsWith('m'))
    .sort()

/** Collects a watch's events as 'TYPE name'. */
function watch(api: Api, path: string): { readonly events: string[]; close(): void } {
  const events: string[] = []
  let rest = ''
  const asked = request(new URL(path, api.server), { ...api.tls }, (response) => {
    response.setEncoding('utf8')
    response.on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) {
        const { type, object } = JSON.parse(line)
        events.push(`${type} ${object.metadata?.name ?? object.reason}`)
      }
    })
    response.on('error', () => {})
  })
  asked.on('error', () => {})
  asked.end()
  return { events, close: () => void asked.destroy() }
}

t.test('a cluster on etcd survives restarts of the proxy, the API server and etcd', { skip }, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-real-store-'))
  const etcd = await durableEtcd()
  t.teardown(async () => {
    await etcd.remove()
    await rm(directory, { recursive: true, force: true })
  })
  const options: ClusterOptions = { ...small, dataDir: join(directory, 'data'), store: { etcd: { endpoints: [etcd.url] } } }
  const cluster = await startCluster(t, options)
  const api = apiOf(cluster.kubeconfig)
  const client = grpcClient(new URL(etcd.url).host)

  t.equal((await api.request('POST', maps, map('m1', { a: '1' }))).status, 201)
  t.equal((await api.request('POST', maps, map('m1'))).status, 409, 'a duplicate create conflicts')
  const { body: list } = await api.request('GET', maps)
  const watched = watch(api, `${maps}?watch=1&resourceVersion=${list.metadata.resourceVersion}`)
  const merge = { 'content-type': 'application/merge-patch+json' }
  t.match(await api.request('PATCH', `${maps}/m1`, { data: { b: '2' } }, merge), { status: 200, body: { data: { a: '1', b: '2' } } })
  const stale = { ...map('m1'), metadata: { name: 'm1', resourceVersion: list.metadata.resourceVersion } }
  t.equal((await api.request('PUT', `${maps}/m1`, { ...stale, metadata: { ...stale.metadata, resourceVersion: '1' } })).status, 409)
  await api.request('POST', maps, map('m2'))
  t.equal((await api.request('DELETE', `${maps}/m2`)).status, 200)
  await until('the watch has all', () => watched.events.length >= 3)
  t.same(watched.events, ['MODIFIED m1', 'ADDED m2', 'DELETED m2'])

  const key = Buffer.from('/registry/configmaps/default/m1')
  t.equal(
    (await client.call('etcdserverpb.KV/Range', { key })).kvs.length,
    1,
    'the object is stored under the key that kube-apiserver uses',
  )
  // Another client's write advances the revision, and must not stall a consistent list.
  await client.call('etcdserverpb.KV/Put', { key: Buffer.from('foreign'), value: Buffer.from('1') })
  t.same(await names(api), ['m1'])

  t.match(await cluster.store.status(), { leader: 'store-1', replicas: [{ name: 'store-1', health: 'healthy' }] })
  t.match(await cluster.store.members(), [{ name: 'default', role: 'voter' }])
  await t.rejects(cluster.store.moveLeader(), { code: 'InvalidRequest', message: /etcdctl/ })
  await t.rejects(cluster.store.changeMember('remove', 'store-1'), { code: 'InvalidRequest', message: /etcdctl/ })
  await t.rejects(cluster.store.defragment(), { code: 'InvalidRequest', message: /etcdctl/ })
  await t.rejects(cluster.store.snapshot()[Symbol.asyncIterator]().next(), { code: 'InvalidRequest', message: /etcdctl/ })

  await cluster.kill('store-1')
  await until('a write goes through', async () => [201, 409].includes((await api.request('POST', maps, map('m3'))).status))
  await until('the watch goes on', () => watched.events.includes('ADDED m3'))
  watched.close()

  await cluster.kill('apiserver')
  await until('the API server is back', async () => (await names(api)).length === 2)
  t.same(await names(api), ['m1', 'm3'])

  const again = watch(api, `${maps}?watch=1&resourceVersion=${(await api.request('GET', maps)).body.metadata.resourceVersion}`)
  await etcd.kill()
  const outage = await api.request('POST', maps, map('m4'))
  t.ok(outage.status >= 500, 'a write fails while etcd is down')
  await etcd.start()
  await until('a write goes through', async () => [201, 409].includes((await api.request('POST', maps, map('m5'))).status))
  await until('the watch goes on', () => again.events.includes('ADDED m5'))
  again.close()
  const after = (await names(api)).filter((name) => name !== 'm4')
  t.same(after, ['m1', 'm3', 'm5'])
  api.close()
  client.close()
  await cluster.stop()

  const second = await startCluster(t, options)
  const reopened = apiOf(second.kubeconfig)
  t.same(
    (await names(reopened)).filter((name) => name !== 'm4'),
    ['m1', 'm3', 'm5'],
    'a new cluster finds all the data',
  )
  reopened.close()
  await second.stop()
})

t.test('a cluster survives the loss of the leader of a three-member etcd', { skip }, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-real-store-'))
  const etcd = await realCluster(join(directory, 'etcd'))
  t.teardown(async () => {
    await etcd.stop()
    await rm(directory, { recursive: true, force: true })
  })
  await etcd.leader()
  const endpoints = etcd.endpoints.map((endpoint) => `http://${endpoint}`)
  const cluster = await startCluster(t, { ...small, dataDir: join(directory, 'data'), store: { etcd: { endpoints } } })
  const api = apiOf(cluster.kubeconfig)
  const watched = watch(api, `${maps}?watch=1&resourceVersion=${(await api.request('GET', maps)).body.metadata.resourceVersion}`)
  const made: string[] = []
  const make = async (): Promise<boolean> => {
    const name = `m${100 + made.length}`
    // A write whose response was lost shows as a conflict when it is retried.
    const isThere = [201, 409].includes((await api.request('POST', maps, map(name))).status)
    if (isThere) made.push(name)
    return isThere
  }
  for (let i = 0; i < 3; i++) await until('a write goes through', make)
  await etcd.kill(await etcd.leader())
  await until('the API server goes on without it', make)
  t.same(await names(api), made, 'no write is lost')
  await until('the watch has seen all', () => made.every((name) => watched.events.includes(`ADDED ${name}`)))
  t.equal(new Set(watched.events).size, watched.events.length, 'no event is duplicated')
  watched.close()
  api.close()
  await cluster.stop()
})

t.test('etcd with client certificates, shared by two clusters', { skip }, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-real-store-'))
  const file = async (name: string, pem: string): Promise<string> => {
    await writeFile(join(directory, name), pem)
    return join(directory, name)
  }
  const pki = createEtcdPki({ clusterName: 'test', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })
  const other = createEtcdPki({ clusterName: 'other', dnsNames: [], ipAddresses: [] })
  const ca = await file('ca.crt', pki.caCertificate)
  const certificate = await file('client.crt', pki.clientCertificate)
  const key = await file('client.key', pki.clientKey)
  const etcd = await durableEtcd({
    ca,
    certificate: await file('server.crt', pki.serverCertificate),
    key: await file('server.key', pki.serverKey),
  })
  t.teardown(async () => {
    await etcd.remove()
    await rm(directory, { recursive: true, force: true })
  })
  const [nobody] = await freePorts(1)
  const at = (more: object) => createCluster({ ...small, store: { etcd: { endpoints: [etcd.url], ca, ...more } } })
  await t.rejects(at({}), { code: 'StoreUnreachable' }, 'no certificate')
  const foreign = { certificate: await file('other.crt', other.clientCertificate), key: await file('other.key', other.clientKey) }
  await t.rejects(at(foreign), { code: 'StoreUnreachable' }, 'a certificate from another CA')
  await t.rejects(at({ ca: await file('other-ca.crt', other.caCertificate), certificate, key }), {
    code: 'StoreUnreachable',
    message: /certificate/,
  })
  await t.rejects(at({ endpoints: [etcd.url.replace('127.0.0.1', '127.0.0.2')], certificate, key }), {
    code: 'StoreUnreachable',
    message: /altnames|not in the cert/,
  })
  await t.rejects(at({ certificate: ca, key: await file('no.key', 'nothing') }), { code: 'StoreUnreachable' })
  await t.rejects(at({ certificate: join(directory, 'absent'), key }), { code: 'FileUnusable', message: /absent/ })
  await t.rejects(at({ certificate }), { code: 'InvalidOption' })
  await t.rejects(at({ endpoints: [`https://127.0.0.1:${nobody}`], certificate, key }), {
    code: 'StoreUnreachable',
    message: /ECONNREFUSED/,
  })

  // Nothing listens on the first endpoint, so the second is used.
  const endpoints = [`https://127.0.0.1:${nobody}`, etcd.url]
  const one = await startCluster(t, { ...small, name: 'one', store: { etcd: { endpoints, ca, certificate, key, prefix: '/one' } } })
  const two = await startCluster(t, { ...small, name: 'two', store: { etcd: { endpoints, ca, certificate, key, prefix: '/two' } } })
  const [first, second] = [apiOf(one.kubeconfig), apiOf(two.kubeconfig)]
  t.equal((await first.request('POST', maps, map('m1'))).status, 201)
  t.same(await names(second), [], 'keys under another prefix are not visible')
  t.equal((await second.request('POST', maps, map('m1'))).status, 201)
  t.same(await names(first), ['m1'])
  first.close()
  second.close()
  await Promise.all([one.stop(), two.stop()])
})

t.test('conflicting options and invalid endpoints are rejected', async (t) => {
  const store = { etcd: { endpoints: ['http://127.0.0.1:1'] } }
  for (const more of [{ replicas: 3 }, { etcdPort: 0 }, { backup: { directory: 'x' } }])
    await t.rejects(createCluster({ ...small, store, ...more }), { code: 'InvalidOption' })
  for (const endpoints of [[], ['127.0.0.1:2379'], ['https://host'], ['http://host:1/path']])
    await t.rejects(createCluster({ ...small, store: { etcd: { endpoints } } }), { code: 'InvalidOption', message: /endpoints/ })
})
