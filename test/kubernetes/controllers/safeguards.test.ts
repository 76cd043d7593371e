/** What the small controllers must leave alone. */

import t from 'tap'
import { invalidSinceLabel, lastUsedLabel, trackingConfigMap } from '../../../src/kubernetes/api/meta/secret-tokens.js'
import { pods } from '../../../src/kubernetes/client/resources.js'
import { bootstrapSignerController } from '../../../src/kubernetes/controllers/bootstrap-signer/controller.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import { legacyTokenCleanerController } from '../../../src/kubernetes/controllers/legacy-serviceaccount-token-cleaner/controller.js'
import { volumeExpanderController } from '../../../src/kubernetes/controllers/persistentvolume-expander/controller.js'
import { rootCaCertificatePublisherController } from '../../../src/kubernetes/controllers/root-ca-certificate-publisher/controller.js'
import { recordMigrationEnd } from '../../../src/kubernetes/controllers/storage-version-migrator/crd-status.js'
import { createControllerHarness, writeWithStatus } from '../../support/controller-harness.js'

const dayMs = 24 * 3_600_000

function setUp(t) {
  const harness = createControllerHarness(t.name)
  t.teardown(() => harness.stop())
  return harness
}

t.test('the legacy token cleaner keeps tokens that are in use or have malformed dates', async (t) => {
  const { api, actor, start, run } = setUp(t)
  const namespace = 'default'
  const tokens = { unused: {}, csi: {}, debug: {}, 'bad-use': { [lastUsedLabel]: '1' }, 'bad-mark': { [invalidSinceLabel]: '1' } }
  await api.put('configmaps', { metadata: { name: trackingConfigMap, namespace: 'kube-system' }, data: { since: '2020-01-01' } })
  await api.put('serviceaccounts', { metadata: { name: 'app', namespace }, secrets: Object.keys(tokens).map((name) => ({ name })) })
  const annotations = { 'kubernetes.io/service-account.name': 'app' }
  for (const [name, labels] of Object.entries(tokens))
    await api.put('secrets', { metadata: { name, namespace, labels, annotations }, type: 'kubernetes.io/service-account-token' })
  await api.put('pods', {
    metadata: { name: 'p', namespace },
    spec: {
      containers: [{ name: 'c', image: 'i' }],
      volumes: [{ name: 'v', csi: { driver: 'disk', nodePublishSecretRef: { name: 'csi' } } }],
    },
  })
  const ephemeralContainers = [{ name: 'debug', image: 'i', envFrom: [{ secretRef: { name: 'debug' } }] }]
  void actor('user').client.patch(
    pods,
    'p',
    'strategic',
    { spec: { ephemeralContainers } },
    { namespace, subresource: 'ephemeralcontainers' },
  )
  await run(2 * dayMs)
  start(legacyTokenCleanerController, { settings: { legacyTokenUnusedMs: dayMs } })
  await run(1000)
  const marked = api.all('secrets').filter(({ metadata }) => metadata.labels?.[invalidSinceLabel] === '2026-01-03')
  t.same(marked.map(({ metadata }) => metadata.name).sort(), ['bad-mark', 'unused'])
  t.equal(api.all('secrets').length, 5)
})

t.test('a malformed bootstrap token does not sign cluster-info', async (t) => {
  const { api, start, run } = setUp(t)
  await api.put('configmaps', { metadata: { name: 'cluster-info', namespace: 'kube-public' }, data: { kubeconfig: 'x' } })
  for (const id of ['abcdef', 'toolongid'])
    await api.put('secrets', {
      metadata: { name: `bootstrap-token-${id}`, namespace: 'kube-system' },
      type: 'bootstrap.kubernetes.io/token',
      data: { 'token-id': btoa(id), 'token-secret': btoa('0123456789abcdef'), 'usage-bootstrap-signing': btoa('true') },
    })
  start(bootstrapSignerController, { ports: { crypto: async () => controllerCrypto } })
  await run(1000)
  t.same(Object.keys(api.get('configmaps', 'kube-public/cluster-info').data).sort(), ['jws-kubeconfig-abcdef', 'kubeconfig'])
})

t.test('kube-root-ca.crt keeps a custom description', async (t) => {
  const { api, start, run } = setUp(t)
  const annotations = { 'kubernetes.io/description': 'custom' }
  await api.put('namespaces', { metadata: { name: 'team' } })
  await api.put('configmaps', { metadata: { name: 'kube-root-ca.crt', namespace: 'team', annotations }, data: { 'ca.crt': 'ca' } })
  start(rootCaCertificatePublisherController, { settings: { rootCa: 'ca' } })
  await run(1000)
  t.same(api.get('configmaps', 'team/kube-root-ca.crt').metadata.annotations, annotations)
})

t.test('a claim expands only its own volume', async (t) => {
  const { api, start, run } = setUp(t)
  const capacity = { storage: '1Gi' }
  const accessModes = ['ReadWriteOnce']
  for (const name of ['own', 'foreign']) {
    await writeWithStatus(api, 'persistentvolumeclaims', {
      metadata: { name, namespace: 'default' },
      spec: { accessModes, volumeName: name, resources: { requests: { storage: '2Gi' } } },
      status: { phase: 'Bound', capacity },
    })
    await api.put('persistentvolumes', {
      metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': 'kubernetes.io/host-path' } },
      spec: {
        accessModes,
        capacity,
        hostPath: { path: '/data' },
        claimRef: { uid: api.get('persistentvolumeclaims', 'default/own').metadata.uid },
      },
    })
  }
  start(volumeExpanderController)
  await run(1000)
  t.equal(api.get('persistentvolumes', 'own').spec.capacity.storage, '2Gi')
  t.equal(api.get('persistentvolumes', 'foreign').spec.capacity.storage, '1Gi')
})

t.test('only a successful migration shortens storedVersions', async (t) => {
  const definition = {
    metadata: { generation: 1 },
    spec: { versions: [{ name: 'v1' }, { name: 'v2', storage: true }] },
    status: { conditions: [{ type: 'StorageMigrating', observedGeneration: 1 }] },
  }
  const applied = []
  const client = { get: async () => definition, apply: async (_resource, { status }) => applied.push(status.storedVersions) }
  for (const succeeded of [false, true])
    await recordMigrationEnd({ client, now: () => 0 }, { group: 'example.com', resource: 'toys' }, succeeded)
  t.strictSame(applied, [undefined, ['v2']])
})
