/** The data directories, backups, trace and stand-ins of earlier releases still open. See fixtures/README.md. */
import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { apiOf, startCluster, until } from '../support/cluster.js'
import { troupe } from '../support/troupe.js'
import { lastingPart, linesOf, unpack } from './unpack.js'

t.setTimeout(290_000)

const { dir, read } = unpack('bb0764e')
const objects = JSON.parse(read('objects.json'))

async function stdoutOf(...args) {
  const { code, stdout, stderr } = await troupe(args, {})
  if (code !== 0) throw new Error(`troupe ${args.join(' ')}: ${stderr}`)
  return stdout
}

async function checkKeys(t, dataDir, keys = JSON.parse(read('keys.json'))) {
  const hash = (value) => createHash('sha256').update(value).digest('hex').slice(-12)
  const entries = linesOf(await stdoutOf('store', 'dump', dataDir)).map((entry) => ({ ...entry, value: hash(entry.value) }))
  t.same(entries, keys, 'every key has its value and revisions')
}

t.test('the data directory, with its serving certificate deleted', async (t) => {
  const dataDir = join(dir, 'data')
  await checkKeys(t, dataDir)
  const roots = () => ['pki/ca.crt', 'pki/ca.key', 'pki/sa.key', 'etcd/ca.crt', 'front-proxy/ca.crt'].map((name) => read(`data/${name}`))
  const before = roots()
  rmSync(join(dataDir, 'pki/apiserver.crt'))
  const logged = []
  const cluster = await startCluster(t, { dataDir, nodes: 1, runtime: 'sim', etcdPort: 0, onLog: ({ message }) => logged.push(message) })
  t.same(roots(), before)
  t.match(logged.join('\n'), /apiserver.crt is missing/)

  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  for (const [path, { metadata, status: _, ...content }] of Object.entries(objects))
    t.has((await api.request('GET', path)).body, { ...content, metadata: { uid: metadata.uid } }, path)

  const authorization = `Bearer ${atob(objects['/api/v1/namespaces/default/secrets/robot'].data.token)}`
  const review = await api.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {}, { authorization }, { ca: before[0] })
  t.equal(review.body.status.userInfo?.username, 'system:serviceaccount:default:robot', 'an old token works, with the old CA')

  const apps = '/apis/apps/v1/namespaces/default'
  await api.request('PATCH', `${apps}/deployments/web`, { spec: { replicas: 2 } }, { 'content-type': 'application/merge-patch+json' })
  await until(
    'the old Deployment scales',
    async () => (await api.request('GET', `${apps}/deployments/web`)).body.status.readyReplicas === 2,
  )
  t.equal((await api.request('GET', `${apps}/replicasets`)).body.items.length, 1, 'the upgrade starts no rollout')
})

t.test('the backup', async (t) => {
  const dataDir = join(dir, 'restored')
  await stdoutOf('store', 'snapshot', 'restore', join(dir, 'backup.snapshot'), '--data-dir', dataDir)
  await checkKeys(t, dataDir)
  const api = apiOf((await startCluster(t, { dataDir, nodes: 0, runtime: 'sim' })).kubeconfig)
  t.teardown(api.close)
  for (const [path, { metadata }] of Object.entries(objects))
    t.equal((await api.request('GET', path)).body.metadata.uid, metadata.uid, path)
})

t.test('the trace', async (t) => {
  const exported = (format) => stdoutOf('trace', 'export', '--input', join(dir, 'trace.ndjson'), '--format', format)
  t.same(linesOf(await exported('ndjson')).slice(1), linesOf(read('trace.ndjson')).slice(1))
  t.match(await exported('mermaid'), /preVote term 1/)
})

t.test('the data directory, backup and stand-ins of 0.3.0', async (t) => {
  const { dir, json } = unpack('511416de-cluster')
  const [dataDir, restored] = [join(dir, 'data'), join(dir, 'restored')]
  await stdoutOf('store', 'snapshot', 'restore', join(dir, 'backup.snapshot'), '--data-dir', restored)
  await Promise.all([dataDir, restored].map((one) => checkKeys(t, one, json('keys.json'))))

  const cluster = await startCluster(t, { dataDir, port: 0, nodes: 1, runtime: 'sim', standIns: join(dir, 'stand-ins.yaml') })
  const { client } = cluster
  for (const [ref, object] of Object.entries(json('objects.json'))) t.same(lastingPart(await client.get(ref)), lastingPart(object), ref)
  const updated = await client.update({ ...json('objects.json')['configmap/changed'], data: { v: '4' } })
  t.same(updated.data, { v: '4' }, 'an old resourceVersion is still current')

  const spec = { containers: [{ name: 'web', image: 'web:1' }] }
  const pod = await cluster.waitFor(await client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web-new' }, spec }), 'Ready')
  for (const { command, result } of json('execs.json')) t.has(await client.exec(pod, command), result)
  const response = await fetch(`http://127.0.0.1:${(await client.portForward(pod, 80)).port}/status`)
  t.same([response.status, response.headers.get('x-role'), await response.json()], [202, 'leader', { role: 'leader' }])
})

async function checkStoreAndBackup(t, archive) {
  const { dir, json } = unpack(archive)
  const [dataDir, restored] = [join(dir, 'data'), join(dir, 'restored')]
  await stdoutOf('store', 'snapshot', 'restore', join(dir, 'backup.snapshot'), '--data-dir', restored)
  await Promise.all([dataDir, restored].map((one) => checkKeys(t, one, json('keys.json'))))

  const objects = json('objects.json')
  const names = async ({ client }) => (await client.list('configmaps')).map(({ metadata }) => metadata.name).sort()
  const oldNames = [...json('acknowledged.json'), 'changed', 'kube-root-ca.crt']
  const added = Array.from({ length: 10 }, (_, i) => `new-${i}`)
  for (const one of [dataDir, restored]) {
    const cluster = await startCluster(t, { dataDir: one, port: 0, nodes: 1, runtime: 'sim' })
    const { client } = cluster
    for (const [ref, object] of Object.entries(objects)) t.same(lastingPart(await client.get(ref)), lastingPart(object), ref)
    const updated = await client.update({ ...objects['configmap/changed'], data: { v: '4' } })
    t.same(updated.data, { v: '4' }, 'an old resourceVersion is still current')
    await Promise.all(added.map((name) => client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })))
    t.strictSame(await names(cluster), [...oldNames, ...added].sort())
    await cluster.stop()
  }

  const again = await startCluster(t, { dataDir, port: 0, nodes: 1, runtime: 'sim' })
  t.strictSame(await names(again), [...oldNames, ...added].sort(), 'a log with old and new entries is replayed')
}

t.test('the data directory and backup of 0.4.0, whose writes belong to sessions', (t) => checkStoreAndBackup(t, 'acc79a6f-cluster'))

t.test('the data directory and backup of 0.5.0, after a restore and resets', (t) => checkStoreAndBackup(t, '93893610-cluster'))
