/** Conformance tests for ResourceQuotas. Each test is named after the upstream test that it follows. */
import t from 'tap'
import {
  configMaps,
  pods,
  type ResourceType,
  replicaSets,
  resourceQuotas,
  resourceType,
  secrets,
  services,
} from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { update } from './api-operations.js'
import type { Assert } from './common.js'

t.setTimeout(120_000)

const namespace = 'default'
const replicationControllers = resourceType('v1', 'replicationcontrollers', 'ReplicationController')

/** Creates a quota with these hard limits and waits until its usage is calculated. */
async function quotaOf({ create, settled }: Tools, hard: Record<string, string>, spec: Loose = {}, name = 'test-quota'): Promise<Loose> {
  await create(resourceQuotas, { metadata: { name }, spec: { hard, ...spec } })
  return settled(resourceQuotas, name, 'counted', ({ status }) => status.used !== undefined)
}

const used = ({ settled }: Tools, wanted: Record<string, string>, name = 'test-quota') =>
  settled(resourceQuotas, name, `used: ${JSON.stringify(wanted)}`, ({ status }) =>
    Object.entries(wanted).every(([resource, amount]) => status.used[resource] === amount),
  )

/** Checks that usage goes up by one when the object is created, and back down when it is deleted. */
async function checkLife(t: Assert, given: Tools, quota: string, resource: ResourceType, object: Loose): Promise<void> {
  const before = (await quotaOf(given, { [quota]: '20' })).status.used[quota]
  await given.create(resource, object)
  t.ok(await used(given, { [quota]: String(Number(before) + 1) }), 'creating the object raises usage')
  await given.remove(resource, object.metadata.name)
  t.ok(await used(given, { [quota]: before }), 'deleting the object releases usage')
  await given.remove(resourceQuotas, 'test-quota')
}

const template = { metadata: { labels: { name: 'x' } }, spec: podOf('').spec }
const waiting = { schedulerName: 'nobody' }
const requests = { cpu: '500m', memory: '252Mi', 'ephemeral-storage': '30Gi', 'example.com/dongle': '2' }

