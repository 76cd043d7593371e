import t from 'tap'
import { startCluster } from '../../support/cluster.js'

await t.test('an autoscaler scales up under real CPU load, and down when it ends', async (t) => {
  const cluster = await startCluster(t, {
    runtime: 'process',
    nodes: 1,
    replicas: 1,
    addons: 'metrics',
    kubeControllerManager: {
      'horizontal-pod-autoscaler-sync-period': '1s',
      'horizontal-pod-autoscaler-downscale-stabilization': '1s',
    },
  })
  await cluster.apply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: web
          image: busybox
          command: [sh, -c, 'sleep 600']
          resources: {requests: {cpu: 20m}}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: web}
  maxReplicas: 2
  targetCPUUtilizationPercentage: 50
`)
  const patience = { timeoutMs: 120_000 }
  const run = (script) =>
    cluster.client.patch('statefulset/web', [{ op: 'replace', path: '/spec/template/spec/containers/0/command/2', value: script }], {
      type: 'json',
    })
  const utilization = ({ status }) => status?.currentMetrics?.[0]?.resource?.current.averageUtilization
  t.equal((await cluster.waitFor('hpa/web', (hpa) => utilization(hpa) === 0, patience)).status.desiredReplicas, 1)

  await run('while :; do :; done')
  t.ok(utilization(await cluster.waitFor('hpa/web', ({ status }) => status.desiredReplicas === 2, patience)) > 50)
  await cluster.waitFor('pod/web-1', 'Ready', patience)

  await run('sleep 600')
  t.ok(utilization(await cluster.waitFor('hpa/web', ({ status }) => status.desiredReplicas === 1, patience)) < 50)
  t.equal((await cluster.client.get('statefulset/web')).spec.replicas, 1)
})
