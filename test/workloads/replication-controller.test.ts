/** Conformance tests for ReplicationControllers. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { ReplicationController } from '../../src/api/types/core-v1.js'
import { replicationControllers, resourceType } from '../../src/client/resources.js'
import { type Hand, playWorkload } from '../support/workload-world.js'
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
const counted = ({ client, until }: Hand, replicas: number) =>
  until(
    `${replicas} pods count`,
    async () => (await client.get(replicationControllers, 'rc', { namespace })).status?.availableReplicas === replicas,
  )

t.test('Replication Controller, run basic image', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(replicationControllers, controller(2))
    t.equal((await podsReady(hand, selector, 2))[0]?.metadata.ownerReferences?.[0]?.kind, 'ReplicationController')
  })
})

t.test('Replication Controller, adopt matching pods', async (t) => {
  await playWorkload({ controllers }, (hand) =>
    checkAdoption(t, hand, labels, () => hand.client.create(replicationControllers, controller(1))),
  )
})

t.test('Replication Controller, release pods', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(replicationControllers, controller(1))
    await checkRelease(t, hand, labels)
  })
})

t.test('Replication Controller, get and update ReplicationController scale', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(replicationControllers, controller(1))
    await counted(hand, 1)
    await checkScale(t, hand, replicationControllers, 'rc')
    await counted(hand, 4)
  })
})

t.test('Replication Controller, check for issues like exceeding allocated quota', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    const quotas = resourceType('v1', 'resourcequotas', 'ResourceQuota')
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'quota', namespace }, spec: { hard: { pods: '2' } } }
    const made = await hand.client.create(quotas, quota)
    const status = { hard: { pods: '2' }, used: { pods: '0' } }
    await hand.client.updateStatus(quotas, { ...made, status } as typeof made)
    await hand.client.create(replicationControllers, controller(3))
    const failure = async () =>
      (await hand.client.get(replicationControllers, 'rc', { namespace })).status?.conditions?.find(({ type }) => type === 'ReplicaFailure')
    await hand.until('the failure shows', async () => (await failure()) !== undefined)
    t.match(await failure(), { status: 'True', reason: 'FailedCreate', message: /exceeded quota: quota/ })
    await hand.client.patch(replicationControllers, 'rc', 'merge', { spec: { replicas: 2 } }, { namespace })
    await hand.until('it is gone when the quota is kept', async () => (await failure()) === undefined)
  })
})

t.test('Replication Controller, lifecycle', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(replicationControllers, controller(1))
    await counted(hand, 1)
    const patch = { metadata: { labels: { 'test-rc': 'patched' } }, spec: { replicas: 2 } }
    t.match(await hand.client.patch(replicationControllers, 'rc', 'strategic', patch, { namespace }), patch)
    await counted(hand, 2)
    await checkStatus(t, hand, replicationControllers, 'rc')
    const found = await hand.client.get(replicationControllers, 'rc', { namespace })
    await hand.client.update(replicationControllers, { ...found, spec: { ...found.spec, replicas: 3 } })
    await counted(hand, 3)
    await checkCollection(t, hand, replicationControllers, 'test-rc=patched', 1)
  })
})