t.test('quotas', async (t) => {
  await playTests(t, 'conformance/quota', {
    'ResourceQuota, object count quota, resourcequotas': async (t, given) => {
      const { status } = await quotaOf(given, { resourcequotas: '1', pods: '5', services: '10' })
      t.match(status, { hard: { resourcequotas: '1', pods: '5', services: '10' }, used: { resourcequotas: '1', pods: '0' } })
      await given.remove(resourceQuotas, 'test-quota')
    },
    'ResourceQuota, object count quota, configmap': (t, given) =>
      checkLife(t, given, 'configmaps', configMaps, { metadata: { name: 'cm' }, data: { a: 'b' } }),
    'ResourceQuota, object count quota, secret': (t, given) =>
      checkLife(t, given, 'secrets', secrets, { metadata: { name: 's' }, data: { a: btoa('b') } }),
    'ResourceQuota, object count quota, replicaSet': (t, given) =>
      checkLife(t, given, 'count/replicasets.apps', replicaSets, {
        metadata: { name: 'rs' },
        spec: { replicas: 0, selector: { matchLabels: { name: 'x' } }, template },
      }),
    'ResourceQuota, object count quota, replicationController': (t, given) =>
      checkLife(t, given, 'replicationcontrollers', replicationControllers, { metadata: { name: 'rc' }, spec: { replicas: 0, template } }),
    'ResourceQuota, object count quota, service': async (t, given) => {
      const { create, remove, refused } = given
      const before = (await quotaOf(given, { services: '4', 'services.nodeports': '1', 'services.loadbalancers': '1' })).status.used
      const service = (name: string, type: string) => ({ metadata: { name }, spec: { type, ports: [{ port: 80 }] } })
      await create(services, service('cluster', 'ClusterIP'))
      await create(services, service('node', 'NodePort'))
      await used(given, { services: String(Number(before.services) + 2), 'services.nodeports': '1' })
      const more = {
        ...service('balanced', 'LoadBalancer'),
        spec: { type: 'LoadBalancer', ports: [{ port: 80 }], allocateLoadBalancerNodePorts: true },
      }
      t.match(
        await refused(create(services, more)),
        /exceeded quota: test-quota, requested: services.nodeports=1, used: services.nodeports=1/,
      )
      for (const name of ['cluster', 'node']) await remove(services, name)
      t.ok(await used(given, before))
      await remove(resourceQuotas, 'test-quota')
    },
    'ResourceQuota, object count quota, pod': async (t, given) => {
      const { client, create, remove, refused } = given
      const hard = { pods: '5', cpu: '1', memory: '500Mi', 'ephemeral-storage': '50Gi', 'requests.example.com/dongle': '3' }
      await quotaOf(given, hard)
      const pod = (name: string, asked: Record<string, string>) =>
        podOf(name, { resources: { requests: asked, limits: { 'example.com/dongle': asked['example.com/dongle'] ?? '0' } } }, waiting)
      await create(pods, pod('test-pod', requests))
      const taken = { pods: '1', cpu: '500m', memory: '252Mi', 'ephemeral-storage': '30Gi', 'requests.example.com/dongle': '2' }
      t.ok(await used(given, taken))
      t.match(await refused(create(pods, pod('too-much', { cpu: '600m', memory: '100Mi' }))), /exceeded quota/)
      t.match(
        await refused(create(pods, pod('extended', { ...requests, cpu: '1m', memory: '1Mi', 'ephemeral-storage': '1Gi' }))),
        /exceeded quota.*dongle/,
      )
      await client.patch(pods, 'test-pod', 'merge', { metadata: { labels: { a: 'b' } } }, { namespace })
      t.ok(await used(given, taken), 'a label change does not affect usage')
      await remove(pods, 'test-pod')
      t.ok(await used(given, Object.fromEntries(Object.keys(hard).map((name) => [name, '0']))))
      await remove(resourceQuotas, 'test-quota')
    },
    'ResourceQuota, update and delete': async (t, given) => {
      const { remove, gone, settled } = given
      await quotaOf(given, { cpu: '1', memory: '500Mi' })
      await update(given, resourceQuotas, 'test-quota', ({ spec }) => Object.assign(spec.hard, { cpu: '2', memory: '1Gi' }))
      const changed = await settled(resourceQuotas, 'test-quota', 'counted anew', ({ status }) => status.hard.cpu === '2')
      t.equal(changed.status.hard.memory, '1Gi')
      await remove(resourceQuotas, 'test-quota')
      await gone(resourceQuotas, 'test-quota')
    },
    'ResourceQuota, manage lifecycle of a ResourceQuota': async (t, { client, create, gone }) => {
      const labels = { 'e2e-quota': 'one' }
      await create(resourceQuotas, { metadata: { name: 'life', labels }, spec: { hard: { cpu: '1', memory: '500Mi' } } })
      const labelSelector = 'e2e-quota=one'
      t.equal((await client.list(resourceQuotas, { labelSelector })).items.length, 1, 'the quota is listed across namespaces')
      const patched = await client.patch(resourceQuotas, 'life', 'strategic', { spec: { hard: { memory: '750Mi' } } }, { namespace })
      t.same(patched.spec?.hard, { cpu: '1', memory: '750Mi' })
      await client.deleteCollection(resourceQuotas, { namespace, labelSelector })
      await gone(resourceQuotas, 'life')
    },
    'ResourceQuota, apply changes to a ResourceQuota status': async (t, given) => {
      const { client, get, remove, settled } = given
      await quotaOf(given, { cpu: '500m', memory: '500Mi' })
      await update(given, resourceQuotas, 'test-quota', ({ status }) => Object.assign(status.hard, { cpu: '1' }), 'status')
      const back = await settled(resourceQuotas, 'test-quota', 'as its spec says', ({ status }) => status.hard.cpu === '500m')
      t.same(back.status.hard, back.spec.hard)
      await client.patch(resourceQuotas, 'test-quota', 'merge', { spec: { hard: { cpu: '2' } } }, { namespace })
      await settled(resourceQuotas, 'test-quota', 'follows its spec', ({ status }) => status.hard.cpu === '2')
      const { spec } = await get(resourceQuotas, 'test-quota')
      const patch = { status: { hard: { cpu: '9' } } }
      t.same((await client.patch(resourceQuotas, 'test-quota', 'merge', patch, { namespace, subresource: 'status' })).spec, spec)
      await settled(resourceQuotas, 'test-quota', 'put right', ({ status }) => status.hard.cpu === '2')
      await remove(resourceQuotas, 'test-quota')
    },
    'ResourceQuota, quota scope, BestEffort and NotBestEffort scope': async (t, given) => {
      const { create, remove } = given
      await quotaOf(given, { pods: '5' }, { scopes: ['BestEffort'] }, 'best')
      await quotaOf(given, { pods: '5' }, { scopes: ['NotBestEffort'] }, 'not-best')
      for (const [container, mine, other] of [
        [{}, 'best', 'not-best'],
        [{ resources: { requests: { cpu: '1m' } } }, 'not-best', 'best'],
      ] as const) {
        await create(pods, podOf('p', container, waiting))
        t.ok(await used(given, { pods: '1' }, mine))
        t.ok(await used(given, { pods: '0' }, other))
        await remove(pods, 'p')
        t.ok(await used(given, { pods: '0' }, mine))
      }
      for (const name of ['best', 'not-best']) await remove(resourceQuotas, name)
    },
    'ResourceQuota, quota scope, Terminating and NotTerminating scope': async (t, given) => {
      const { create, remove } = given
      await quotaOf(given, { pods: '5' }, { scopes: ['Terminating'] }, 'ends')
      await quotaOf(given, { pods: '5' }, { scopes: ['NotTerminating'] }, 'stays')
      for (const [spec, mine, other] of [
        [{}, 'stays', 'ends'],
        [{ activeDeadlineSeconds: 3600 }, 'ends', 'stays'],
      ] as const) {
        await create(pods, podOf('p', {}, { ...waiting, ...spec }))
        t.ok(await used(given, { pods: '1' }, mine))
        t.ok(await used(given, { pods: '0' }, other))
        await remove(pods, 'p')
        t.ok(await used(given, { pods: '0' }, mine))
      }
      for (const name of ['ends', 'stays']) await remove(resourceQuotas, name)
    },
  })
})
