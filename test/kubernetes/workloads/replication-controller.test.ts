/** Conformance tests for ReplicationControllers. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { ReplicationController } from '../../../src/kubernetes/api/types/core-v1.js'
import { replicationControllers, resourceType } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { checkAdoption, checkCollection, checkRelease, checkScale, checkStatus, namespace, podsReady, template } from './common.js'

const labels = { name: 'rc' }
const selector = 'name=rc'
const controllers = ['replicationcontroller-controller'] as const
const controller = (replicas: number): ReplicationController => ({
  apiVersion: 'v1',
  kind: 'ReplicationController',
  metadata: { name: 'rc', namespace, labels },
  spec: { replicas, selector: labels, template: template(labels) },
})
const counted = ({ client, until }: WorkloadHarness, replicas: number) =>
  until(
    `${replicas} pods count`,
    async () => (await client.get(replicationControllers, 'rc', { namespace })).status?.availableReplicas === replicas,
  )

t.test('Replication Controller, run basic image', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicationControllers, controller(2))
    t.equal((await podsReady(workload, selector, 2))[0]?.metadata.ownerReferences?.[0]?.kind, 'ReplicationController')
  })
})

t.test('Replication Controller, adopt matching pods', async (t) => {
  await withWorkload({ controllers }, (workload) =>
    checkAdoption(t, workload, labels, () => workload.client.create(replicationControllers, controller(1))),
  )
})

t.test('Replication Controller, release pods', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicationControllers, controller(1))
    await checkRelease(t, workload, labels)
  })
})

t.test('Replication Controller, get and update ReplicationController scale', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicationControllers, controller(1))
    await counted(workload, 1)
    await checkScale(t, workload, replicationControllers, 'rc')
    await counted(workload, 4)
  })
})

t.test('Replication Controller, check for issues like exceeding allocated quota', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    const quotas = resourceType('v1', 'resourcequotas', 'ResourceQuota')
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'quota', namespace }, spec: { hard: { pods: '2' } } }
    const made = await workload.client.create(quotas, quota)
    const status = { hard: { pods: '2' }, used: { pods: '0' } }
    await workload.client.updateStatus(quotas, { ...made, status } as typeof made)
    await workload.client.create(replicationControllers, controller(3))
    const failure = async () =>
      (await workload.client.get(replicationControllers, 'rc', { namespace })).status?.conditions?.find(
        ({ type }) => type === 'ReplicaFailure',
      )
    await workload.until('the failure shows', async () => (await failure()) !== undefined)
    t.match(await failure(), { status: 'True', reason: 'FailedCreate', message: /exceeded quota: quota/ })
    await workload.client.patch(replicationControllers, 'rc', 'merge', { spec: { replicas: 2 } }, { namespace })
    await workload.until('it is gone when the quota is kept', async () => (await failure()) === undefined)
  })
})

t.test('Replication Controller, lifecycle', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(replicationControllers, controller(1))
    await counted(workload, 1)
    const patch = { metadata: { labels: { 'test-rc': 'patched' } }, spec: { replicas: 2 } }
    t.match(await workload.client.patch(replicationControllers, 'rc', 'strategic', patch, { namespace }), patch)
    await counted(workload, 2)
    await checkStatus(t, workload, replicationControllers, 'rc')
    const found = await workload.client.get(replicationControllers, 'rc', { namespace })
    await workload.client.update(replicationControllers, { ...found, spec: { ...found.spec, replicas: 3 } })
    await counted(workload, 3)
    await checkCollection(t, workload, replicationControllers, 'test-rc=patched', 1)
  })
})
