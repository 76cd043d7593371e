/** Tests the zone against the examples of the Kubernetes DNS specification, section by section, and against edge cases. */
import t from 'tap'
import type { Service } from '../../../../src/kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../../src/kubernetes/api/types/discovery-v1.js'
import type { DnsResponse } from '../../../../src/kubernetes/node/dns/message.js'
import type { ZoneSource } from '../../../../src/kubernetes/node/dns/targets.js'
import { lookUp } from '../../../../src/kubernetes/node/dns/zone.js'

const service = (name: string, spec: object): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default' } as Service['metadata'],
  spec,
})
const slice = (of: string, endpoints: EndpointSlice['endpoints'], ports: EndpointSlice['ports'] = []): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: `${of}-1`, namespace: 'default', labels: { 'kubernetes.io/service-name': of } } as EndpointSlice['metadata'],
  addressType: 'IPv4',
  endpoints,
  ports,
})

const services = [
  service('kubernetes', {
    clusterIP: '10.3.0.1',
    clusterIPs: ['10.3.0.1'],
    ports: [{ name: 'https', port: 443, protocol: 'TCP' }, { port: 80 }],
  }),
  service('both', { clusterIP: '10.3.0.2', clusterIPs: ['10.3.0.2', 'fd00::2'], ports: [{ port: 80 }] }),
  service('headless', { clusterIP: 'None', clusterIPs: ['None'] }),
  service('silent', { clusterIP: 'None', clusterIPs: ['None'] }),
  service('early', { clusterIP: 'None', publishNotReadyAddresses: true }),
  service('foo', { type: 'ExternalName', externalName: 'www.example.com' }),
]
const https = [{ name: 'https', port: 8443, protocol: 'TCP' }]
const slices = [
  slice(
    'headless',
    [
      { addresses: ['10.3.0.100'], hostname: 'my-pet', conditions: { ready: true } },
      { addresses: ['10.3.0.101'] },
      { addresses: ['10.3.0.102'], hostname: 'late', conditions: { ready: false } },
    ],
    https,
  ),
  slice('silent', [{ addresses: ['10.3.0.103'], conditions: { ready: false } }], https),
  slice('early', [{ addresses: ['10.3.0.104'], hostname: 'soon', conditions: { ready: false } }], https),
  slice('kubernetes', [{ addresses: ['10.3.0.105'], hostname: 'one' }], https),
]
const source: ZoneSource = {
  hasNamespace: (name) => name === 'default',
  service: (namespace, name) => services.find(({ metadata }) => namespace === 'default' && metadata.name === name),
  slices: (_, name) => slices.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name),
  servicesAt: (address) => services.filter(({ spec }) => spec?.clusterIPs?.includes(address)),
  slicesAt: (address) => slices.filter(({ endpoints }) => endpoints?.some((one) => one.addresses.includes(address))),
}

const query = (name: string, type: string): DnsResponse | undefined => lookUp('cluster.local', source, { name, type })
/** Returns the response's records in short form, such as `A 10.3.0.1`, or its negative result. */
const records = (name: string, type: string): string[] | string => {
  const response = query(name, type)
  if (!response) return 'not ours'
  if (response.answers.length === 0) {
    t.match(response.authorities, [{ name: 'cluster.local', data: { type: 'SOA' } }], 'a negative response has the SOA record')
    return response.code === 'NOERROR' ? 'NODATA' : response.code
  }
  return response.answers.map(({ data }) => Object.values(data).join(' '))
}
const local = 'svc.cluster.local'

t.test('2.2 schema version', async (t) => {
  t.same(records('dns-version.cluster.local', 'TXT'), ['TXT 1.1.0'])
  t.same(records('dns-version.cluster.local', 'A'), 'NXDOMAIN')
})

