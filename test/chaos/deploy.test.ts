/** The installation of an application before a chaos run. */
import t from 'tap'
import { deploy } from '../../src/cli/commands/chaos-deploy.js'
import { startCluster } from '../support/cluster.js'

t.setTimeout(120_000)

t.test('a custom resource that is not Ready is awaited, although it has no pods yet', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', replicas: 1, nodes: 0 })
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await cluster.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'databases.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Database', plural: 'databases' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const database = (name, status) => ({
    apiVersion: 'example.com/v1',
    kind: 'Database',
    metadata: { name },
    status: { conditions: [{ type: 'Ready', status }] },
  })
  const warnings = await Promise.all(
    [database('slow', 'False'), database('done', 'True')].map((one) => deploy(cluster, [one], { timeoutMs: 10_000 })),
  )
  t.strictSame(warnings, ['Warning: the run starts although Database slow is not Ready', undefined])
})
