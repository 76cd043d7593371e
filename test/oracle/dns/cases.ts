/** Seeded Services of every kind with their endpoints, and the names to query. */

import type { Random } from '../../../src/base/random.js'
import { parseIp } from '../../../src/kubernetes/api/validation/ip.js'
import { isOld } from './servers.js'

const serviceNameLabel = 'kubernetes.io/service-name'
/** Hostnames, port names and Service names collide on purpose. */
const words = ['web', 'tcp', 'svc', 'db-0', 'pod']
const kinds = ['ClusterIP', 'headless', 'NodePort', 'ExternalName', 'headless', 'LoadBalancer', 'ExternalName', 'headless']
const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, index) => make(index))

function portsOf(random: Random, count: number) {
  const names = random.shuffle(words)
  const pairs = random.shuffle(['TCP', 'UDP', 'SCTP'].flatMap((protocol) => [53, 8080].map((port) => ({ protocol, port }))))
  return times(count, (index) => ({ name: count === 1 && random.chance(0.5) ? '' : names[index], ...pairs[index] }))
}

function specOf(random: Random, kind: string, inside: string) {
  const outside = ['www.example.test', 'www.example.test.', 'missing.example.test', 'broken.example.test', '192.0.2.9']
  const ports = portsOf(random, random.between(kind === 'headless' || kind === 'ExternalName' ? 0 : 1, 3))
  if (kind === 'ExternalName') return { type: kind, ports, externalName: random.chance(0.5) ? inside : random.pick(outside) }
  return {
    ports,
    ...(kind === 'headless' ? { clusterIP: 'None' } : { type: kind }),
    ...random.pick([{}, {}, { ipFamilyPolicy: 'RequireDualStack' }, { ipFamilies: ['IPv6'] }]),
    ...(random.chance(0.3) && { selector: { app: 'db' } }),
    publishNotReadyAddresses: random.chance(0.3),
  }
}

function sliceOf(random: Random, subnet: number) {
  const addressType = random.pick(['IPv4', 'IPv4', 'IPv6'])
  const count = random.pick([0, 1, 1, 2, 3, 5, 12, 25, 60])
  const address = (host: number) => (addressType === 'IPv4' ? `10.9.${subnet}.${host}` : `fd09:${subnet}::${host || ''}`)
  return {
    addressType,
    // The old CoreDNS crashes on a port without a number.
    ports: portsOf(random, random.below(3)).map((port) => (random.chance(0.1) && !isOld ? { name: port.name } : port)),
    endpoints: times(count, () => ({
      addresses: [...new Set(times(random.pick([1, 1, 1, 2]), () => address(random.below(4 * count))))],
      ...(random.chance(0.4) && { hostname: random.pick(words) }),
      conditions: random.pick([{}, { ready: true }, { ready: true }, { ready: false }, { ready: false, serving: true, terminating: true }]),
    })),
  }
}

/** Returns the random objects of one namespace. For Services that select pods, the cluster's controller adds more slices. */
export function generateObjects(random: Random, namespace: string) {
  const names = random.shuffle([...words, 'a', 'x'.repeat(63), namespace])
  const subnet = random.between(1, 255)
  const object = (kind: string, name: string, fields: object, labels = {}) => ({
    apiVersion: kind === 'EndpointSlice' ? 'discovery.k8s.io/v1' : 'v1',
    kind,
    metadata: { namespace, name, labels },
    ...fields,
  })
  const slice = (service: string, index: number, fields: object) =>
    object('EndpointSlice', `${service}.${index}`, fields, { [serviceNameLabel]: service })
  const inside = () => `${random.pick([...names, 'orphan'])}.${namespace}.svc.cluster.local`
  const pod = () => ({
    containers: [{ name: 'main', image: 'app' }],
    ...(random.chance(0.7) && { hostname: random.pick(words), subdomain: random.pick(names) }),
    ...(random.chance(0.3) && { readinessGates: [{ conditionType: 'example.test/never' }] }),
  })
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    ...names.map((name, index) => object('Service', name, { spec: specOf(random, kinds[index], inside()) })),
    ...[...names, 'orphan'].flatMap((name) => times(random.below(3), (index) => slice(name, index, sliceOf(random, subnet)))),
    object('Service', 'fqdn', { spec: { clusterIP: 'None' } }),
    slice('fqdn', 0, { addressType: 'FQDN', endpoints: [{ addresses: ['www.example.test'] }], ports: portsOf(random, 1) }),
    ...times(3, (index) => object('Pod', `db-${index}`, { spec: pod() }, { app: 'db' })),
  ]
}

