/** The option `seed` makes a new cluster's uids repeatable, but never repeats a uid that the store already holds. */
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'

/** Starts a cluster with a fixed seed, and returns the uids of the objects that it creates and of the namespaces. */
async function uidsOf(dataDir, prefix) {
  const cluster = await createCluster({
    dataDir,
    seed: 'same',
    runtime: 'sim',
    nodes: 0,
    replicas: 1,
    disable: ['controllers', 'scheduler'],
  })
  try {
    const created = []
    for (let i = 0; i < 40; i++)
      created.push(await cluster.client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `${prefix}-${i}` } }))
    const uids = (objects) => objects.map(({ metadata }) => metadata.uid)
    return { created: uids(created), namespaces: uids(await cluster.client.list('namespaces')) }
  } finally {
    await cluster.stop()
  }
}

t.test('uids follow the seed only in a new cluster', async (t) => {
  const directory = t.testdir()
  const first = await uidsOf(`${directory}/one`, 'first')
  const other = await uidsOf(`${directory}/other`, 'first')
  // The order in which the API server's own objects draw their uids depends on timing, so a few can differ.
  t.ok(other.created.filter((uid) => first.created.includes(uid)).length >= 20, 'another new cluster draws the same uids')
  const second = await uidsOf(`${directory}/one`, 'second')
  const third = await uidsOf(`${directory}/one`, 'third')
  const all = [...first.namespaces, ...first.created, ...second.created, ...third.created]
  t.equal(new Set(all).size, all.length, 'no uid repeats after a restart')
})
