/** Watches and lists across a reset, and across a restore from a snapshot. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { save } from '../../src/cli/commands/store-files.js'
import { restoreFile } from '../../src/cli/local-clusters/restore.js'
import { apiOf, startCluster } from '../support/cluster.js'

t.setTimeout(120_000)
const configMaps = '/api/v1/namespaces/default/configmaps'

async function start(t, options = {}) {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, ...options })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(() => api.close())
  return {
    cluster,
    create: async (name) => (await api.request('POST', configMaps, { metadata: { name } })).body.metadata.resourceVersion,
    list: (query) => api.request('GET', `${configMaps}?${query}`),
    /** The objects in the events of a watch. An error is a Status. */
    async watch(from) {
      const { text } = await api.request('GET', `${configMaps}?watch=1&timeoutSeconds=1&resourceVersion=${from}`)
      return text.split('\n').flatMap((line) => (line ? JSON.parse(line).object : []))
    },
  }
}
// Reduces each object to its name, and each error to its code. kube-root-ca.crt is left out, because a restored cluster writes its new CA
// there.
const summary = (objects) => objects.map(({ code, metadata }) => code ?? metadata.name).filter((name) => name !== 'kube-root-ca.crt')

t.test('a watch resumes after any event of a reset', async (t) => {
  const { cluster, create, watch } = await start(t)
  let last = ''
  for (const name of ['a', 'b', 'c']) last = await create(name)
  await cluster.reset()
  const deleted = await watch(last)
  const rests = await Promise.all(deleted.map(({ metadata }) => watch(metadata.resourceVersion)))
  t.strictSame(rests.map(summary), [['b', 'c'], ['c'], []])
})

t.test('after a restore, the versions of the snapshot are valid and later ones get 410', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-resume-'))
  t.teardown(() => rmSync(dir, { recursive: true, force: true }))
  const file = join(dir, 'snapshot')
  const old = await start(t, { dataDir: join(dir, 'old') })
  const [kept, last, lost] = [await old.create('a'), await old.create('b'), await old.create('lost')]
  const token = (await old.list('limit=1')).body.metadata.continue
  await old.cluster.stop()
  await save({ dataDir: join(dir, 'old'), revision: Number(last) }, file)

  const gone = [lost]
  for (const name of ['first', 'second']) {
    const dataDir = join(dir, name)
    await restoreFile(file, { dataDir, replicas: 3 })
    const { cluster, create, list, watch } = await start(t, { dataDir })
    const created = await create(name)
    t.strictSame(summary(await watch(kept)), ['b', name])
    for (let i = 0; i < 30; i++) await create(`more-${i}`)
    await cluster.kill('apiserver')
    await cluster.settled()
    t.equal(summary(await watch(last)).length, 31, 'also after a restart of the API server')
    for (const version of gone) {
      t.strictSame(summary(await watch(version)), [410])
      t.equal((await list(`resourceVersion=${version}&resourceVersionMatch=Exact`)).status, 410)
      t.ok(Number((await list(`resourceVersion=${version}`)).body.metadata.resourceVersion) > Number(created))
    }
    t.equal((await list(`limit=1&continue=${token}`)).status, 410)
    await cluster.stop()
    gone.push(created)
  }
})
