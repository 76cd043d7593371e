/** Conformance tests for ReplicaSets. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { ReplicaSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import { replicaSets } from '../../../src/kubernetes/client/resources.js'
import { withWorkload } from '../../support/workload-harness.js'
import { checkAdoption, checkCollection, checkRelease, checkScale, checkStatus, namespace, podsReady, template } from './common.js'

const labels = { name: 'rs' }
const selector = 'name=rs'
const controllers = ['replicaset-controller'] as const
const replicaSet = (replicas: number): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'rs', namespace, labels },
  spec: { replicas, selector: { matchLabels: labels }, template: template(labels) },
})

t.test('Replica Set, run basic image', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicaSets, replicaSet(2))
    t.equal((await podsReady(workload, selector, 2))[0]?.metadata.ownerReferences?.[0]?.kind, 'ReplicaSet')
  })
})

t.test('Replica Set, adopt matching pods and release non matching pods', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await checkAdoption(t, workload, labels, () => workload.client.create(replicaSets, replicaSet(1)))
    await checkRelease(t, workload, labels)
  })
})

t.test('ReplicaSet, completes the scaling of a ReplicaSet subresource', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicaSets, replicaSet(1))
    await podsReady(workload, selector, 1)
    await workload.until('the pod counts', async () => (await workload.client.get(replicaSets, 'rs', { namespace })).status?.replicas === 1)
    await checkScale(t, workload, replicaSets, 'rs')
    await podsReady(workload, selector, 4)
  })
})

t.test('ReplicaSet, is created, Replaced and Patched', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicaSets, replicaSet(1))
    await podsReady(workload, selector, 1)
    const scale = { spec: { replicas: 2 } }
    await workload.client.patch(replicaSets, 'rs', 'merge', scale, { namespace })
    await podsReady(workload, selector, 2)
    const containers = [{ name: 'webserver', image: 'pause:3' }]
    const patch = { metadata: { labels: { 'test-rs': 'patched' } }, spec: { replicas: 3, template: { spec: { containers } } } }
    const patched = await workload.client.patch(replicaSets, 'rs', 'strategic', patch, { namespace })
    t.match(patched, patch)
    const ready = await podsReady(workload, selector, 3)
    t.equal(ready.filter(({ spec }) => spec?.containers[0]?.image === 'pause:3').length, 1, 'only the new Pod uses the new template')
  })
})

t.test('ReplicaSet, list and delete a collection of ReplicaSets', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicaSets, replicaSet(3))
    await podsReady(workload, selector, 3)
    await checkCollection(t, workload, replicaSets, selector, 1)
  })
})

t.test('ReplicaSet, status sub-resource', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicaSets, replicaSet(1))
    await podsReady(workload, selector, 1)
    await workload.until(
      'the pod counts',
      async () => (await workload.client.get(replicaSets, 'rs', { namespace })).status?.availableReplicas === 1,
    )
    await checkStatus(t, workload, replicaSets, 'rs')
  })
})
