/** Tests that a StatefulSet with two billion replicas leaves a cluster usable, also after a restart from its data directory. */
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { until } from '../../support/until.js'

const namespace = 'default'

function statefulSet(name: string, replicas: number) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } }
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace },
    spec: { replicas, selector: { matchLabels: labels }, template },
  }
}

t.test('a cluster that has stored the StatefulSet starts, serves another one, and deletes it', async (t) => {
  const options = { runtime: 'sim', nodes: 0, replicas: 1, dataDir: t.testdir() } as const
  const first = await createCluster({ ...options, disable: ['statefulset-controller'] })
  t.teardown(() => first.stop())
  const huge = await first.client.create(statefulSet('huge', 2_000_000_000))
  await first.stop()

  const cluster = await createCluster(options)
  t.teardown(() => cluster.stop())
  const names = async (): Promise<string> => (await cluster.client.list('pods')).map(({ metadata }) => metadata.name).join()
  await cluster.client.create(statefulSet('small', 1))
  await until('both have their first pod', async () => (await names()) === 'huge-0,small-0')
  await cluster.client.delete(huge)
  await until('its pod is deleted', async () => (await names()) === 'small-0')
  t.strictSame(cluster.crashes(), [])
})
