/** Tests the housekeeping controllers through the API of a whole simulated cluster. */
import { compactVerify } from 'jose'
import t from 'tap'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import {
  clusterRoles,
  endpointSlices,
  endpoints,
  nodes,
  pods,
  resourceQuotas,
  resourceType,
  secrets,
  serviceCidrs,
  services,
} from '../../../src/kubernetes/client/resources.js'
import { isNotFound } from '../../../src/kubernetes/client/status-error.js'
import { detachedSignature } from '../../../src/kubernetes/controllers/bootstrap-signer/controller.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import { ttlStep } from '../../../src/kubernetes/controllers/ttl/controller.js'
import { playScenarios, podOf, type Tools } from '../../support/simulated-cluster.js'

t.setTimeout(120_000)

/** Quotas count existing objects and release deleted ones. */
async function quotaUsage(t, { create, remove, settled, refused }: Tools) {
  const deployments = resourceType('apps/v1', 'deployments', 'Deployment')
  const hard = {
    pods: '1',
    'requests.cpu': '1',
    'requests.example.com/dongle': '3',
    'services.nodeports': '1',
    secrets: '10',
    'count/deployments.apps': '2',
    'count/pods': '9',
    'gold.storageclass.storage.k8s.io/requests.storage': '1Gi',
  }
  await create(secrets, { metadata: { name: 's' } })
  await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard } })
  const first = await settled(resourceQuotas, 'q', 'counted', ({ status }) => status.used !== undefined)
  t.same(first.status.hard, hard)
  t.same(first.status.used, {
    ...Object.fromEntries(Object.keys(hard).map((name) => [name, '0'])),
    secrets: '1',
  })
  await create(pods, podOf('one', { resources: { requests: { cpu: '250m' } } }))
  await create(services, { metadata: { name: 'np' }, spec: { type: 'NodePort', ports: [{ port: 80 }] } })
  const labels = { app: 'none' }
  await create(deployments, {
    metadata: { name: 'd' },
    spec: { replicas: 0, selector: { matchLabels: labels }, template: { ...podOf(''), metadata: { labels } } },
  })
  const charged = await settled(resourceQuotas, 'q', 'charged', ({ status }) => status.used['count/deployments.apps'] === '1')
  t.match(charged.status.used, { pods: '1', 'requests.cpu': '250m', 'count/pods': '1', 'services.nodeports': '1' })
  t.match(
    await refused(create(pods, podOf('two', { resources: { requests: { cpu: '1' } } }))),
    /exceeded quota: q, requested: pods=1,requests.cpu=1, used: pods=1,requests.cpu=250m, limited: pods=1,requests.cpu=1/,
  )
  await remove(pods, 'one')
  await remove(services, 'np')
  await remove(deployments, 'd')
  await remove(secrets, 's')
  const given = await settled(resourceQuotas, 'q', 'released', ({ status }) => status.used['secrets'] === '0' && status.used.pods === '0')
  t.same(
    Object.values(given.status.used),
    Object.keys(hard).map(() => '0'),
  )
  await remove(resourceQuotas, 'q')
}

async function quotaScopes(t, { create, remove, settled }: Tools) {
  const scoped = (name: string, scope: string) =>
    create(resourceQuotas, { metadata: { name }, spec: { hard: { pods: '5' }, scopes: [scope] } })
  await scoped('best', 'BestEffort')
  await scoped('not-best', 'NotBestEffort')
  await settled(resourceQuotas, 'best', 'counted', ({ status }) => status.used?.pods === '0')
  await settled(resourceQuotas, 'not-best', 'counted', ({ status }) => status.used?.pods === '0')
  await create(pods, podOf('b'))
  await settled(resourceQuotas, 'best', 'charged', ({ status }) => status.used.pods === '1')
  t.equal((await settled(resourceQuotas, 'not-best', 'left alone', () => true)).status.used.pods, '0')
  await remove(pods, 'b')
  await settled(resourceQuotas, 'best', 'released', ({ status }) => status.used.pods === '0')
  await remove(resourceQuotas, 'best')
  await remove(resourceQuotas, 'not-best')
}

/** Pods of a missing node are deleted with a DisruptionTarget condition. */
async function podOnMissingNode(t, { hand, client, create, get }: Tools) {
  await create(pods, { ...podOf('lost', {}, { nodeName: 'nobody' }), metadata: { name: 'lost', finalizers: ['test/keep'] } })
  const began = hand.context.clock.monotonic()
  await hand.until('the pod is deleted', async () => (await get(pods, 'lost')).metadata.deletionTimestamp !== undefined)
  t.ok(hand.context.clock.monotonic() - began >= 40_000, 'after the quarantine period')
  t.match((await get(pods, 'lost')).status, {
    phase: 'Failed',
    conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' }],
  })
  await client.patch(pods, 'lost', 'merge', { metadata: { finalizers: null } }, { namespace: 'default' })
}

/** An aggregated ClusterRole collects the rules of the roles that it selects. */
async function roleAggregation(t, { create, remove, settled }: Tools) {
  const rule = { apiGroups: ['example.com'], resources: ['toys'], verbs: ['get'] }
  const selector = { matchLabels: { 'rbac.example.com/to-toys': 'true' } }
  await create(clusterRoles, { metadata: { name: 'toys' }, aggregationRule: { clusterRoleSelectors: [selector] }, rules: [] })
  await create(clusterRoles, { metadata: { name: 'a-toy', labels: selector.matchLabels }, rules: [rule, rule] })
  const gathered = await settled(clusterRoles, 'toys', 'aggregated', ({ rules }) => rules?.length > 0)
  t.same(gathered.rules, [rule])
  await remove(clusterRoles, 'a-toy')
  await settled(clusterRoles, 'toys', 'empty', ({ rules }) => !rules?.length)
  const { rules } = await settled(clusterRoles, 'view', 'there', () => true)
  t.ok(rules.length > 5, 'the default roles are aggregated too')
}