t.test('2.3 a Service with a cluster IP', async (t) => {
  t.same(records(`kubernetes.default.${local}`, 'A'), ['A 10.3.0.1'])
  t.same(records(`_https._tcp.kubernetes.default.${local}`, 'SRV'), [`SRV 0 100 443 kubernetes.default.${local}`])
  t.match(query(`_https._tcp.kubernetes.default.${local}`, 'SRV'), {
    additionals: [{ name: `kubernetes.default.${local}`, data: { address: '10.3.0.1' } }],
  })
  t.same(records('1.0.3.10.in-addr.arpa', 'PTR'), [`PTR kubernetes.default.${local}`])
  t.same([records(`both.default.${local}`, 'A'), records(`both.default.${local}`, 'AAAA')], [['A 10.3.0.2'], ['AAAA fd00::2']])
  t.same(records(`2.${'0.'.repeat(29)}d.f.ip6.arpa`, 'PTR'), [`PTR both.default.${local}`])
  t.same(records(`one.kubernetes.default.${local}`, 'A'), ['A 10.3.0.105'], 'its endpoints have names too')
  t.same(records('105.0.3.10.in-addr.arpa', 'PTR'), [`PTR one.kubernetes.default.${local}`])
})

t.test('2.4 a headless Service', async (t) => {
  t.same(records(`headless.default.${local}`, 'A'), ['A 10.3.0.100', 'A 10.3.0.101'], 'ready endpoints only')
  t.same(records(`my-pet.headless.default.${local}`, 'A'), ['A 10.3.0.100'])
  t.same(records(`10-3-0-101.headless.default.${local}`, 'A'), ['A 10.3.0.101'])
  t.same(records(`late.headless.default.${local}`, 'A'), 'NXDOMAIN')
  t.same(records(`_https._tcp.headless.default.${local}`, 'SRV'), [
    `SRV 0 50 8443 my-pet.headless.default.${local}`,
    `SRV 0 50 8443 10-3-0-101.headless.default.${local}`,
  ])
  t.same(records('100.0.3.10.in-addr.arpa', 'PTR'), [`PTR my-pet.headless.default.${local}`])
  t.same(records(`silent.default.${local}`, 'A'), 'NXDOMAIN', 'no endpoint is ready')
  t.same(records(`soon.early.default.${local}`, 'A'), 'NXDOMAIN', 'only the slice says what is ready')
})

t.test("SRV records of a Service's own name list every port, named or not", async (t) => {
  const [headless, plain] = [`headless.default.${local}`, `kubernetes.default.${local}`]
  t.strictSame(records(headless, 'SRV'), [`SRV 0 50 8443 my-pet.${headless}`, `SRV 0 50 8443 10-3-0-101.${headless}`])
  t.strictSame(records(plain, 'SRV'), [`SRV 0 50 443 ${plain}`, `SRV 0 50 80 ${plain}`])
})

t.test('2.5 an ExternalName Service', async (t) => {
  for (const type of ['A', 'AAAA', 'CNAME']) t.same(records(`foo.default.${local}`, type), ['CNAME www.example.com'])
})

t.test('2.6 deprecated pod records', async (t) => {
  t.same(records('10-1-2-3.default.pod.cluster.local', 'A'), ['A 10.1.2.3'])
  t.same(records('fd00--1.default.pod.cluster.local', 'AAAA'), ['AAAA fd00::1'])
  for (const name of ['10-1-2-300.default', 'web.default', '10-1-2-3.nowhere'])
    t.same(records(`${name}.pod.cluster.local`, 'A'), 'NXDOMAIN')
})

t.test('names are case-insensitive, and the response keeps the case of the query', async (t) => {
  const name = 'KuberneteS.Default.SVC.Cluster.Local'
  t.match(query(name, 'A'), { answers: [{ name, data: { address: '10.3.0.1' } }], authoritative: true })
  t.same(records(`_HTTPS._TCP.kubernetes.default.${local}`, 'SRV').length, 1)
})

t.test('an existing name without matching records gets NODATA, and a missing name NXDOMAIN', async (t) => {
  const empty = ['cluster.local', local, `default.${local}`, 'default.pod.cluster.local']
  for (const name of [...empty, `kubernetes.default.${local}`]) t.same(records(name, 'AAAA'), 'NODATA', name)
  const absent = ['x.cluster.local', `nowhere.${local}`, `x.default.${local}`, `_http._tcp.kubernetes.default.${local}`]
  for (const name of [...absent, `_udp.kubernetes.default.${local}`, `a.b.kubernetes.default.${local}`])
    t.same(records(name, 'A'), 'NXDOMAIN', name)
  t.same(records('cluster.local', 'NS'), [`NS kube-dns.kube-system.${local}`])
})

t.test('names outside the cluster are not answered', async (t) => {
  for (const name of ['example.com', 'mycluster.local', 'local', '', '9.9.9.9.in-addr.arpa']) t.same(records(name, 'A'), 'not ours', name)
})
