/** A cluster on threads keeps serving while one replica cannot send to its peers, and reports that replica. */
import t from 'tap'
import { apiOf, startCluster, until } from '../support/cluster.js'

t.setTimeout(300_000)

t.test('a leader that cannot send', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, replicas: 3, runtime: 'sim' })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(() => api.close())
  const path = '/api/v1/namespaces/default/configmaps'
  const health = async () => (await cluster.store.status()).replicas.map((one) => one.health).join()
  const isReported = async () =>
    (await cluster.status()).problems.some(({ actor, message }) => actor === 'store-1' && /not keeping up/.test(message))
  await until('store-1 leads', async () => (await cluster.store.moveLeader('store-1').catch(() => '')) === 'store-1')
  const { id } = await cluster.chaos.inject({ type: 'partition', direction: 'a-to-b', a: 'store-1', b: ['store-2', 'store-3'] })

  await until('a create succeeds', async () => [201, 409].includes((await api.request('POST', path, { metadata: { name: 'a' } })).status))
  for (const read of [`${path}/a`, path, '/readyz'])
    await t.resolves(
      until(read, async () => (await api.request('GET', read)).status === 200),
      read,
    )
  await t.resolves(until('the store status shows it', async () => (await health()) === 'behind,healthy,healthy'))
  await t.resolves(until('the cluster status shows it', isReported))

  // The fault is part of the checkpoint, so the reset leaves it active.
  const checkpoint = await cluster.checkpoint()
  await api.request('DELETE', `${path}/a`)
  await cluster.reset(checkpoint)
  t.equal((await api.request('GET', `${path}/a`)).status, 200, 'a reset restores the object')

  await cluster.chaos.heal(id)
  await t.resolves(until('it recovers', async () => (await health()) === 'healthy,healthy,healthy' && !(await isReported())))
})
