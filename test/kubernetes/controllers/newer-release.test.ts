/** What the controllers do in Kubernetes 1.37 and not in 1.36. */
import t from 'tap'
import { findCondition } from '../../../src/kubernetes/api/meta/conditions.js'
import {
  horizontalPodAutoscalers,
  persistentVolumeClaims,
  pods,
  replicaSets,
  statefulSets,
} from '../../../src/kubernetes/client/resources.js'
import { withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'
const settings = { kubernetesVersion: '1.37' } as const
const labels = { app: 'a' }
const selector = { matchLabels: labels }
const template = (image = 'good') => ({ metadata: { labels }, spec: { containers: [{ name: 'c', image }] } })
const create = (client, resource, spec) =>
  client.create(resource, {
    apiVersion: `${resource.group && `${resource.group}/`}${resource.version}`,
    kind: resource.kind,
    metadata: { name: 'a', namespace },
    spec,
  })

t.test('an autoscaler scales to zero and back, but leaves a target that a user scaled to zero', async (t) => {
  let queued = 0
  const elsewhere = (path: string) => (path.startsWith('/apis/external.metrics') ? { items: [{ value: String(queued) }] } : undefined)
  await withWorkload(
    { controllers: ['horizontal-pod-autoscaler-controller', 'replicaset-controller'], settings, elsewhere },
    async ({ client, until }) => {
      await create(client, replicaSets, { replicas: 2, selector, template: template() })
      await create(client, horizontalPodAutoscalers, {
        minReplicas: 0,
        maxReplicas: 8,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'a' },
        metrics: [{ type: 'External', external: { metric: { name: 'queued' }, target: { type: 'AverageValue', averageValue: '10' } } }],
      })
      const status = async () => (await client.get(horizontalPodAutoscalers, 'a', { namespace })).status
      const reaches = (replicas: number, type: string, reason: string) =>
        until(`${replicas} replicas and ${reason}`, async () => {
          const { spec } = await client.get(replicaSets, 'a', { namespace })
          return spec.replicas === replicas && findCondition((await status()).conditions, type)?.reason === reason
        })
      await reaches(0, 'ScaledToZero', 'ScaledToZero')
      queued = 30
      await reaches(3, 'ScaledToZero', 'NotScaledToZero')
      queued = 0
      await reaches(0, 'ScaledToZero', 'ScaledToZero')
      await client.patch(horizontalPodAutoscalers, 'a', 'merge', { spec: { minReplicas: 5 } }, { namespace })
      await reaches(5, 'ScaledToZero', 'NotScaledToZero')
      t.equal((await status()).observedGeneration, 2)
      await client.patch(replicaSets, 'a', 'merge', { spec: { replicas: 0 } }, { namespace })
      await reaches(0, 'ScalingActive', 'ScalingDisabled')
    },
  )
})

t.test('a bound claim reports whether a pod needs it', async (t) => {
  await withWorkload({ controllers: ['persistentvolumeclaim-protection-controller'], settings }, async ({ client, until, pause }) => {
    await create(client, persistentVolumeClaims, { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } })
    const unused = async () => findCondition((await client.get(persistentVolumeClaims, 'a', { namespace })).status.conditions, 'Unused')
    const becomes = (status: string) => until(`Unused is ${status}`, async () => (await unused())?.status === status)
    await pause(60_000)
    t.equal(await unused(), undefined)
    await client.patch(persistentVolumeClaims, 'a', 'merge', { status: { phase: 'Bound' } }, { namespace, subresource: 'status' })
    await becomes('True')
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'a' } }]
    await create(client, pods, { ...template().spec, volumes, schedulingGates: [{ name: 'wait' }] })
    await becomes('False')
    await client.patch(pods, 'a', 'merge', { status: { phase: 'Failed' } }, { namespace, subresource: 'status' })
    await becomes('True')
    t.equal((await unused()).reason, 'NoPodsUsingPVC')
  })
})

t.test('a parallel StatefulSet replaces broken pods beyond maxUnavailable', async (t) => {
  const fate = () => 'unready' as const
  await withWorkload({ controllers: ['statefulset-controller'], settings, fate }, async ({ client, until }) => {
    await create(client, statefulSets, { replicas: 3, podManagementPolicy: 'Parallel', selector, template: template('bad') })
    const status = async () => (await client.get(statefulSets, 'a', { namespace })).status
    await until('the pods exist', async () => (await status()).replicas === 3)
    await client.patch(statefulSets, 'a', 'merge', { spec: { template: template() } }, { namespace })
    const images = async () => (await client.list(pods, { namespace })).items.map(({ spec }) => spec.containers[0].image).join()
    await until('all are replaced', async () => (await images()) === 'good,good,good')
    t.notOk((await status()).readyReplicas)
  })
})

t.test('an OnDelete StatefulSet completes its update', async (t) => {
  await withWorkload({ controllers: ['statefulset-controller'], settings }, async ({ client, until }) => {
    await create(client, statefulSets, { replicas: 1, updateStrategy: { type: 'OnDelete' }, selector, template: template() })
    const status = async () => (await client.get(statefulSets, 'a', { namespace })).status
    await until('the pod is ready', async () => (await status()).readyReplicas === 1)
    const { currentRevision } = await status()
    await client.patch(statefulSets, 'a', 'merge', { spec: { template: template('next') } }, { namespace })
    await until('the change is seen', async () => (await status()).observedGeneration === 2)
    await client.delete(pods, 'a-0', { namespace })
    await until('the revision changes', async () => (await status()).currentRevision !== currentRevision)
    t.equal((await status()).currentRevision, (await status()).updateRevision)
  })
})
