/** Conformance tests for the networking APIs that send no traffic. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { endpointSlices, endpoints, pods, resourceType, serviceCidrs, services } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { checkApi, collect, update } from './api-operations.js'

t.setTimeout(120_000)

const namespace = 'default'
const networking = (plural: string, kind: string, namespaced = false) => resourceType('networking.k8s.io/v1', plural, kind, namespaced)
const slicesOf = async ({ client }: Tools, name: string) =>
  (await client.list(endpointSlices, { namespace, labelSelector: `kubernetes.io/service-name=${name}` })).items
const addresses = (object: Loose): string[] =>
  (object.subsets ?? []).flatMap((one: Loose) => (one.addresses ?? []).map(({ ip }: Loose) => ip))
const ready = ({ status }: Loose): boolean => (status.conditions ?? []).some((one: Loose) => one.type === 'Ready' && one.status === 'True')

/**
 * Creates a Service that selects two of three Pods, and returns their IPs with its Endpoints and EndpointSlices. Before returning, deletes
 * the Pods and the Service and waits until the Endpoints and EndpointSlices are gone.
 */
async function matching(given: Tools): Promise<{ ips: string[]; object: Loose; slices: Loose[] }> {
  const { hand, create, get, remove, settled } = given
  const ips: string[] = []
  for (const [name, label] of [
    ['pod-1', 'yes'],
    ['pod-2', 'yes'],
    ['pod-3', 'no'],
  ] as const) {
    await create(pods, { ...podOf(name), metadata: { name, labels: { e2e: label } } })
    const { status } = await settled(pods, name, 'ready', ready)
    if (label === 'yes') ips.push(status.podIP)
  }
  await create(services, { metadata: { name: 'match' }, spec: { selector: { e2e: 'yes' }, ports: [{ port: 80, targetPort: 8080 }] } })
  await hand.until('both Pods are in', async () => {
    const [object, slices] = [await get(endpoints, 'match'), await slicesOf(given, 'match')]
    return addresses(object).length === 2 && slices.flatMap((one) => one.endpoints ?? []).length === 2
  })
  const found = { ips: ips.sort(), object: await get(endpoints, 'match'), slices: await slicesOf(given, 'match') }
  for (const name of ['pod-1', 'pod-2', 'pod-3']) await remove(pods, name)
  await remove(services, 'match')
  await hand.until('all is gone', async () => (await slicesOf(given, 'match')).length === 0)
  await given.gone(endpoints, 'match')
  return found
}

