/** Tests that the controllers obey the settings that come from kube-controller-manager's flags. */
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import { horizontalPodAutoscalers, pods, replicaSets } from '../../../src/kubernetes/client/resources.js'
import { certificateSigningController } from '../../../src/kubernetes/controllers/certificatesigningrequest-signing/controller.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import { endpointSliceController } from '../../../src/kubernetes/controllers/endpointslice/controller.js'
import { legacyTokenCleanerController } from '../../../src/kubernetes/controllers/legacy-serviceaccount-token-cleaner/controller.js'
import { nodeLifecycleController } from '../../../src/kubernetes/controllers/node-lifecycle/controller.js'
import { createRequest } from '../../support/certificate-request.js'
import { createControllerHarness, readyPod, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'
import { withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'

t.test('a signer uses its own CA and the configured duration', async (t) => {
  const collection = 'certificatesigningrequests.certificates.k8s.io'
  const { caCertificate: certificate, caKey: key = '' } = createPki({ clusterName: 'other', dnsNames: [], ipAddresses: [] })
  const harness = createControllerHarness('signers')
  const signing = { bySigner: { 'kubernetes.io/kube-apiserver-client': { certificate, key } }, durationMs: 3_600_000 }
  harness.start(certificateSigningController, { settings: { signing }, ports: { crypto: async () => controllerCrypto } })
  const { request } = await createRequest('CN=jane')
  const status = {
    conditions: [{ type: 'Approved', status: 'True', lastUpdateTime: '2026-01-01T00:00:00Z', lastTransitionTime: '2026-01-01T00:00:00Z' }],
  }
  for (const signer of ['kube-apiserver-client', 'kubelet-serving']) {
    const spec = { request, signerName: `kubernetes.io/${signer}`, usages: ['client auth'] }
    await harness.api.put(collection, {
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name: signer },
      spec,
    })
    await harness.api.putStatus(collection, { ...harness.api.get(collection, signer), status }, 'approval')
  }
  await harness.until('one is signed', () => harness.api.get(collection, 'kube-apiserver-client').status.certificate)
  const { X509Certificate } = await import('node:crypto')
  const signed = new X509Certificate(atob(harness.api.get(collection, 'kube-apiserver-client').status.certificate))
  t.ok(signed.verify(new X509Certificate(certificate).publicKey))
  t.equal(Date.parse(signed.validTo) - harness.clock.now() <= 3_600_000, true)
  await harness.run(1_000)
  t.same(harness.api.get(collection, 'kubelet-serving').status, status, 'a signer without a CA signs nothing')
  harness.stop()
})

t.test('an EndpointSlice has at most the configured number of endpoints', async (t) => {
  const harness = createControllerHarness('slices')
  harness.start(endpointSliceController, { settings: { endpointsPerSliceMax: 2 } })
  const labels = { app: 'web' }
  const spec = { selector: labels, ports: [{ port: 80 }], clusterIP: 'None' }
  await harness.api.put('services', { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web', namespace }, spec })
  await harness.api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } })
  for (const n of [1, 2, 3]) {
    const metadata = { name: `p${n}`, namespace, labels }
    const made = await harness.api.put('pods', {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers: [{ name: 'c', image: 'i' }], nodeName: 'n1' },
    })
    const ready: Loose = readyPod(made, harness.clock.now())
    await harness.api.putStatus('pods', { ...ready, status: { ...ready.status, podIP: `10.1.0.${n}`, podIPs: [{ ip: `10.1.0.${n}` }] } })
  }
  const sizes = () =>
    harness.api
      .all('endpointslices.discovery.k8s.io')
      .map(({ endpoints }: Loose) => endpoints.length)
      .sort()
  await harness.until('all are endpoints', () => sizes().reduce((sum: number, size: number) => sum + size, 0) === 3)
  t.same(sizes(), [1, 2])
  harness.stop()
})

