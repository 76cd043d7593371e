/** An external etcd is restored to an earlier state while the cluster runs. */
import { cpSync, renameSync, rmSync } from 'node:fs'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { durableEtcd, noTool } from '../../support/real-etcd.js'

t.setTimeout(240_000)

t.test('the watch cache and the informers follow a revision that went backwards', { skip: noTool('etcd') }, async (t) => {
  const etcd = await durableEtcd()
  t.teardown(etcd.remove)
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, store: { etcd: { endpoints: [etcd.url] } } })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  const secrets = '/api/v1/namespaces/default/secrets'
  const names = async () => (await api.request('GET', secrets)).body.items.map(({ metadata }) => metadata.name)
  await api.request('POST', secrets, { metadata: { name: 'kept' } })
  cpSync(etcd.directory, `${etcd.directory}.copy`, { recursive: true })
  const watch = api.request('GET', `${secrets}?watch=1`)
  let lost = ''
  for (let i = 0; i < 80; i++)
    lost = (await api.request('POST', secrets, { metadata: { name: `lost-${i}` } })).body.metadata.resourceVersion
  await etcd.kill()
  rmSync(etcd.directory, { recursive: true })
  renameSync(`${etcd.directory}.copy`, etcd.directory)
  await etcd.start()

  t.strictSame(await until('the first successful list', names), ['kept'])
  t.match((await watch).text, /"code":410/, 'an open watch expires')
  t.match((await api.request('GET', `${secrets}?watch=1&timeoutSeconds=1&resourceVersion=${lost}`)).text, /"code":410/)
  t.equal((await api.request('POST', '/api/v1/namespaces', { metadata: { name: 'after' } })).status, 201)
  await until('controllers act', async () => (await api.request('GET', '/api/v1/namespaces/after/serviceaccounts/default')).status === 200)
})
