/** Tests the garbage collector's graph and deletion policies, and the namespace and ServiceAccount controllers. */

import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import type { ApiObject } from '../../../src/kubernetes/client/resources.js'
import { pods, pods as podsResource, replicaSets } from '../../../src/kubernetes/client/resources.js'
import type { Transport } from '../../../src/kubernetes/client/transport.js'
import { garbageCollectorController } from '../../../src/kubernetes/controllers/garbage-collector/controller.js'
import { decideDeletion } from '../../../src/kubernetes/controllers/garbage-collector/decision.js'
import { checkGraph, createGraph } from '../../../src/kubernetes/controllers/garbage-collector/graph.js'
import { namespaceController } from '../../../src/kubernetes/controllers/namespace/controller.js'
import { rootCaCertificatePublisherController } from '../../../src/kubernetes/controllers/root-ca-certificate-publisher/controller.js'
import { serviceAccountController } from '../../../src/kubernetes/controllers/serviceaccount/controller.js'
import { serviceAccountTokenController } from '../../../src/kubernetes/controllers/serviceaccount-token/controller.js'
import { type ControllerHarness, createControllerHarness } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const apiVersions = { Pod: 'v1', ConfigMap: 'v1', ReplicaSet: 'apps/v1', Deployment: 'apps/v1', Widget: 'example.com/v1' }
const podSpec = { containers: [{ name: 'c', image: 'i' }] }
const labels = { app: 'web' }
const workloadSpec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } }
const specs = { Pod: podSpec, ReplicaSet: workloadSpec, Deployment: workloadSpec }

async function define({ api, run }: ControllerHarness, group: string, kind: string): Promise<void> {
  const plural = `${kind.toLowerCase()}s`
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  await api.put('customresourcedefinitions.apiextensions.k8s.io', {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
  })
  await run(100)
}

/** A transport to a server that has no aggregated discovery. */
const withOldDiscovery = ({ api }: ControllerHarness): Transport => ({
  open: api.transport.open,
  request: (request, options) => api.transport.request(/^\/apis?$/.test(request.path) ? { ...request, headers: {} } : request, options),
})

const object = (kind: string, name: string, owner?: Loose, more: Loose = {}): Loose => ({
  apiVersion: apiVersions[kind],
  kind,
  metadata: {
    name,
    namespace: 'default',
    ...(owner
      ? {
          ownerReferences: [owner].flat().map((one: Loose, i) => ({
            apiVersion: one.apiVersion,
            kind: one.kind,
            name: one.metadata.name,
            uid: one.metadata.uid,
            controller: i === 0,
            blockOwnerDeletion: true,
          })),
        }
      : {}),
    ...more.metadata,
  },
  spec: specs[kind],
})
async function call(harness: ControllerHarness, work: Promise<unknown>): Promise<void> {
  let done: unknown
  work.then(
    () => {
      done = true
    },
    (error) => {
      done = error
    },
  )
  await harness.until('the request completes', () => done !== undefined)
  if (done !== true) throw done
}

t.test('the graph keeps its invariants for any order of events', (t) => {
  for (let seed = 0; seed < 200; seed++) {
    const random = createRandom(`graph ${seed}`)
    const graph = createGraph()
    const shown = new Set<string>()
    for (let step = 0; step < 60; step++) {
      const uid = `u${random.below(8)}`
      if (random.chance(0.3)) {
        graph.remove(uid)
        shown.delete(uid)
      } else {
        const owners = random
          .shuffle(['u0', 'u1', 'u2', 'u3', 'u9'])
          .slice(0, random.below(3))
          .filter((one) => one !== uid)
        graph.observe({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: {
            name: uid,
            namespace: 'default',
            uid,
            ownerReferences: owners.map((one) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: one, uid: one })),
          },
        })
        shown.add(uid)
      }
      checkGraph(graph)
      const real = [...graph.nodes()]
        .filter(({ virtual }) => !virtual)
        .map(({ identity }) => identity.uid)
        .sort()
      if (real.join() !== [...shown].sort().join()) t.fail(`seed ${seed}: ${real} instead of ${[...shown]}`)
    }
  }
  t.pass('200 seeds')
  t.end()
})