/** User-managed Endpoints are mirrored to EndpointSlices. */
async function endpointsMirroring(t, { hand, client, create, get, remove }: Tools) {
  const service = { metadata: { name: 'by-hand' }, spec: { ports: [{ port: 80 }] } }
  const slicesOf = async () =>
    (await client.list(endpointSlices, { namespace: 'default', labelSelector: 'kubernetes.io/service-name=by-hand' })).items
  await create(services, service)
  const subsets = [
    { addresses: [{ ip: '10.1.2.3' }, { ip: '10.1.2.4' }], notReadyAddresses: [{ ip: '10.1.2.5' }], ports: [{ port: 8080 }] },
  ]
  await create(endpoints, { metadata: { name: 'by-hand', labels: { own: 'label' } }, subsets })
  await hand.until('mirrored', async () => (await slicesOf()).length === 1)
  const [slice] = await slicesOf()
  t.match(slice, {
    addressType: 'IPv4',
    metadata: { labels: { own: 'label', 'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io' } },
    ports: [{ name: '', port: 8080, protocol: 'TCP' }],
  })
  t.same(
    slice?.endpoints?.map((one) => [one.addresses[0], one.conditions?.ready]),
    [
      ['10.1.2.3', true],
      ['10.1.2.4', true],
      ['10.1.2.5', false],
    ],
  )
  await client.update(endpoints, {
    ...(await get(endpoints, 'by-hand')),
    subsets: [{ addresses: [{ ip: '10.1.2.3' }], ports: [{ port: 81 }] }],
  })
  await hand.until('the update is mirrored', async () => (await slicesOf())[0]?.ports?.[0]?.port === 81)
  t.equal((await slicesOf())[0]?.metadata.uid, slice?.metadata.uid, 'the existing slice is reused')
  await remove(endpoints, 'by-hand')
  await hand.until('gone', async () => (await slicesOf()).length === 0)
  await remove(services, 'by-hand')
}

/** A ServiceCIDR is not deleted while one of its addresses is in use. */
async function serviceCidrInUse(t, { hand, create, get, remove, settled }: Tools) {
  await create(serviceCidrs, { metadata: { name: 'more' }, spec: { cidrs: ['10.77.0.0/24'] } })
  await settled(
    serviceCidrs,
    'more',
    'ready',
    ({ status, metadata }) => status?.conditions?.[0]?.status === 'True' && metadata.finalizers?.length === 1,
  )
  const service = { metadata: { name: 'there' }, spec: { ports: [{ port: 80 }], clusterIP: '10.77.0.9' } }
  await hand.until('the range is used', async () => Boolean(await create(services, service)))
  await remove(serviceCidrs, 'more')
  const kept = await settled(serviceCidrs, 'more', 'kept', ({ status }) => status.conditions[0].status === 'False')
  t.match(kept.status.conditions[0], { reason: 'Terminating', message: /^There are still IPAddresses referencing the ServiceCIDR/ })
  await remove(services, 'there')
  await hand.until('the range is gone', async () => get(serviceCidrs, 'more').then(() => false, isNotFound))
}

/** Expired bootstrap tokens are deleted. */
async function expiredToken(t, { hand, client }: Tools) {
  const expiration = formatTime(hand.context.clock.now() + 5_000)
  const encoded = Object.entries({ 'token-id': 'abcdef', 'token-secret': '0123456789abcdef', expiration }).map(([key, value]) => [
    key,
    btoa(value),
  ])
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'bootstrap.kubernetes.io/token',
    metadata: { name: 'bootstrap-token-abcdef', namespace: 'kube-system' },
    data: Object.fromEntries(encoded),
  })
  const tokens = async () => (await client.list(secrets, { namespace: 'kube-system' })).items.length
  t.equal(await tokens(), 1)
  await hand.until('the token is gone', async () => (await tokens()) === 0)
}

async function nodeTtl(t, { settled }: Tools) {
  const node = await settled(nodes, 'node-1', 'updated', ({ metadata }) => 'node.alpha.kubernetes.io/ttl' in metadata.annotations)
  t.equal(node.metadata.annotations['node.alpha.kubernetes.io/ttl'], '0')
}

t.test('housekeeping controllers', async (t) => {
  const scenarios = [
    quotaUsage,
    quotaScopes,
    podOnMissingNode,
    roleAggregation,
    endpointsMirroring,
    serviceCidrInUse,
    expiredToken,
    nodeTtl,
  ]
  await playScenarios(
    'housekeeping',
    scenarios.map((scenario) => (tools) => scenario(t, tools)),
  )
})

t.test('the node TTL grows with the number of nodes', async (t) => {
  const steps = [0, 100, 101, 95, 89, 501, 5000].map(
    (
      (step) => (count: number) =>
        (step = ttlStep(count, step))
    )(0),
  )
  t.same(steps, [0, 0, 1, 1, 0, 2, 4])
})

t.test('a cluster-info signature verifies with the bootstrap token and with no other key', async (t) => {
  const signature = detachedSignature(controllerCrypto, 'apiVersion: v1', 'abcdef', '0123456789abcdef')
  const [header, , tag] = signature.split('.')
  const whole = `${header}.${Buffer.from('apiVersion: v1').toString('base64url')}.${tag}`
  const { protectedHeader } = await compactVerify(whole, new TextEncoder().encode('0123456789abcdef'))
  t.same(protectedHeader, { alg: 'HS256', kid: 'abcdef' })
  await t.rejects(compactVerify(whole, new TextEncoder().encode('another')))
})
