/** Workloads that Troupe 0.2.0 stored neither roll nor conflict, although field managers and revision hashes have changed since. */
import { join } from 'node:path'
import t from 'tap'
import { startCluster } from '../support/cluster.js'
import { unpack } from './unpack.js'

const { dir, json } = unpack('86567b78-workloads')

t.test('the workloads keep their pods and revisions', { timeout: 120_000 }, async (t) => {
  const cluster = await startCluster(t, { dataDir: join(dir, 'data'), nodes: 1, replicas: 1, runtime: 'sim' })
  const { client } = cluster
  const inDefault = { namespace: 'default' }
  const manifests = json('manifests.json')
  manifests.find(({ kind }) => kind === 'StatefulSet').spec.replicas = 3
  await cluster.apply(manifests, { fieldManager: 'gitops', force: false })
  await cluster.waitFor('statefulset/db', ({ status }) => status.readyReplicas === 3)
  await cluster.settled()

  const pods = await client.list('pods', inDefault)
  const old = pods.map(({ metadata: { name, uid } }) => ({ name, uid })).filter(({ name }) => name !== 'db-2')
  t.strictSame(old, json('pods.json'))
  t.equal((await client.list('replicasets', inDefault)).length, 1)
  t.equal((await client.list('controllerrevisions', inDefault)).length, 2)
  const { managedFields } = (await client.get('statefulset/db')).metadata
  t.strictSame(managedFields.map(({ manager }) => manager).sort(), ['gitops', 'kube-controller-manager', 'statefulset-controller'])
})
