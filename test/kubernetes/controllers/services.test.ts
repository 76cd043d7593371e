/** Tests the plans for Endpoints and EndpointSlices, and both controllers against an API. */

import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import type { Pod, Service } from '../../../src/kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../src/kubernetes/api/types/discovery-v1.js'
import { endpointsController } from '../../../src/kubernetes/controllers/endpoints/controller.js'
import { planEndpoints } from '../../../src/kubernetes/controllers/endpoints/reconcile.js'
import { endpointSliceController } from '../../../src/kubernetes/controllers/endpointslice/controller.js'
import { planSlices } from '../../../src/kubernetes/controllers/endpointslice/reconcile.js'
import { assignTopologyHints } from '../../../src/kubernetes/controllers/endpointslice/topology-hints.js'
import { planMirror } from '../../../src/kubernetes/controllers/endpointslice-mirroring/reconcile.js'
import { type ControllerHarness, createControllerHarness, readyPod, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const service = (spec: Loose = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default', uid: 's', labels: { team: 'a' } },
  spec: {
    clusterIP: '10.0.0.10',
    ipFamilies: ['IPv4'],
    selector: { app: 'web' },
    ports: [{ name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }],
    ...spec,
  },
})
const pod = (n: number, { ready = true, phase = 'Running', going = false, ports = [], spec = {}, ips }: Loose = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: `p${n}`,
    namespace: 'default',
    uid: `u${n}`,
    labels: { app: 'web' },
    ...(going ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
  },
  spec: { containers: [{ name: 'c', image: 'i', ports }], nodeName: 'n1', ...spec },
  status: {
    phase,
    podIPs: (ips ?? [`10.1.0.${n}`]).map((ip: string) => ({ ip })),
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
  },
})
const node = (): Loose => ({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1', labels: { 'topology.kubernetes.io/zone': 'z1' } } })
const plan = (one: Service, pods: Pod[], slices: EndpointSlice[] = []) => planSlices({ service: one, pods, slices, nodeOf: node })

t.test("an endpoint's ready, serving and terminating conditions follow its pod", (t) => {
  const conditions = (one: Service, p: Pod) => plan(one, [p]).create[0]?.endpoints?.[0]?.conditions
  t.strictSame(conditions(service(), pod(1)), { ready: true, serving: true, terminating: false })
  t.strictSame(conditions(service(), pod(1, { ready: false })), { ready: false, serving: false, terminating: false })
  t.strictSame(conditions(service(), pod(1, { going: true })), { ready: false, serving: true, terminating: true })
  t.strictSame(conditions(service({ publishNotReadyAddresses: true }), pod(1, { ready: false, going: true })), {
    ready: true,
    serving: false,
    terminating: true,
  })
  t.equal(conditions(service(), pod(1, { phase: 'Failed' })), undefined)
  t.end()
})

t.test('slices have the expected metadata, ports and endpoints', (t) => {
  const [slice] = plan(service({ clusterIP: 'None', trafficDistribution: 'PreferClose' }), [
    pod(1, { spec: { hostname: 'h', subdomain: 'web' } }),
  ]).create
  t.match(slice, {
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    metadata: {
      generateName: 'web-',
      labels: {
        team: 'a',
        'kubernetes.io/service-name': 'web',
        'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
        'service.kubernetes.io/headless': '',
      },
      ownerReferences: [{ kind: 'Service', uid: 's', controller: true }],
    },
    endpoints: [
      {
        addresses: ['10.1.0.1'],
        nodeName: 'n1',
        zone: 'z1',
        hostname: 'h',
        targetRef: { kind: 'Pod', name: 'p1', uid: 'u1' },
        hints: { forZones: [{ name: 'z1' }] },
      },
    ],
  })
  t.strictSame(
    plan(service(), []).create.map(({ endpoints }) => endpoints),
    [[]],
    'a Service without endpoints has one empty slice',
  )
  t.strictSame(
    plan(service({ ipFamilies: ['IPv4', 'IPv6'] }), [pod(1, { ips: ['10.1.0.1', 'fd00::1'] })]).create.map(({ addressType, endpoints }) => [
      addressType,
      endpoints?.[0]?.addresses,
    ]),
    [
      ['IPv4', ['10.1.0.1']],
      ['IPv6', ['fd00::1']],
    ],
  )
  const named = service({ ports: [{ name: 'http', port: 80, targetPort: 'web' }] })
  const byName = plan(named, [
    pod(1, { ports: [{ name: 'web', containerPort: 1 }] }),
    pod(2, { ports: [{ name: 'web', containerPort: 2 }] }),
  ]).create
  t.strictSame(
    byName.map(({ ports }) => ports?.[0]?.port),
    [1, 2],
    'pods with different numbers for a named port get separate slices',
  )
  t.end()
})

t.test('each endpoint is in exactly one slice, a slice has at most 100, and a second plan changes nothing', (t) => {
  const random = createRandom('slices')
  let slices: EndpointSlice[] = []
  for (let round = 0; round < 30; round++) {
    const pods = Array.from({ length: random.below(350) }, (_, i) => pod(i + random.below(20))).filter(
      (one, i, all) => all.findIndex(({ metadata }) => metadata.uid === one.metadata.uid) === i,
    )
    const { create, update, remove } = plan(service(), pods, slices)
    slices = [
      ...slices
        .filter((one) => !remove.includes(one))
        .map((one) => update.find(({ metadata }) => metadata.name === one.metadata.name) ?? one),
      ...create.map((one, i) => ({ ...one, metadata: { ...one.metadata, name: `s${round}-${i}` } })),
    ]
    const held = slices.flatMap(({ endpoints = [] }) => endpoints.map(({ targetRef }) => targetRef?.uid))
    if (held.length !== pods.length || new Set(held).size !== pods.length)
      t.fail(`round ${round}: ${held.length} endpoints for ${pods.length} pods`)
    if (slices.some(({ endpoints = [] }) => endpoints.length > 100)) t.fail('a slice has more than 100 endpoints')
    const again = plan(service(), pods, slices)
    t.strictSame([again.create.length, again.update.length, again.remove.length], [0, 0, 0], `round ${round} needs no further change`)
  }
  t.end()
})

t.test('Endpoints are grouped into subsets by port and truncated at 1000', (t) => {
  t.strictSame(
    planEndpoints(service(), [pod(2), pod(1), pod(3, { ready: false })]).subsets.map(({ addresses, notReadyAddresses, ports }) => [
      addresses?.map(({ ip }) => ip),
      notReadyAddresses?.map(({ ip }) => ip),
      ports,
    ]),
    [[['10.1.0.1', '10.1.0.2'], ['10.1.0.3'], [{ name: 'http', port: 8080, protocol: 'TCP' }]]],
  )
  t.strictSame(planEndpoints(service(), [pod(1, { going: true })]).subsets, [], 'terminating pods are left out')
  const many = planEndpoints(
    service(),
    Array.from({ length: 1100 }, (_, i) => pod(i, { ips: [`10.${i >> 8}.0.${i & 255}`], ready: i % 2 === 0 })),
  )
  t.ok(many.truncated)
  t.strictSame([many.subsets[0]?.addresses?.length, many.subsets[0]?.notReadyAddresses?.length], [550, 450])
  t.end()
})

const slicesOfWeb = ({ api }: ControllerHarness): Loose[] =>
  api.all('endpointslices.discovery.k8s.io').filter(({ metadata }) => metadata.name !== 'kubernetes')

t.test('both controllers react to changes of pods and Services', async (t) => {
  const harness = createControllerHarness('services', { settings: { serviceCidrs: ['10.0.0.0/24'] } })
  harness.start(endpointsController)
  harness.start(endpointSliceController)
  await harness.api.put('nodes', node())
  await harness.api.put('services', service())
  const created = await harness.api.put('pods', { ...pod(1), status: undefined })
  await harness.api.putStatus('pods', { ...readyPod(created, harness.clock.now()), status: pod(1).status })
  const slices = () => slicesOfWeb(harness)
  await harness.until(
    'the pod is an endpoint',
    () =>
      slices()[0]?.endpoints?.[0]?.conditions.ready === true &&
      harness.api.get('endpoints', 'default/web')?.subsets?.[0]?.addresses?.length === 1,
  )
  t.equal(slices().length, 1)
  t.match(harness.api.get('endpoints', 'default/web').metadata.labels, {
    team: 'a',
    'endpoints.kubernetes.io/managed-by': 'endpoint-controller',
  })
  const current = harness.api.get('pods', 'default/p1')
  await harness.api.put('pods', { ...current, metadata: { ...current.metadata, labels: { app: 'other' } } })
  await harness.until(
    'the endpoint is removed',
    () => slices().length === 1 && !slices()[0].endpoints?.length && !harness.api.get('endpoints', 'default/web')?.subsets?.length,
  )
  await harness.api.remove('services', 'default/web')
  await harness.until('the Endpoints are deleted with the Service', () => !harness.api.get('endpoints', 'default/web'))
  harness.stop()
})

t.test('reuses only its own live slices, and skips pods without a node or port', async (t) => {
  const counts = ({ create, update, remove }) => [create.length, update.length, remove.length]
  const [placeholder] = plan(service(), []).create
  const changed = (metadata) => [{ ...placeholder, metadata: { ...placeholder.metadata, ...metadata } }]
  t.strictSame(counts(plan(service(), [pod(1)], [placeholder])), [0, 1, 0], 'the placeholder is rewritten')
  t.strictSame(counts(plan(service(), [], changed({ ownerReferences: [{ uid: 'earlier' }] }))), [1, 0, 1])
  t.strictSame(counts(plan(service(), [], changed({ deletionTimestamp: '2026-01-01T00:00:00Z' }))), [1, 0, 0])
  t.strictSame(
    planSlices({ service: service(), pods: [pod(1)], slices: [], nodeOf: () => undefined }).create[0].endpoints,
    [],
    'a pod on a missing node is skipped',
  )
  t.strictSame(planEndpoints(service({ clusterIP: 'None', ports: [{ port: 80, targetPort: 'none' }] }), [pod(1)]).subsets, [])
})

t.test('topology hints follow the CPU of each zone', async (t) => {
  const hints = (cpus, zones) => {
    const nodes = Object.entries(cpus).map(([zone, cpu]) => ({
      metadata: { labels: { 'topology.kubernetes.io/zone': zone } },
      status: { allocatable: { cpu }, conditions: [{ type: 'Ready', status: 'True' }] },
    }))
    const endpoints = [...zones].map((zone, i) => ({ zone, addresses: [`10.0.0.${i}`], conditions: { ready: true } }))
    return assignTopologyHints(endpoints, nodes) ?? endpoints.map((one) => one.hints.forZones[0].name).join('')
  }
  t.equal(hints({ a: '4', b: '4' }, 'abab'), 'abab')
  t.equal(hints({ a: '2', b: '6' }, 'aaab'), 'abbb')
  t.equal(hints({ a: '4', b: '4' }, 'aaaaaaabbbbb'), 'aaaaaabbbbbb', 'a zone that is not overloaded gets its share too')
  t.match(hints({ a: '4', b: '4' }, 'aab'), /overload threshold \(3 endpoints, 2 zones\)/)
  t.match(hints({ a: '4' }, 'aa'), /Insufficient Node information/)
})

t.test('ports share a subset if the same addresses serve them', async (t) => {
  const ports = [
    { name: 'fixed', port: 80, targetPort: 80, protocol: 'TCP' },
    { name: 'named', port: 81, targetPort: 'web', protocol: 'TCP' },
  ]
  const pods = [1, 2].map((n) => pod(n, { ports: [{ name: 'web', containerPort: 8000 + n, protocol: 'TCP' }] }))
  t.strictSame(
    planEndpoints(service({ ports }), pods).subsets.map(
      (one) => `${one.ports.map(({ port }) => port)}: ${one.addresses.map(({ ip }) => ip)}`,
    ),
    ['80: 10.1.0.1,10.1.0.2', '8001: 10.1.0.1', '8002: 10.1.0.2'],
  )
  const subsets = [
    { addresses: [{ ip: '10.1.0.1' }], ports: [{ name: 'a', port: 1 }] },
    { addresses: [{ ip: '10.1.0.1' }], ports: [{ name: 'b', port: 2 }] },
  ]
  const { create } = planMirror({ apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'db' }, subsets }, [])
  t.strictSame(
    create.map((slice) => slice.ports.length),
    [2],
    'mirrored slices are grouped in the same way',
  )
})

t.test('truncation shortens every subset in proportion', async (t) => {
  const ports = [{ name: 'named', port: 81, targetPort: 'web', protocol: 'TCP' }]
  const pods = Array.from({ length: 2000 }, (_, i) =>
    pod(i, { ips: [`10.${i >> 8}.0.${i & 255}`], ports: [{ name: 'web', containerPort: i < 1500 ? 1 : 2, protocol: 'TCP' }] }),
  )
  t.strictSame(
    planEndpoints(service({ ports }), pods).subsets.map(({ addresses }) => addresses.length),
    [750, 250],
  )
})

t.test('new endpoints that fit in no one slice get a new slice', async (t) => {
  const planned = (count, slices) =>
    planSlices({ service: service(), pods: Array.from({ length: count }, (_, i) => pod(i)), slices, nodeOf: () => node(), endpointsMax: 4 })
  const { create: slices } = planned(3, [])
  const counts = ({ create, update }) => [create.length, update.length]
  t.strictSame(counts(planned(4, slices)), [0, 1])
  t.strictSame(counts(planned(5, slices)), [1, 0])
})

t.test("a Service's slices survive a change to ExternalName, and its events explain missing pods and hints", async (t) => {
  const harness = createControllerHarness('events', { settings: { serviceCidrs: ['10.0.0.0/24'] } })
  const { api } = harness
  harness.start(endpointSliceController)
  const status = { allocatable: { cpu: '1' }, conditions: [{ type: 'Ready', status: 'True' }] }
  for (const name of ['n1', 'n2'])
    await writeWithStatus(api, 'nodes', { ...node(), metadata: { name, labels: { 'topology.kubernetes.io/zone': name } }, status })
  for (const n of [1, 2, 3]) await writeWithStatus(api, 'pods', pod(n, { spec: { nodeName: `n${n}` } }))
  const change = async (annotations, spec = {}) => {
    const current = api.get('services', 'default/web') ?? service()
    await api.put('services', { ...current, metadata: { ...current.metadata, annotations }, spec: { ...current.spec, ...spec } })
  }
  const recorded = (reason) => api.all('events').find((one) => one.reason === reason)
  await change({ 'service.kubernetes.io/topology-mode': 'Auto' })
  await harness.until('hints are on', () => recorded('TopologyAwareHintsEnabled'))
  await change({})
  await harness.until('hints are off', () => recorded('TopologyAwareHintsDisabled'))
  t.match(recorded('FailedToUpdateEndpointSlices'), {
    source: { component: 'endpoint-slice-controller' },
    message: 'Error updating Endpoint Slices for Service default/web: skipping Pod p3 for Service default/web: Node n3 Not Found',
  })
  await change({}, { type: 'ExternalName', externalName: 'example.test' })
  await harness.run(5000)
  t.equal(slicesOfWeb(harness).length, 1)
  harness.stop()
})