t.test("the state of an object's owners decides whether it is deleted", (t) => {
  const one: ApiObject = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' } }
  const ref = (uid: string) => ({ apiVersion: 'v1', kind: 'X', name: uid, uid })
  const none = { count: 0, someWaiting: false }
  t.strictSame(decideDeletion(one, [], none), { type: 'keep' })
  t.strictSame(decideDeletion(one, [[ref('a'), 'solid']], none), { type: 'keep' })
  t.strictSame(
    decideDeletion(
      one,
      [
        [ref('a'), 'solid'],
        [ref('b'), 'dangling'],
        [ref('c'), 'waiting'],
      ],
      none,
    ),
    { type: 'disown', uids: ['b', 'c'] },
  )
  t.strictSame(decideDeletion(one, [[ref('a'), 'dangling']], none), { type: 'delete', propagationPolicy: 'Background', unblock: false })
  t.strictSame(decideDeletion(one, [[ref('a'), 'waiting']], { count: 2, someWaiting: true }), {
    type: 'delete',
    propagationPolicy: 'Foreground',
    unblock: true,
  })
  t.strictSame(decideDeletion({ ...one, metadata: { name: 'p', finalizers: ['orphan'] } }, [[ref('a'), 'dangling']], none), {
    type: 'delete',
    propagationPolicy: 'Orphan',
    unblock: false,
  })
  t.end()
})

async function family(seed: string, format?: 'old'): Promise<{ harness: ControllerHarness; client: Loose }> {
  const harness = createControllerHarness(seed)
  harness.start(garbageCollectorController, format ? { transport: withOldDiscovery(harness) } : {})
  const deployment = await harness.api.put('deployments.apps', object('Deployment', 'web'))
  const set = await harness.api.put('replicasets.apps', object('ReplicaSet', 'web-1', deployment))
  for (const name of ['a', 'b', 'c']) await harness.api.put('pods', object('Pod', name, set))
  await harness.run(500)
  return { harness, client: harness.actor('user').client }
}
const left = ({ api }: ControllerHarness) => ['deployments.apps', 'replicasets.apps', 'pods'].map((name) => api.all(name).length)

t.test('background deletion removes the owner first, then its dependents', async (t) => {
  for (const format of [undefined, 'old'] as const) {
    const { harness, client } = await family('background', format)
    t.strictSame(left(harness), [1, 1, 3])
    await call(
      harness,
      client.delete({ ...replicaSets, resource: 'deployments' }, 'web', { namespace: 'default', propagationPolicy: 'Background' }),
    )
    t.equal(harness.api.all('deployments.apps').length, 0)
    await harness.until('all are gone', () => left(harness).join() === '0,0,0')
    harness.stop()
  }
})

t.test('objects of a new kind are collected as soon as it is served', async (t) => {
  const harness = createControllerHarness('a new kind')
  const old = withOldDiscovery(harness)
  let hold: Promise<void> | undefined
  let isHeld = false
  const request: Transport['request'] = async (given, options) => {
    const response = await old.request(given, options)
    if (given.path === '/apis' && hold) {
      isHeld = true
      await hold
    }
    return response
  }
  harness.start(garbageCollectorController, { transport: { ...old, request } })
  await harness.run(2_000)
  const owner = await harness.api.put('configmaps', object('ConfigMap', 'owner'))
  // Another definition starts a discovery. The kind is then served between the request for the groups and those for their resources.
  let release = (): void => {}
  hold = new Promise((resolve) => (release = resolve))
  await define(harness, 'other.example.com', 'Gadget')
  await harness.until('discovery has begun', () => isHeld, 5_000)
  await define(harness, 'example.com', 'Widget')
  await harness.api.put('widgets.example.com', object('Widget', 'owned', owner))
  release()
  await harness.api.remove('configmaps', 'default/owner')
  await harness.until('the dependent is collected', () => harness.api.all('widgets.example.com').length === 0, 5_000)
  harness.stop()
  t.equal(harness.api.all('configmaps').length, 0)
})

t.test('foreground deletion removes the dependents first, then the owner', async (t) => {
  const { harness, client } = await family('foreground')
  const order: string[] = []
  harness.api.onChange(({ type, collection }) => {
    if (type === 'DELETED') order.push(collection)
  })
  await call(
    harness,
    client.delete({ ...replicaSets, resource: 'deployments' }, 'web', { namespace: 'default', propagationPolicy: 'Foreground' }),
  )
  t.equal(harness.api.all('deployments.apps').length, 1)
  await harness.until('all are gone', () => left(harness).join() === '0,0,0')
  t.strictSame(order, ['pods', 'pods', 'pods', 'replicasets.apps', 'deployments.apps'])
  harness.stop()
})

