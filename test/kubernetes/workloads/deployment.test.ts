/** Conformance tests for Deployments. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { Deployment } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { deployments, replicaSets } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { checkCollection, checkScale, checkStatus, isReady, namespace, podsOf, podsReady, template } from './common.js'

const labels = { name: 'web' }
const selector = 'name=web'
const controllers = ['deployment-controller', 'replicaset-controller'] as const

const deployment = (replicas: number, spec: Partial<Deployment['spec']> = {}): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace, labels },
  spec: { replicas, selector: { matchLabels: labels }, template: template(labels, 'httpd:1'), ...spec },
})
const change = ({ client }: WorkloadHarness, spec: object) => client.patch(deployments, 'web', 'strategic', { spec }, { namespace })
const toImage = (image: string) => ({ template: { spec: { containers: [{ name: 'webserver', image }] } } })
const imageOf = ({ spec }: Pod) => spec?.containers[0]?.image

async function complete(workload: WorkloadHarness, replicas: number): Promise<void> {
  await workload.until(`the Deployment is complete with ${replicas}`, async () => {
    const { status, metadata } = await workload.client.get(deployments, 'web', { namespace })
    const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas]
    return status?.observedGeneration === metadata.generation && counts.every((count) => (count ?? 0) === replicas)
  })
}
const sizes = async ({ client }: WorkloadHarness) =>
  (await client.list(replicaSets, { namespace, labelSelector: selector })).items
    .map(({ spec }) => spec?.replicas ?? 0)
    .sort((a, b) => a - b)

t.test('Deployment RollingUpdate', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    // The Pods of a preexisting ReplicaSet are replaced like those of an old template.
    await workload.client.create(replicaSets, {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: 'before', namespace, labels, annotations: { 'deployment.kubernetes.io/revision': '3546343826724305832' } },
      spec: { replicas: 1, selector: { matchLabels: labels }, template: template(labels, 'old:1') },
    })
    await podsReady(workload, selector, 1)
    await workload.client.create(deployments, deployment(1))
    await complete(workload, 1)
    t.same((await podsReady(workload, selector, 1)).map(imageOf), ['httpd:1'])
    t.same(await sizes(workload), [0, 1], 'the old ReplicaSet stays, with no pods')
  })
})

t.test('Deployment Recreate', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(deployments, deployment(2, { strategy: { type: 'Recreate' } }))
    await complete(workload, 2)
    await change(workload, toImage('httpd:2'))
    let hasMixed = false
    await workload.until('new pods run', async () => {
      const found = await podsOf(workload, selector)
      hasMixed ||= new Set(found.map(imageOf)).size > 1
      return found.length === 2 && found.every((pod) => isReady(pod) && imageOf(pod) === 'httpd:2')
    })
    t.notOk(hasMixed, 'old and new pods never run side by side')
  })
})

t.test('Deployment RevisionHistoryLimit', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(deployments, deployment(1, { revisionHistoryLimit: 0 }))
    await complete(workload, 1)
    await change(workload, toImage('httpd:2'))
    await complete(workload, 1)
    await workload.until('old ReplicaSets are gone', async () => `${await sizes(workload)}` === '1')
    t.ok(true)
  })
})

t.test('Deployment Rollover', async (t) => {
  await withWorkload({ controllers, fate: (pod) => (imageOf(pod) === 'none:1' ? 'pending' : 'ready') }, async (workload) => {
    const rollingUpdate = { maxUnavailable: 0, maxSurge: 1 }
    await workload.client.create(
      deployments,
      deployment(1, { strategy: { type: 'RollingUpdate', rollingUpdate }, ...{ template: template(labels, 'httpd:1') } }),
    )
    await complete(workload, 1)
    await change(workload, toImage('none:1'))
    await workload.until('the update is stuck', async () => `${await sizes(workload)}` === '1,1')
    await change(workload, toImage('httpd:2'))
    await complete(workload, 1)
    t.same((await podsReady(workload, selector, 1)).map(imageOf), ['httpd:2'])
    t.same(await sizes(workload), [0, 0, 1], 'the unfinished rollout is scaled to zero')
  })
})

t.test('Deployment Proportional Scaling', async (t) => {
  await withWorkload({ controllers, fate: (pod) => (imageOf(pod) === 'webserver:404' ? 'pending' : 'ready') }, async (workload) => {
    const rollingUpdate = { maxSurge: 3, maxUnavailable: 2 }
    await workload.client.create(deployments, deployment(10, { strategy: { type: 'RollingUpdate', rollingUpdate } }))
    await complete(workload, 10)
    await change(workload, toImage('webserver:404'))
    await workload.until('the update is stuck', async () => `${await sizes(workload)}` === '5,8')
    await change(workload, { replicas: 30 })
    await workload.until('both ReplicaSets grow by their share', async () => `${await sizes(workload)}` === '13,20')
    t.ok(true)
  })
})

t.test('Deployment, completes the scaling of a Deployment subresource', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(deployments, deployment(1))
    await complete(workload, 1)
    await checkScale(t, workload, deployments, 'web')
    await complete(workload, 4)
  })
})

t.test('Deployment, completes the lifecycle of a Deployment', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(deployments, deployment(2))
    await complete(workload, 2)
    const patch = { metadata: { labels: { 'test-deployment': 'patched' } }, spec: { replicas: 1, ...toImage('pause:3') } }
    t.match(await workload.client.patch(deployments, 'web', 'strategic', patch, { namespace }), patch)
    await complete(workload, 1)
    const found = await workload.client.get(deployments, 'web', { namespace })
    await workload.client.update(deployments, { ...found, spec: { ...found.spec, replicas: 2 } as NonNullable<typeof found.spec> })
    await complete(workload, 2)
    await checkCollection(t, workload, deployments, 'test-deployment=patched', 1)
  })
})

t.test('Deployment, status sub-resource', async (t) => {
  // Run without the Deployment controller, which also writes the conditions.
  await withWorkload({ controllers: [] }, async (workload) => {
    await workload.client.create(deployments, deployment(1))
    await checkStatus(t, workload, deployments, 'web')
  })
})
