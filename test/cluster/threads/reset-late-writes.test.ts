/** A write that a fault has delayed, and that its sender has given up on, must not be applied after a reset. */
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, namesOf } from '../../support/manifests.js'

t.setTimeout(300_000)
const cluster = await startCluster(t, { nodes: 0, runtime: 'sim' })
const { client, chaos } = cluster

/** Waits until all replicas are healthy. Messages on a link stay in order, so the delayed messages of store-1 have arrived by then. */
const followerHasCaughtUp = () =>
  until('store-1 is healthy', async () => (await cluster.store.status()).replicas.every(({ health }) => health === 'healthy'))

t.test('a write of a dead API server that a follower forwards late is not applied after the reset', async (t) => {
  // A new API server tries store-1 first.
  await cluster.store.moveLeader('store-2')
  await cluster.restart('apiserver')
  await client.create(configMap('early'))
  const checkpoint = await cluster.checkpoint()
  await chaos.inject({ type: 'delay', from: ['store-1'], to: ['store-2', 'store-3'], delayMs: 3_000 })
  await t.rejects(client.create(configMap('late'), { timeoutMs: 300 }), { code: 'DeadlineExceeded' })
  await cluster.kill('apiserver')
  await cluster.reset(checkpoint)
  await followerHasCaughtUp()
  t.notOk(namesOf(await client.list('configmaps')).includes('late'))
  await t.resolves(client.create(configMap('late')), 'the new API server can make the same write')
  await cluster.reset()
})

t.test("a controller's delayed request does not outlast the reset", async (t) => {
  await cluster.apply(deployment('web', 0))
  const checkpoint = await cluster.checkpoint()
  await chaos.inject({ type: 'delay', from: ['deployment-controller'], to: ['apiserver'], delayMs: 60_000 })
  await client.patch('deployment/web', { spec: { template: { metadata: { labels: { version: 'late' } } } } })
  await until('the controller is creating a ReplicaSet', async () => {
    const error = await cluster.settled({ timeoutMs: 100 }).catch((error) => error)
    return /deployment-controller.*waiting for a response/.test(error.message)
  })
  await cluster.reset(checkpoint)
  // This change is reconciled over the same link, and so only after the earlier request has arrived.
  await client.patch('deployment/web', { spec: { minReadySeconds: 1 } })
  await t.resolves(cluster.settled())
  t.equal((await client.list('replicasets')).length, 1)
})
