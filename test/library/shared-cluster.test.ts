/** What a test file can inherit from the one before it, through the hooks behind useCluster(). */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createSuite } from '../../src/library/runners/suite.js'
import { WorkerClusters } from '../../src/library/runners/worker-clusters.js'

const small = { nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler'], startTimeoutMs: 300_000 }
const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'left' } }
const clusters = new WorkerClusters()
t.teardown(() => clusters.stopIdle())
t.setTimeout(600_000)

async function file(body, options = small) {
  const suite = createSuite(options, clusters, true)
  await suite.beforeAll()
  await body(suite.cluster)
  await suite.afterAll()
  return suite.cluster
}

async function journalOf(cluster) {
  const entries = []
  for await (const { actor, type } of cluster.journal({ kind: 'event' })) entries.push(`${actor} ${type}`)
  return entries
}

t.test('the next file gets the same cluster without its objects, and the earlier file loses access', async (t) => {
  let client = { list: async (_) => {} }
  const first = await file(async (cluster) => {
    ;({ client } = cluster)
    await cluster.apply(configMap)
  })
  await file(async (cluster) => {
    t.equal(cluster.dataDir, first.dataDir)
    await t.rejects(first.apply(configMap), { code: 'NotRunning', message: /has ended/ })
    await t.rejects(client.list('configmaps'), { code: 'NotRunning' })
    await t.rejects(cluster.client.get('cm/left'), { code: 'NotFound' })
  })
})

t.test('a cluster is not passed on with anything that a reset leaves', async (t) => {
  for (const leave of [
    (cluster) => cluster.clock.advance('1d'),
    (cluster) => cluster.chaos.run({ name: 'p', duration: '1h', steps: [] }, { workload: false })[Symbol.asyncIterator]().next(),
    (cluster) => cluster.kubeconfigFor({ user: 'u', groups: ['system:masters'] }),
    (cluster) => cluster.client.watch('namespaces')[Symbol.asyncIterator]().next(),
    (cluster) => void cluster.waitFor('cm/never', 'exists').catch(() => {}),
  ])
    t.equal((await file(leave)).state, 'stopped', String(leave))
  t.equal((await file(() => {}, { ...small, addons: ['logs'] })).state, 'stopped', 'an add-on')
})

t.test('a file that has changed since the last start gets a new cluster', async (t) => {
  const folder = t.testdir()
  const seen = []
  for (const from of ['a', 'b', 'b']) {
    writeFileSync(join(folder, 'left.json'), JSON.stringify({ ...configMap, data: { from } }))
    await file(async ({ client, dataDir }) => seen.push([(await client.get('cm/left')).data.from, dataDir]), {
      ...small,
      manifests: folder,
    })
  }
  t.same(
    seen.map(([from]) => from),
    ['a', 'b', 'b'],
  )
  t.equal(seen[2][1], seen[1][1], 'the same content keeps the cluster')
  writeFileSync(join(folder, 'tokens'), 'secret,ann,1')
  const withTokens = await file(() => {}, { ...small, kubeApiServer: { 'token-auth-file': join(folder, 'tokens') } })
  t.equal(withTokens.state, 'stopped', "a flag's file")
})

t.test("the journal has the cluster's start, and nothing of an earlier file", async (t) => {
  const options = { ...small, disable: ['scheduler'] }
  const started = 'cronjob-controller activated'
  const pod = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } }
  const spec = { schedule: '@yearly', jobTemplate: { spec: { template: pod } } }
  const first = await file(async (cluster) => {
    await cluster.apply({ apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'j' }, spec })
    await cluster.checkpoint()
    t.ok((await journalOf(cluster)).includes(started))
  }, options)
  await file(async (cluster) => {
    t.equal(cluster.dataDir, first.dataDir)
    const journal = await journalOf(cluster)
    t.same([journal.includes('apiserver running'), journal.includes(started)], [true, false])
  }, options)
})
