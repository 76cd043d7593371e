/** Conformance tests for PodDisruptionBudgets. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import type { PodDisruptionBudget } from '../../../src/kubernetes/api/types/policy-v1.js'
import { events, podDisruptionBudgets, pods, replicaSets, resourceType } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { checkCollection, namespace, podsOf, podsReady, template } from './common.js'

const labels = { foo: 'bar' }
const selector = 'foo=bar'
const controllers = ['disruption-controller', 'replicaset-controller'] as const
const evictions = resourceType('v1', 'pods', 'Eviction')

const budget = (spec: Partial<PodDisruptionBudget['spec']>): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'foo', namespace, labels },
  spec: { selector: { matchLabels: labels }, ...spec },
})
const replicas = ({ client }: WorkloadHarness, count: number) =>
  client.create(replicaSets, {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'rs', namespace },
    spec: { replicas: count, selector: { matchLabels: { app: 'rs' } }, template: template({ ...labels, app: 'rs' }) },
  })
const statusOf = async ({ client }: WorkloadHarness) => (await client.get(podDisruptionBudgets, 'foo', { namespace })).status
const allowed = (workload: WorkloadHarness, count: number) =>
  workload.until(`${count} disruptions are allowed`, async () => {
    const found = await workload.client.get(podDisruptionBudgets, 'foo', { namespace })
    return found.status?.observedGeneration === found.metadata.generation && (found.status?.disruptionsAllowed ?? 0) === count
  })

/** Evicts the first Pod that is not terminating. Returns the API error if the eviction is rejected. */
async function evict(workload: WorkloadHarness): Promise<ApiError | undefined> {
  const name = (await podsOf(workload, selector)).find(({ metadata }) => !metadata.deletionTimestamp)?.metadata.name ?? ''
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }
  return workload.client.create(evictions, eviction, { name, subresource: 'eviction' }).then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof ApiError) return error
      throw error
    },
  )
}

t.test('PodDisruptionBudget: block an eviction until the PDB is updated to allow it', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await replicas(workload, 3)
    await podsReady(workload, selector, 3)
    await workload.client.create(podDisruptionBudgets, budget({ minAvailable: 3 }))
    await workload.until('the budget counts its pods', async () => (await statusOf(workload))?.currentHealthy === 3)
    t.match((await evict(workload))?.status, {
      code: 429,
      reason: 'TooManyRequests',
      message: "Cannot evict pod as it would violate the pod's disruption budget.",
      details: { causes: [{ reason: 'DisruptionBudget', message: 'The disruption budget foo needs 3 healthy pods and has 3 currently' }] },
    })
    await workload.client.patch(podDisruptionBudgets, 'foo', 'merge', { spec: { minAvailable: 2 } }, { namespace })
    await allowed(workload, 1)
    t.equal(await evict(workload), undefined, 'one eviction is allowed')
    t.equal((await evict(workload))?.status.code, 429, 'a second eviction is rejected')
    await podsReady(workload, selector, 3)
    await allowed(workload, 1)
    await workload.client.patch(podDisruptionBudgets, 'foo', 'merge', { spec: { minAvailable: 3 } }, { namespace })
    await allowed(workload, 0)
    t.equal((await evict(workload))?.status.code, 429)
    await workload.client.delete(podDisruptionBudgets, 'foo', { namespace })
    t.equal(await evict(workload), undefined, 'eviction is allowed once the budget is deleted')
  })
})

t.test('PodDisruptionBudget: Status updates', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(podDisruptionBudgets, budget({ maxUnavailable: '34%' }))
    await replicas(workload, 3)
    await podsReady(workload, selector, 3)
    await allowed(workload, 2)
    t.match(await statusOf(workload), {
      currentHealthy: 3,
      desiredHealthy: 1,
      expectedPods: 3,
      conditions: [{ type: 'DisruptionAllowed', status: 'True', reason: 'SufficientPods' }],
    })
    await workload.client.create(pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'alone', namespace, labels },
      spec: template(labels).spec,
    })
    await workload.until('a pod without a controller is told of', async () =>
      (await workload.client.list(events, { namespace })).items.some(({ reason }) => reason === 'UnmanagedPods'),
    )
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'gone', uid: 'gone', controller: true }
    await workload.client.patch(pods, 'alone', 'merge', { metadata: { ownerReferences: [owner] } }, { namespace })
    await workload.until(
      'what cannot be counted allows nothing',
      async () => (await statusOf(workload))?.conditions?.[0]?.reason === 'SyncFailed',
    )
    t.match(await statusOf(workload), { conditions: [{ status: 'False', message: 'found no controllers for pod "alone"' }] })
    t.notOk((await statusOf(workload))?.disruptionsAllowed)
  })
})

t.test('PodDisruptionBudget: create, update, patch, and delete object', async (t) => {
  await withWorkload({ controllers }, async ({ client }) => {
    const made = await client.create(podDisruptionBudgets, budget({ minAvailable: '1%' }))
    const updated = await client.update(podDisruptionBudgets, { ...made, spec: { ...made.spec, minAvailable: '2%' } })
    t.equal(updated.spec?.minAvailable, '2%')
    const patched = await client.patch(podDisruptionBudgets, 'foo', 'strategic', { spec: { minAvailable: '3%' } }, { namespace })
    t.equal(patched.spec?.minAvailable, '3%')
    await client.delete(podDisruptionBudgets, 'foo', { namespace })
    t.same((await client.list(podDisruptionBudgets, { namespace })).items, [])
  })
})

t.test('PodDisruptionBudget: update and patch status', async (t) => {
  // Run without the disruption controller, which would overwrite the status.
  await withWorkload({ controllers: [] }, async ({ client }) => {
    const made = await client.create(podDisruptionBudgets, budget({ minAvailable: 1 }))
    const disruptedPods = { 'pod-0': '2026-01-01T00:00:00Z' }
    const status = { disruptedPods, disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 }
    t.same((await client.updateStatus(podDisruptionBudgets, { ...made, status })).status?.disruptedPods, disruptedPods)
    const patch = { status: { disruptedPods: null } }
    t.notOk((await client.patch(podDisruptionBudgets, 'foo', 'merge', patch, { namespace, subresource: 'status' })).status?.disruptedPods)
  })
})

t.test('PodDisruptionBudget: list and delete collection', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    for (const name of ['foo', 'foo2']) {
      const one = budget({ minAvailable: 2 })
      await workload.client.create(podDisruptionBudgets, { ...one, metadata: { ...one.metadata, name } })
    }
    await checkCollection(t, workload, podDisruptionBudgets, selector, 2)
  })
})