function reverseNames(address: string): string[] {
  const ip = parseIp(address)
  if (!ip) return []
  const parts = ip.family === 4 ? address.split('.') : [...Buffer.from(ip.bytes).toString('hex')]
  return [`${parts.reverse().join('.')}.${ip.family === 4 ? 'in-addr' : 'ip6'}.arpa`]
}

const inDomain = (name: string) => `${name}.cluster.local`
const podLabels = ['10-1-2-3', '10-1-2-300', '010-1-2-3', '10-1-2', 'fd00--1', 'fd00-1--2', 'web', 'a.10-1-2-3', 'a.b.c.10-1-2-3']

/** The names that no generated object affects. */
export const fixedNames = [
  ...['cluster.local', 'in-addr.arpa', 'ip6.arpa', '10.in-addr.arpa', '9.2.0.192.in-addr.arpa', 'www.example.test', 'missing.example.test'],
  ...['svc', 'pod', 'x', 'dns', 'ns.dns', 'dns-version', 'x.dns-version', 'default.svc', 'default.pod', 'absent.svc'].map(inDomain),
  ...['10-1-2-3.absent.pod', 'kubernetes.default', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local.svc'].map(inDomain),
  ...['*.default.svc', 'kubernetes.any.svc', ...podLabels.map((label) => `${label}.default.pod`)].map(inDomain),
]

/** Names at and below each Service, present and absent, and the reverse names of its addresses. */
export function namesOf(random: Random, services, slices): string[] {
  const orphan = { metadata: { ...services[0].metadata, name: 'orphan' }, spec: {} }
  return [...services, orphan].flatMap(({ metadata, spec }) => {
    const own = slices.filter((slice) => slice.metadata.labels[serviceNameLabel] === metadata.name)
    const endpoints = random.shuffle(own.flatMap((slice) => slice.endpoints ?? [])).slice(0, 2)
    const addresses = endpoints.flatMap((endpoint) => endpoint.addresses)
    const ports = random.shuffle([spec, ...own].flatMap((one) => one.ports ?? [])).slice(0, 2)
    const word = random.pick(words)
    const prefixes = [
      ...ports.map(({ name, protocol }) => `_${name ?? ''}._${protocol.toLowerCase()}`),
      ...endpoints.flatMap(({ hostname }) => hostname ?? []),
      ...addresses.map((address) => address.replace(/:$/, ':0').replaceAll(/[.:]/g, '-')),
      ...random.shuffle([word, '_tcp', `${word}.tcp`, `_${word}._udp`, `_${word}._tcp.${word}`]).slice(0, 2),
    ]
    const name = inDomain(`${metadata.name}.${metadata.namespace}.svc`)
    return [name, ...prefixes.map((prefix) => `${prefix}.${name}`), ...[...(spec.clusterIPs ?? []), ...addresses].flatMap(reverseNames)]
  })
}

const types = ['A', 'AAAA', 'SRV', 'PTR', 'CNAME', 'TXT', 'SOA', 'NS', 'MX', 'ANY', 'UNKNOWN_65', 'AXFR']

/** Every type over TCP and over UDP, with or without EDNS, and sometimes in mixed case. */
export function queriesOf(random: Random, name: string) {
  const mixed = () => name.replaceAll(/[a-z]/g, (letter) => (random.chance(0.5) ? letter.toUpperCase() : letter))
  return types.flatMap((type) =>
    ['tcp', 'udp'].map((protocol) => ({
      name: random.chance(0.2) ? mixed() : name,
      type,
      protocol,
      edns: random.pick([0, 0, 1_232, 4_096]),
    })),
  )
}
