/** Starts each kind of thread and process that must find the package's dependencies. */
import assert from 'node:assert/strict'
import { createCluster } from 'troupe'
import { simulate } from 'troupe/sim'

const cluster = await createCluster({
  nodes: 1,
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
assert.equal((await simulate(new URL('./simulation.mjs', import.meta.url))).ok, true)
console.log('ok')