t.test('foreground deletion waits for a dependent with its own finalizer', async (t) => {
  const { harness, client } = await family('guarded')
  const a = harness.api.get('pods', 'default/a')
  await harness.api.put('pods', { ...a, metadata: { ...a.metadata, finalizers: ['example.com/guard'] } })
  await call(harness, client.delete(replicaSets, 'web-1', { namespace: 'default', propagationPolicy: 'Foreground' }))
  await harness.run(5000)
  t.strictSame(left(harness), [1, 1, 1])
  const guarded = harness.api.get('pods', 'default/a')
  await harness.api.put('pods', { ...guarded, metadata: { ...guarded.metadata, finalizers: [] } })
  await harness.until('both are gone', () => left(harness).join() === '1,0,0')
  harness.stop()
})

t.test('foreground deletion reaches the dependents that do not block an owner with another finalizer', async (t) => {
  const harness = createControllerHarness('held')
  const pod = (name, metadata) => harness.api.put('pods', { ...object('Pod', name), metadata: { name, namespace: 'default', ...metadata } })
  const { uid } = (await pod('a', { finalizers: ['example.com/hold'] })).metadata
  for (let i = 0; i < 60; i++) await pod(`b${i}`, { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'a', uid }] })
  await call(harness, harness.actor('user').client.delete(podsResource, 'a', { namespace: 'default', propagationPolicy: 'Foreground' }))
  harness.start(garbageCollectorController)
  await harness.run(10_000)
  t.strictSame(
    harness.api.all('pods').map(({ metadata }) => metadata.finalizers),
    [['example.com/hold']],
  )
  harness.stop()
})

t.test('a dependent that does not block its owner still passes a foreground deletion on', async (t) => {
  const harness = createControllerHarness('passed on')
  const pod = (name, metadata) => harness.api.put('pods', { ...object('Pod', name), metadata: { name, namespace: 'default', ...metadata } })
  const ownedBy = ({ metadata: { name, uid } }) => ({ ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }] })
  const root = await pod('a')
  for (let i = 0; i < 30; i++) await pod(`c${i}`, ownedBy(await pod(`b${i}`, { ...ownedBy(root), finalizers: ['example.com/hold'] })))
  await call(harness, harness.actor('user').client.delete(podsResource, 'a', { namespace: 'default', propagationPolicy: 'Foreground' }))
  harness.start(garbageCollectorController)
  await harness.run(10_000)
  t.equal(
    harness.api
      .all('pods')
      .map(({ metadata }) => metadata.name[0])
      .join(''),
    'b'.repeat(30),
  )
  harness.stop()
})

t.test('orphan deletion keeps the dependents and removes their owner references', async (t) => {
  const { harness, client } = await family('orphan')
  await call(harness, client.delete(replicaSets, 'web-1', { namespace: 'default', propagationPolicy: 'Orphan' }))
  await harness.until('the owner is gone', () => harness.api.all('replicasets.apps').length === 0)
  await harness.run(2000)
  t.equal(harness.api.all('pods').length, 3)
  t.notOk(harness.api.all('pods').some(({ metadata }: Loose) => metadata.ownerReferences?.length))
  harness.stop()
})

