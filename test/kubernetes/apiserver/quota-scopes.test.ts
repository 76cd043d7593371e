import t from 'tap'
import { isInScopes, quotaUsage } from '../../../src/kubernetes/api/quota/usage.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const space = '/api/v1/namespaces/default'
const harness = await createResourceHarness()
t.teardown(harness.stop)
await harness.ask('POST', `${space}/serviceaccounts`, { metadata: { name: 'default' } })
const pod = (name: string, spec = {}) => ({ metadata: { name }, spec: { containers: [{ name: 'c', image: 'x' }], ...spec } })
const merge = (path: string, patch: object) => harness.ask('PATCH', space + path, patch, patchHeaders('merge'))

t.test('a Pod that an update moves into a scope is charged in full', async (t) => {
  const hard = { pods: '1' }
  await harness.must(201, 'POST', `${space}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard, scopes: ['Terminating'] } })
  await merge('/resourcequotas/q/status', { status: { hard, used: { pods: '0' } } })
  for (const name of ['a', 'b']) await harness.must(201, 'POST', `${space}/pods`, pod(name))
  t.equal((await merge('/pods/a', { spec: { activeDeadlineSeconds: 9 } })).code, 200)
  t.equal((await merge('/pods/a', { spec: { activeDeadlineSeconds: 8 } })).code, 200, 'only once')
  t.match(await merge('/pods/b', { spec: { activeDeadlineSeconds: 9 } }), { code: 403, body: { message: /exceeded quota/ } })
})

t.test('a Pod needs the requests of a quota whose scope it enters, and its binding is no new Pod', async (t) => {
  const hard = { pods: '1', 'requests.cpu': '1' }
  const limit = async (name, scopes) => {
    await harness.must(201, 'POST', `${space}/resourcequotas`, { metadata: { name }, spec: { hard, scopes } })
    await merge(`/resourcequotas/${name}/status`, { status: { hard, used: { pods: '1', 'requests.cpu': '0' } } })
  }
  await harness.must(200, 'DELETE', `${space}/resourcequotas/q`)
  await limit('scoped', ['Terminating'])
  t.match(await merge('/pods/b', { spec: { activeDeadlineSeconds: 9 } }), { code: 403, body: { message: /must specify requests.cpu/ } })
  await limit('all')
  t.equal((await harness.ask('POST', `${space}/bindings`, { metadata: { name: 'b' }, target: { name: 'n' } })).code, 201)
  await harness.must(200, 'DELETE', `${space}/resourcequotas`)
})

t.test('a claim is in the scope of its desired and its current attributes class', async (t) => {
  const claim = { spec: { volumeAttributesClassName: 'silver' }, status: { currentVolumeAttributesClassName: 'gold' } }
  const isIn = (value: string) => {
    const matchExpressions = [{ scopeName: 'VolumeAttributesClass', operator: 'In', values: [value] }]
    return isInScopes({ spec: { scopeSelector: { matchExpressions } } }, { group: '', plural: 'persistentvolumeclaims' }, claim)
  }
  t.strictSame(['gold', 'silver', 'bronze'].map(isIn), [true, true, false])
})

t.test("a Pod's negative grace period becomes 1", async (t) => {
  const spec = { terminationGracePeriodSeconds: -1 }
  t.equal((await harness.must(201, 'POST', `${space}/pods`, pod('negative', spec))).spec.terminationGracePeriodSeconds, 1)
  t.equal((await merge('/pods/negative', { spec })).body.spec.terminationGracePeriodSeconds, 1)
})

t.test("a claim's allocated storage is charged, even beyond the limit", async (t) => {
  const hard = { 'requests.storage': '2Gi' }
  const claim = (name) => ({ metadata: { name }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } })
  await harness.must(201, 'POST', `${space}/resourcequotas`, { metadata: { name: 'disk' }, spec: { hard } })
  await merge('/resourcequotas/disk/status', { status: { hard, used: { 'requests.storage': '0' } } })
  await harness.must(201, 'POST', `${space}/persistentvolumeclaims`, claim('a'))
  t.equal((await merge('/persistentvolumeclaims/a/status', { status: { allocatedResources: { storage: '3Gi' } } })).code, 200)
  t.match(await harness.ask('POST', `${space}/persistentvolumeclaims`, claim('b')), { body: { message: /used: requests.storage=3Gi/ } })
})

t.test('usage follows what an object holds', async (t) => {
  const used = (plural, name, object) => String(quotaUsage({ group: '', plural }, { metadata: {}, ...object }).get(name))
  const metadata = { annotations: { 'volume.beta.kubernetes.io/storage-class': 'old' } }
  const spec = { resources: { requests: { storage: '1500m' } } }
  t.equal(used('persistentvolumeclaims', 'old.storageclass.storage.k8s.io/requests.storage', { metadata, spec }), '2')
  const balancer = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ nodePort: 30001 }, {}] }
  t.equal(used('services', 'services.nodeports', { spec: balancer }), '1')
  const sized = (cpu) => [{ name: 'c', resources: { requests: { cpu } } }]
  const resizing = (to, reason) => ({
    spec: { containers: sized(to) },
    status: { containerStatuses: sized('2'), conditions: [{ type: 'PodResizePending', reason }] },
  })
  t.equal(used('pods', 'cpu', resizing('1', 'Deferred')), '2')
  t.equal(used('pods', 'cpu', resizing('9', 'Deferred')), '9')
  t.equal(used('pods', 'cpu', resizing('9', 'Infeasible')), '2')
})
