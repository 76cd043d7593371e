/** The threads of controllers start ahead of their work, so that a cluster's first workload does not wait for each in turn. */
import t from 'tap'
import { createCluster, internals } from '../../../src/cluster/threads/cluster.js'
import { startCluster, until } from '../../support/cluster.js'
import { workloads } from '../../support/workloads.js'

t.setTimeout(240_000)

function watchWorkers(t) {
  const workers = []
  const add = (worker) => workers.push(worker)
  process.on('worker', add)
  t.teardown(() => process.off('worker', add))
  return workers
}

t.test("a Deployment's controllers run in the two threads that started before the actors", async (t) => {
  const workers = watchWorkers(t)
  let early = []
  await using cluster = await createCluster({ nodes: 1, runtime: 'sim' }, ({ step }) => step === 'certificates' && (early = [...workers]))
  t.equal(early.length, 2)
  await cluster.apply(workloads.Deployment)
  await cluster.waitFor('deployment/web', 'Available')
  for (const name of ['deployment-controller', 'replicaset-controller']) await internals.get(cluster).supervisor.stopChild(name)
  await until('those threads have ended', () => early.every(({ threadId }) => threadId === -1))
})

t.test('a start that fails before its actors leaves no thread', async (t) => {
  const workers = watchWorkers(t)
  await t.rejects(createCluster({ runtime: 'sim', dataDir: `${t.testdir({ file: '' })}/file` }), { code: 'DataDirUnusable' })
  t.same(
    workers.map(({ threadId }) => threadId),
    [-1, -1],
  )
})

/** For each workload, the controllers that act on it, in order. The test disables the first, so the later ones never get work. */
const chains = {
  'StatefulSet with a claim': ['statefulset', 'persistentvolume-binder'],
  'Deployment with an ephemeral volume': ['deployment', 'ephemeral-volume', 'persistentvolume-binder'],
}

for (const [kind, chain] of Object.entries(chains))
  t.test(`a ${kind} activates its later controllers in advance, and they become dormant again`, async (t) => {
    const [first, ...later] = chain.map((name) => `${name}-controller`)
    const cluster = await startCluster(t, { nodes: 0, replicas: 1, runtime: 'sim', disable: [first] })
    const { supervisor } = internals.get(cluster)
    const active = () => later.filter((name) => supervisor.incarnation(name))
    await cluster.apply(workloads.Deployment)
    await cluster.settled()
    t.same(active(), [], 'another kind of workload does not activate them')
    await cluster.apply(workloads[kind])
    await cluster.settled()
    t.same(active(), later)
    await until('they are dormant again', () => active().length === 0, 60_000)
    await cluster.restart('activator')
    await cluster.settled()
    await cluster.client.patch(workloads[kind], { metadata: { labels: { changed: 'true' } } })
    await cluster.settled()
    t.same(active(), [], 'a new list or an update does not activate them')
  })