t.test('an owner that is missing or has another UID counts as deleted, and one existing owner keeps an object', async (t) => {
  const harness = createControllerHarness('absent')
  await define(harness, 'example.com', 'Widget')
  harness.start(garbageCollectorController)
  const real = await harness.api.put('configmaps', object('ConfigMap', 'real'))
  await harness.api.put('pods', object('Pod', 'never', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'nobody', uid: 'x' } }))
  await harness.api.put('pods', object('Pod', 'namesake', { ...real, metadata: { name: 'real', uid: 'y' } }))
  await harness.api.put(
    'pods',
    object('Pod', 'both', [real, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'nobody', uid: 'x' } }]),
  )
  await harness.api.put('pods', object('Pod', 'owned', real))
  await harness.api.put(
    'widgets.example.com',
    object('Widget', 'custom', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'nobody', uid: 'z' } }),
  )
  await harness.api.put(
    'pods',
    object('Pod', 'unknown-kind', { apiVersion: 'gone.example.com/v1', kind: 'Gone', metadata: { name: 'g', uid: 'g' } }),
  )
  await harness.until(
    'those without owners are gone',
    () =>
      !harness.api.get('pods', 'default/never') &&
      !harness.api.get('pods', 'default/namesake') &&
      !harness.api.get('widgets.example.com', 'default/custom'),
  )
  await harness.run(2000)
  t.strictSame(
    harness.api
      .all('pods')
      .map(({ metadata }: Loose) => metadata.name)
      .sort(),
    ['both', 'owned', 'unknown-kind'],
    'an owner of an unserved kind does not count as deleted',
  )
  t.strictSame(
    harness.api.get('pods', 'default/both').metadata.ownerReferences.map(({ uid }: Loose) => uid),
    [real.metadata.uid],
  )
  harness.stop()
})

t.test('foreground deletion of an ownership cycle does not deadlock', async () => {
  const harness = createControllerHarness('circle')
  harness.start(garbageCollectorController)
  const a = await harness.api.put('configmaps', object('ConfigMap', 'a'))
  const b = await harness.api.put('configmaps', object('ConfigMap', 'b', a))
  const c = await harness.api.put('configmaps', object('ConfigMap', 'c', b))
  await harness.api.put('configmaps', {
    ...a,
    metadata: { ...a.metadata, ownerReferences: object('ConfigMap', 'a', c).metadata.ownerReferences },
  })
  await harness.run(500)
  await call(
    harness,
    harness
      .actor('user')
      .client.delete({ ...pods, resource: 'configmaps' }, 'a', { namespace: 'default', propagationPolicy: 'Foreground' }),
  )
  await harness.until('all are gone', () => harness.api.all('configmaps').length === 0)
  harness.stop()
})

