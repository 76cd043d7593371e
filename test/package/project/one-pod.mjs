/** Starts threads, an actor's process and the runtime's server, which must all find the package's dependencies, and writes durable files. */
import assert from 'node:assert/strict'
import { createCluster } from 'troupe'

const cluster = await createCluster({
  nodes: 1,
  dataDir: 'data',
  stopGraceMs: 0,
  replicas: 1,
  runtime: 'process',
  etcdPort: 0,
  processes: ['scheduler'],
  disable: ['dns', 'proxy'],
  startTimeoutMs: 300_000,
})
try {
  const containers = [{ name: 'main', image: 'node', command: ['node', '-p', '6 * 7'] }]
  const [pod] = await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'once' },
    spec: { restartPolicy: 'Never', containers },
  })
  await cluster.waitFor(pod, 'Succeeded', { timeoutMs: 120_000 })
  assert.equal(await cluster.client.logs(pod), '42\n')
  assert.deepEqual(cluster.crashes(), [])
} finally {
  await cluster.stop()
}
console.log('ok')