t.test('services', async (t) => {
  await playTests(t, 'conformance/services', {
    'kubernetes.default Endpoints and EndpointSlices': async (t, given) => {
      const [object, slices] = [await given.get(endpoints, 'kubernetes'), await slicesOf(given, 'kubernetes')]
      t.ok(addresses(object).length > 0)
      t.same(
        slices.flatMap((one) => (one.endpoints ?? []).flatMap((endpoint) => endpoint.addresses)),
        addresses(object),
      )
    },
    'Kubernetes Service': async (t, { get }) => {
      t.match((await get(services, 'kubernetes')).spec.ports, [{ name: 'https', port: 443, protocol: 'TCP' }])
    },
    'Find Kubernetes Service in default Namespace': async (t, { client }) => {
      const { items } = await client.list(services)
      t.ok(items.some(({ metadata }) => metadata.name === 'kubernetes' && metadata.namespace === 'default'))
    },
    'EndpointSlice, creation/deletion': async (t, given) => {
      const { ips, slices } = await matching(given)
      t.same(slices.flatMap((one) => one.endpoints.flatMap((endpoint: Loose) => endpoint.addresses)).sort(), ips)
      t.match(slices[0]?.ports, [{ port: 8080, protocol: 'TCP' }])
    },
    'Endpoints, creation/deletion': async (t, given) => {
      const { ips, object } = await matching(given)
      t.same(addresses(object).sort(), ips)
    },
    'EndpointSlice, "empty" Service': async (t, given) => {
      await given.create(services, { metadata: { name: 'empty' }, spec: { selector: { does: 'not-match' }, ports: [{ port: 80 }] } })
      await given.hand.until('an empty slice', async () => (await slicesOf(given, 'empty')).length === 1)
      t.same((await slicesOf(given, 'empty'))[0]?.endpoints ?? [], [])
    },
    'Endpoints, "empty" Service': async (t, given) => {
      const made = await given.settled(endpoints, 'empty', 'made', () => true)
      t.same(addresses(made), [])
      await given.remove(services, 'empty')
      await given.gone(endpoints, 'empty')
      await given.hand.until('its slices are gone', async () => (await slicesOf(given, 'empty')).length === 0)
    },
    'Service endpoint latency, thresholds': async (t, given) => {
      const { clock } = given.hand.context
      await given.create(pods, { ...podOf('latency'), metadata: { name: 'latency', labels: { latency: 'yes' } } })
      await given.settled(pods, 'latency', 'ready', ready)
      const { resourceVersion } = await given.client.list(endpointSlices, { namespace })
      const begun = new Map<string, number>()
      const took: number[] = []
      given.hand.context.spawn('latency', async () => {
        for await (const { type, object } of await given.client.watch(endpointSlices, { namespace, resourceVersion })) {
          const service = object.metadata.labels?.['kubernetes.io/service-name'] ?? ''
          if (type === 'DELETED' || !object.endpoints?.length || !begun.has(service)) continue
          took.push(clock.monotonic() - (begun.get(service) ?? 0))
          begun.delete(service)
        }
      })
      for (let i = 0; i < 100; i++) {
        begun.set(`latency-${i}`, clock.monotonic())
        await given.create(services, {
          metadata: { name: `latency-${i}`, labels: { latency: 'yes' } },
          spec: { selector: { latency: 'yes' }, ports: [{ port: 80 }] },
        })
      }
      await given.hand.until('all have endpoints', async () => took.length === 100)
      took.sort((a, b) => a - b)
      t.ok((took[49] ?? 0) < 20_000 && (took[89] ?? 0) < 50_000, `${took[49]} ms, ${took[89]} ms`)
      await given.client.deleteCollection(services, { namespace, labelSelector: 'latency=yes' })
      await given.remove(pods, 'latency')
    },
    'EndpointSlice API': (t, given) =>
      checkApi(t, given, { resource: endpointSlices, make: () => ({ addressType: 'IPv4', endpoints: [{ addresses: ['10.0.0.1'] }] }) }),
    'EndpointSlice Mirroring': async (t, given) => {
      const { client, create, remove, hand } = given
      const port = (number: number) => ({ name: 'mirror', port: number, protocol: 'TCP' })
      await create(services, { metadata: { name: 'mirrored' }, spec: { ports: [port(80)] } })
      await create(endpoints, { metadata: { name: 'mirrored' }, subsets: [{ ports: [port(80)], addresses: [{ ip: '10.1.2.3' }] }] })
      const mirrored = async (ip: string, number: number) => {
        const [slice, ...more] = await slicesOf(given, 'mirrored')
        return more.length === 0 && slice?.ports?.[0]?.port === number && slice.endpoints?.[0]?.addresses[0] === ip
      }
      await hand.until('created', () => mirrored('10.1.2.3', 80))
      await update(given, endpoints, 'mirrored', (one) => {
        one.subsets = [{ ports: [port(81)], addresses: [{ ip: '10.2.3.4' }] }]
      })
      await hand.until('updated', () => mirrored('10.2.3.4', 81))
      await remove(endpoints, 'mirrored')
      await hand.until('deleted', async () => (await slicesOf(given, 'mirrored')).length === 0)
      t.equal((await client.get(services, 'mirrored', { namespace })).metadata.name, 'mirrored')
    },
    'Endpoint resource lifecycle': (t, given) =>
      checkApi(t, given, {
        resource: endpoints,
        make: () => ({ subsets: [{ addresses: [{ ip: '10.0.0.24' }], ports: [{ name: 'http', port: 80 }] }] }),
      }),
    'Ingress API': async (t, given) => {
      const resource = networking('ingresses', 'Ingress', true)
      const make = () => ({ spec: { defaultBackend: { service: { name: 'default-backend', port: { number: 80 } } } } })
      await checkApi(t, given, { resource, make, subresources: ['status'] })
      await given.create(resource, { ...make(), metadata: { name: 'ing' } })
      const status = (ip: string) => ({ loadBalancer: { ingress: [{ ip }] } })
      await given.client.patch(resource, 'ing', 'merge', { status: status('169.1.1.1') }, { namespace, subresource: 'status' })
      t.match((await given.get(resource, 'ing')).status, status('169.1.1.1'))
      await update(given, resource, 'ing', (one) => Object.assign(one, { status: status('169.1.1.2') }), 'status')
      t.match((await given.get(resource, 'ing')).status, status('169.1.1.2'))
    },
    'IngressClass API': (t, given) =>
      checkApi(t, given, {
        resource: networking('ingressclasses', 'IngressClass'),
        make: () => ({ spec: { controller: 'example.com/controller' } }),
      }),
    'IPAddress API': (t, given) =>
      checkApi(t, given, {
        resource: networking('ipaddresses', 'IPAddress'),
        names: ['192.168.1.1', '192.168.1.2', '192.168.1.3'],
        make: () => ({ spec: { parentRef: { resource: 'services', namespace, name: 'kubernetes' } } }),
      }),
    'ServiceCIDR API': (t, given) => {
      let count = 0
      return checkApi(t, given, {
        resource: serviceCidrs,
        make: () => ({ spec: { cidrs: [`10.${++count}.0.0/24`] } }),
        subresources: ['status'],
      })
    },
    'Service, complete ServiceStatus lifecycle': async (t, given) => {
      const { client, create, get, remove } = given
      const { resourceVersion } = await client.list(services, { namespace })
      const seen = collect(given, await client.watch(services, { namespace, resourceVersion }))
      await create(services, { metadata: { name: 'status' }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
      t.same((await client.get(services, 'status', { namespace, subresource: 'status' })).status, { loadBalancer: {} })
      const ingress = { loadBalancer: { ingress: [{ ip: '203.0.113.1' }] } }
      await client.patch(
        services,
        'status',
        'merge',
        { metadata: { annotations: { patched: 'true' } }, status: ingress },
        { namespace, subresource: 'status' },
      )
      t.match((await get(services, 'status')).status, ingress)
      const condition = { type: 'StatusUpdate', status: 'True', reason: 'E2E', message: 'Set from e2e test' }
      await update(given, services, 'status', ({ status }) => Object.assign(status, { conditions: [condition] }), 'status')
      t.match((await get(services, 'status')).status.conditions, [condition])
      await client.patch(services, 'status', 'strategic', { metadata: { labels: { patched: 'yes' } } }, { namespace })
      await remove(services, 'status')
      await given.hand.until('told of its end', async () =>
        seen.some(({ type, object }) => type === 'DELETED' && object.metadata.name === 'status'),
      )
      t.ok(seen.some(({ object }) => object.metadata.labels?.['patched'] === 'yes'))
    },
    'Service, deletes a collection of services': (t, given) =>
      checkApi(t, given, { resource: services, make: () => ({ spec: { ports: [{ port: 80 }] } }), subresources: ['status', 'proxy'] }),
  })
})