t.test('an eviction rate of 0 adds no NoExecute taint', async (t) => {
  const node = (name: string): Loose => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: {},
    status: { conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: '2026-01-01T00:00:00Z' }] },
  })
  const effects = async (rate: number): Promise<string[]> => {
    const harness = createControllerHarness('rate')
    harness.start(nodeLifecycleController, { settings: { eviction: { rate } } })
    for (const name of ['silent', 'live']) await writeWithStatus(harness.api, 'nodes', node(name))
    const beating = harness.clock.every(10_000, async () => {
      const status = { conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: formatTime(harness.clock.now()) }] }
      await harness.api.putStatus('nodes', { ...harness.api.get('nodes', 'live'), status })
    })
    await harness.run(120_000)
    beating.cancel()
    harness.stop()
    return harness.api
      .get('nodes', 'silent')
      .spec.taints.map(({ effect }: Loose) => effect)
      .sort()
  }
  t.same(await effects(0), ['NoSchedule'])
  t.same(await effects(1), ['NoExecute', 'NoSchedule'])
})

t.test('an unused auto-generated token is invalidated and then deleted', async (t) => {
  const harness = createControllerHarness('tokens')
  const dayMs = 24 * 3_600_000
  harness.start(legacyTokenCleanerController, { settings: { legacyTokenUnusedMs: dayMs } })
  const tracking = { name: 'kube-apiserver-legacy-service-account-token-tracking', namespace: 'kube-system' }
  await harness.api.put('configmaps', { apiVersion: 'v1', kind: 'ConfigMap', metadata: tracking, data: { since: '2025-12-01' } })
  await harness.api.put('serviceaccounts', {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'a', namespace },
    secrets: [{ name: 's' }],
  })
  const annotations = { 'kubernetes.io/service-account.name': 'a' }
  const type = 'kubernetes.io/service-account-token'
  await harness.api.put('secrets', { apiVersion: 'v1', kind: 'Secret', type, metadata: { name: 's', namespace, annotations } })
  const secret = () => harness.api.get('secrets', 'default/s')
  await harness.until('it is invalid', () => secret().metadata.labels?.['kubernetes.io/legacy-token-invalid-since'], 3 * dayMs)
  await harness.until('it is gone', () => !secret(), 4 * dayMs)
  t.ok(harness.clock.monotonic() < 8 * dayMs)
  harness.stop()
})

t.test('the autoscaler uses the configured period, window and tolerance', async (t) => {
  const labels = { app: 'web' }
  let use = 70
  let names: string[] = []
  const elsewhere = (path: string) => {
    if (!path.startsWith('/apis/metrics.k8s.io/v1beta1/namespaces/default/pods?')) return undefined
    const containers = [{ name: 'c', usage: { cpu: `${use}m` } }]
    return { items: names.map((name) => ({ metadata: { name }, timestamp: '2036-01-01T00:00:00Z', window: '30s', containers })) }
  }
  const controllers = ['horizontal-pod-autoscaler-controller', 'replicaset-controller'] as const
  const settings = { autoscaling: { periodMs: 1_000, downscaleWindowMs: 5_000, tolerance: 0.5 } }
  await withWorkload({ controllers, elsewhere, settings }, async ({ client, until, pause, context }) => {
    const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '100m' } } }]
    await client.create(replicaSets, {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: 'web', namespace },
      spec: { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
    })
    const size = async () => {
      names = (await client.list(pods, { namespace })).items.map(({ metadata }) => metadata.name)
      return (await client.get(replicaSets, 'web', { namespace })).status?.readyReplicas
    }
    await until('two pods are ready', async () => (await size()) === 2)
    await client.create(horizontalPodAutoscalers, {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web', namespace },
      spec: {
        maxReplicas: 8,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web' },
        metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } }],
      },
    })
    await pause(10_000)
    t.equal(await size(), 2, '1.4 times the target is within the tolerance')
    use = 100
    await until('there are more', async () => (await size()) === 4, 5_000)
    use = 10
    const from = context.clock.monotonic()
    await until('there are fewer', async () => (await size()) === 1, 20_000)
    t.ok(context.clock.monotonic() - from < 20_000)
  })
})
