/** Uses what a package holds compressed or finds by path: the add-ons' actors, the dashboard and the OpenAPI job. */
import assert from 'node:assert/strict'
import { createCluster } from 'troupe'
import { startDashboard } from 'troupe/dashboard'

const cluster = await createCluster({ nodes: 1, replicas: 1, runtime: 'sim', addons: ['metrics', 'logs'], startTimeoutMs: 300_000 })
try {
  const { url } = await startDashboard(cluster)
  const script = await fetch(new URL('/main.mjs', url))
  assert.match(script.headers.get('content-type'), /javascript/)
  assert.match(await script.text(), /document\./)
  assert.match(JSON.stringify(await cluster.client.raw('/openapi/v3/apis/batch/v1')), /CronJob represents/)
  assert.deepEqual(cluster.crashes(), [])
} finally {
  await cluster.stop()
}
console.log('ok')