t.test('a terminating namespace is emptied, pods first, and its conditions report what remains', async (t) => {
  const harness = createControllerHarness('namespace')
  harness.start(namespaceController)
  await harness.api.put('namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } })
  await harness.api.put('pods', object('Pod', 'guarded', undefined, { metadata: { namespace: 'team', finalizers: ['example.com/guard'] } }))
  await harness.api.put('pods', object('Pod', 'plain', undefined, { metadata: { namespace: 'team' } }))
  await harness.api.put(
    'configmaps',
    object('ConfigMap', 'data', undefined, { metadata: { namespace: 'team', finalizers: ['example.com/guard'] } }),
  )
  await harness.api.put('configmaps', { ...object('ConfigMap', 'elsewhere'), metadata: { name: 'elsewhere', namespace: 'default' } })
  await harness.run(500)
  t.equal(harness.api.all('pods').length, 2, 'an active namespace is not changed')
  await call(harness, harness.actor('user').client.delete({ ...pods, resource: 'namespaces', namespaced: false }, 'team'))
  const conditions = () =>
    Object.fromEntries(
      (harness.api.get('namespaces', 'team').status.conditions ?? []).map(({ type, status, reason, message }: Loose) => [
        type,
        `${status} ${reason}: ${message}`,
      ]),
    )
  await harness.until('the conditions are set', () => conditions().NamespaceContentRemaining !== undefined)
  t.match(
    conditions(),
    {
      NamespaceDeletionDiscoveryFailure: 'False ResourcesDiscovered: All resources successfully discovered',
      NamespaceContentRemaining: 'False ContentRemoved: All content successfully removed',
    },
    'pods are not counted',
  )
  await harness.run(5000)
  t.notOk(harness.api.get('configmaps', 'team/data').metadata.deletionTimestamp, 'other objects wait for the pods')
  const release = async (collection: string, key: string) => {
    const held = harness.api.get(collection, key)
    await harness.api.put(collection, { ...held, metadata: { ...held.metadata, finalizers: [] } })
  }
  await release('pods', 'team/guarded')
  await harness.until('the ConfigMap is counted', () => conditions().NamespaceContentRemaining.startsWith('True'))
  t.match(conditions(), {
    NamespaceContentRemaining: 'True SomeResourcesRemain: Some resources are remaining: configmaps. has 1 resource instances',
    NamespaceFinalizersRemaining:
      'True SomeFinalizersRemain: Some content in the namespace has finalizers remaining: example.com/guard in 1 resource instances',
  })
  await release('configmaps', 'team/data')
  await harness.until('it is gone', () => !harness.api.get('namespaces', 'team'))
  t.strictSame(
    harness.api
      .all('configmaps')
      .filter(({ metadata }) => metadata.namespace !== 'kube-system')
      .map(({ metadata }: Loose) => metadata.name),
    ['elsewhere'],
  )
  harness.stop()
})

t.test('every namespace gets a ServiceAccount and the CA, and token Secrets are populated and deleted with their account', async (t) => {
  let claims: Loose
  const harness = createControllerHarness('accounts', {
    async signToken(given) {
      claims = given
      return { token: 'TOKEN', expirationMs: harness.clock.now() + 3_600_000 }
    },
  })
  const settings = { rootCa: 'PEM' }
  harness.start(serviceAccountController)
  harness.start(rootCaCertificatePublisherController, { settings })
  harness.start(serviceAccountTokenController, { settings })
  await harness.api.put('namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'one' } })
  await harness.until(
    'both are there',
    () => harness.api.get('serviceaccounts', 'one/default') && harness.api.get('configmaps', 'one/kube-root-ca.crt'),
  )
  t.strictSame(harness.api.get('configmaps', 'one/kube-root-ca.crt').data, { 'ca.crt': 'PEM' })
  await harness.api.remove('serviceaccounts', 'one/default')
  const map = harness.api.get('configmaps', 'one/kube-root-ca.crt')
  await harness.api.put('configmaps', { ...map, data: { 'ca.crt': 'forged' } })
  await harness.until(
    'both are restored',
    () =>
      harness.api.get('serviceaccounts', 'one/default') && harness.api.get('configmaps', 'one/kube-root-ca.crt').data['ca.crt'] === 'PEM',
  )
  const secret = await harness.api.put('secrets', {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/service-account-token',
    metadata: { name: 'old-style', namespace: 'one', annotations: { 'kubernetes.io/service-account.name': 'default' } },
  })
  await harness.until('it is filled', () => harness.api.get('secrets', 'one/old-style').data?.token)
  t.strictSame(harness.api.get('secrets', 'one/old-style').data, { token: btoa('TOKEN'), namespace: btoa('one'), 'ca.crt': btoa('PEM') })
  t.match(claims.boundObject, { kind: 'Secret', name: 'old-style', uid: secret.metadata.uid })
  t.equal(
    harness.api.get('secrets', 'one/old-style').metadata.annotations['kubernetes.io/service-account.uid'],
    harness.api.get('serviceaccounts', 'one/default').metadata.uid,
  )
  const filled = harness.api.get('secrets', 'one/old-style')
  await harness.api.put('secrets', { ...filled, data: { ...filled.data, namespace: btoa('other'), 'ca.crt': '' } })
  await harness.until('the CA is restored', () => harness.api.get('secrets', 'one/old-style').data['ca.crt'])
  t.equal(harness.api.get('secrets', 'one/old-style').data.namespace, btoa('other'), "the user's namespace stays")
  await harness.api.remove('serviceaccounts', 'one/default')
  await harness.until('the Secret is deleted with its account', () => !harness.api.get('secrets', 'one/old-style'))
  harness.stop()
})

t.test('a dependent is collected when a broken watch missed both the creation and the deletion of its owner', async (t) => {
  let delayMs = 1
  const harness = createControllerHarness('unseen owner', { watchDelayMs: () => delayMs })
  const { api } = harness
  t.teardown(() => harness.stop())
  harness.start(garbageCollectorController)
  await harness.run(1_000)
  delayMs = 1e9
  const { name, namespace, uid } = (await api.put('configmaps', { metadata: { name: 'owner', namespace: 'default' } })).metadata
  await harness.run(0)
  delayMs = 1
  await api.put('pods', {
    metadata: { name: 'dependent', namespace, ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }] },
    spec: podSpec,
  })
  await harness.run(12_000)
  t.equal(api.all('pods').length, 1)
  api.cutWatches()
  await api.remove('configmaps', 'default/owner')
  await api.compact()
  await harness.run(12_000)
  t.same(api.all('pods'), [])
})
