import t from 'tap'
import { startCluster, until } from '../../../support/cluster.js'

t.test('a mount is retried on time after the clock is set back', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
  const containers = [{ name: 'main', image: 'busybox', volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
  const spec = { containers, volumes: [{ name: 'v', configMap: { name: 'late' } }] }
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec })
  await until('the mount fails', async () => (await cluster.client.list('events', { fieldSelector: 'reason=FailedMount' }))[0])
  await cluster.chaos.inject({ type: 'clock-skew', actors: ['kubelet-node-1'], offsetMs: -3_600_000 })
  await cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } })
  await t.resolves(cluster.waitFor('pod/web', 'Ready'))
})
