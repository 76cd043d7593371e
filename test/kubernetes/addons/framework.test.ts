import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { addonCatalog } from '../../../src/kubernetes/addons/catalog.js'
import { selectAddons } from '../../../src/kubernetes/addons/framework/selection.js'
import { startCluster } from '../../support/cluster.js'

await t.test('add-ons and their options are validated', async (t) => {
  const names = (addons, addonOptions) => selectAddons(addonCatalog, { addons, addonOptions }).map(({ definition }) => definition.name)
  for (const none of [undefined, 'none', '', []]) t.same(names(none), [])
  t.same(names('logs, metrics,logs'), ['metrics', 'logs'])
  t.same(names(['all']), ['metrics', 'logs', 'cloud', 'ingress', 'system'])
  t.throws(() => names('metric'), { code: 'InvalidOption', message: /unknown add-on "metric".*metrics/ })
  t.throws(() => names('metrics', { logs: {} }), /"logs", which is not an enabled add-on/)
  t.throws(() => names('logs', { logs: { size: 1 } }), /unknown add-on option logs.size. Valid options: maxSize/)
  t.throws(() => names('logs', { logs: { opensearch: 'localhost:9200' } }), /logs.opensearch must be an http/)
})

await t.test('a data directory started without its add-ons keeps none of their objects or APIs', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'troupe-addons-'))
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }))
  const options = { dataDir, nodes: 1, replicas: 1, runtime: 'sim', disable: ['controllers', 'scheduler'] }
  const types = ['clusterroles', 'clusterrolebindings', 'ingressclasses', 'storageclasses']
  const objects = async ({ client }) =>
    (await Promise.all(types.map((type) => client.list(type, { labelSelector: 'troupe.dev/addon' })))).flat()

  const first = await startCluster(t, { ...options, addons: 'all' })
  t.ok((await objects(first)).length > 2 * addonCatalog.length)
  t.equal((await first.client.list('nodes.metrics.k8s.io')).length, 1)
  await first.stop()

  const second = await startCluster(t, options)
  t.same(await objects(second), [])
  t.same(
    (await second.actors()).filter(({ role }) => role === 'addon'),
    [],
  )
  await t.rejects(second.client.list('nodes.metrics.k8s.io'), { code: 'UnknownResource' })
  await t.rejects(second.logs.search(), { code: 'AddonDisabled' })
})
