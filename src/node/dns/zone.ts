/**
 * The records of the cluster domain. Follows the Kubernetes DNS specification (kubernetes/dns/docs/specification.md, schema 1.1.0), and
 * CoreDNS's kubernetes plugin where the specification is silent. The functions are pure.
 *
 * A name exists if it has records or a name below it exists (RFC 8020). A response without records is NODATA if the name exists, and
 * NXDOMAIN if not. Both include the zone's SOA record, which allows negative caching.
 */
import type { Service } from '../../api/types/core-v1.js'
import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.js'
import { addressOfReverse, addressRecord, canonicalAddress } from './addresses.js'
import type { DnsRecord, DnsResponse, Question, RecordData } from './message.js'

/** The cluster state behind the zone. Names are in lower case, and addresses are in canonical form. */
export interface ZoneSource {
  hasNamespace(name: string): boolean
  service(namespace: string, name: string): Service | undefined
  /** The slices of a Service. */
  slices(namespace: string, service: string): readonly EndpointSlice[]
  /** Services with this cluster IP. */
  servicesAt(address: string): readonly Service[]
  /** Slices with an endpoint at this address. */
  slicesAt(address: string): readonly EndpointSlice[]
}

/** The specification's version, served at dns-version. */
const schemaVersion = '1.1.0'
/** The TTL of all records in seconds, which is CoreDNS's default. */
const ttl = 5
export const serviceNameLabel = 'kubernetes.io/service-name'
const nameServer = 'kube-dns.kube-system.svc'

/**
 * Answers a question about `domain`, such as cluster.local, or a reverse lookup of a cluster address. Returns undefined for other names.
 */
export function lookUp(domain: string, source: ZoneSource, question: Question): DnsResponse | undefined {
  const zone = domain.toLowerCase()
  const name = question.name.toLowerCase()
  const address = addressOfReverse(name)
  if (address !== undefined) {
    const records = reverseRecords(zone, source, address)
    return records.length > 0 ? responseWith(zone, question, records, []) : undefined
  }
  if (name !== zone && !name.endsWith(`.${zone}`)) return undefined
  const labels = name === zone ? [] : name.slice(0, -zone.length - 1).split('.')
  const found = recordsAt(zone, source, labels)
  return responseWith(zone, question, found?.records, found?.additionals ?? [])
}

interface Found {
  readonly records: readonly RecordData[]
  /** The address records of SRV targets. */
  readonly additionals?: readonly DnsRecord[]
}

/** The name exists but has no records. */
const noData: Found = { records: [] }

function responseWith(
  zone: string,
  { name, type }: Question,
  records: readonly RecordData[] | undefined,
  additionals: readonly DnsRecord[],
): DnsResponse {
  const wanted = (records ?? []).filter((data) => type === 'ANY' || data.type === type || data.type === 'CNAME')
  return {
    code: records ? 'NOERROR' : 'NXDOMAIN',
    authoritative: true,
    answers: wanted.map((data) => ({ name, ttl, data })),
    authorities: wanted.length > 0 ? [] : [{ name: zone, ttl, data: authority(zone) }],
    additionals: wanted.some((data) => data.type === 'SRV') ? additionals : [],
  }
}

function authority(zone: string): RecordData {
  return { type: 'SOA', primary: `${nameServer}.${zone}`, mailbox: `hostmaster.${zone}`, serial: 1, ttl }
}

/** Returns all records of a name in the zone, or undefined if the name does not exist. */
function recordsAt(zone: string, source: ZoneSource, labels: readonly string[]): Found | undefined {
  const [kind = '', namespace = '', ...below] = labels.toReversed()
  if (labels.length === 0) return { records: [authority(zone), { type: 'NS', target: `${nameServer}.${zone}` }] }
  if (kind === 'dns-version') return labels.length === 1 ? { records: [{ type: 'TXT', text: schemaVersion }] } : undefined
  if (kind !== 'svc' && kind !== 'pod') return undefined
  if (labels.length === 1) return noData
  if (!source.hasNamespace(namespace)) return undefined
  if (below.length === 0) return noData
  if (kind === 'pod') return below.length === 1 ? podRecords(below[0] ?? '') : undefined
  const service = source.service(namespace, below[0] ?? '')
  return service && serviceRecords(zone, source, service, below.slice(1))
}

/** The specification's deprecated pod records. `10-0-0-1` resolves whether or not such a pod exists. */
function podRecords(label: string): Found | undefined {
  const data = addressRecord(label.replaceAll('-', /^\d+(-\d+){3}$/.test(label) ? '.' : ':'))
  return data && { records: [data] }
}

/** `below` holds the labels to the left of the Service's name, from right to left. */
function serviceRecords(zone: string, source: ZoneSource, service: Service, below: readonly string[]): Found | undefined {
  const { metadata, spec = {} } = service
  const own = `${metadata.name}.${metadata.namespace}.svc.${zone}`
  const [first = '', second, third] = below
  if (spec.type === 'ExternalName') {
    const target = (spec.externalName ?? '').replace(/\.$/, '')
    return below.length === 0 && target ? { records: [{ type: 'CNAME', target }] } : undefined
  }
  const isHeadless = !spec.clusterIP || spec.clusterIP === 'None'
  const endpoints = isHeadless || (below.length === 1 && !first.startsWith('_')) ? endpointsOf(source, service) : []
  if (below.length === 0) return addresses(isHeadless ? endpoints.flatMap(({ endpoint }) => endpoint.addresses) : clusterAddresses(service))
  if (third !== undefined) return undefined
  if (!first.startsWith('_'))
    return second === undefined
      ? addresses(endpoints.flatMap(({ endpoint, hostname }) => (hostname === first ? endpoint.addresses : [])))
      : undefined
  const targets = isHeadless ? endpointTargets(own, endpoints) : clusterTargets(own, service)
  const ofProtocol = targets.filter(({ port, protocol }) => port && `_${protocol.toLowerCase()}` === first)
  const chosen = ofProtocol.filter(({ port }) => `_${port.toLowerCase()}` === second)
  if (second === undefined) return ofProtocol.length > 0 ? noData : undefined
  return chosen.length > 0 ? serviceLocations(chosen) : undefined
}

/** A named port and its host, from which an SRV record is built. */
interface Target {
  readonly port: string
  readonly protocol: string
  readonly number: number
  readonly host: string
  readonly addresses: readonly string[]
}

function serviceLocations(targets: readonly Target[]): Found {
  const weight = Math.max(1, Math.floor(100 / targets.length))
  return {
    records: targets.map(({ number, host }) => ({ type: 'SRV', priority: 0, weight, port: number, target: host })),
    additionals: targets.flatMap(({ host: name, addresses }) =>
      addresses.flatMap((address) => {
        const data = addressRecord(address)
        return data ? [{ name, ttl, data }] : []
      }),
    ),
  }
}

function clusterTargets(host: string, service: Service): Target[] {
  return (service.spec?.ports ?? []).map(({ name = '', protocol = 'TCP', port }) => ({
    port: name,
    protocol,
    number: port,
    host,
    addresses: clusterAddresses(service),
  }))
}

function endpointTargets(own: string, endpoints: readonly KnownEndpoint[]): Target[] {
  return endpoints.flatMap(({ endpoint, hostname, slice }) =>
    (slice.ports ?? []).flatMap(({ name = '', protocol = 'TCP', port }) =>
      port ? [{ port: name, protocol, number: port, host: `${hostname}.${own}`, addresses: endpoint.addresses }] : [],
    ),
  )
}

const clusterAddresses = ({ spec }: Service): readonly string[] => spec?.clusterIPs ?? (spec?.clusterIP ? [spec.clusterIP] : [])

interface KnownEndpoint {
  readonly endpoint: Endpoint
  readonly hostname: string
  readonly slice: EndpointSlice
}

/** Returns the ready endpoints, or all endpoints if the Service has publishNotReadyAddresses. */
function endpointsOf(source: ZoneSource, { metadata, spec }: Service): KnownEndpoint[] {
  return source
    .slices(metadata.namespace ?? '', metadata.name)
    .flatMap((slice) =>
      (slice.endpoints ?? [])
        .filter(({ conditions }) => spec?.publishNotReadyAddresses || (conditions?.ready ?? true))
        .map((endpoint) => ({ endpoint, slice, hostname: hostnameOf(endpoint) })),
    )
}

/** Returns the endpoint's hostname, or one derived from its address. */
function hostnameOf({ hostname, addresses }: Endpoint): string {
  return (hostname || (addresses[0] ?? '').replaceAll(/[.:]/g, '-')).toLowerCase()
}

/** A name without addresses does not exist, as the specification requires for headless Services. */
function addresses(found: readonly string[]): Found | undefined {
  const records = [...new Set(found)].flatMap((address) => addressRecord(address) ?? [])
  return records.length > 0 ? { records } : undefined
}

/** Returns the PTR records of an address: its Services, or the ready endpoints of headless Services. */
function reverseRecords(zone: string, source: ZoneSource, address: string): RecordData[] {
  const pointer = (target: string): RecordData => ({ type: 'PTR', target: `${target}.svc.${zone}` })
  const services = source.servicesAt(address)
  if (services.length > 0) return services.map(({ metadata }) => pointer(`${metadata.name}.${metadata.namespace}`))
  const names = source.slicesAt(address).flatMap(({ metadata }) => {
    const service = source.service(metadata.namespace ?? '', metadata.labels?.[serviceNameLabel] ?? '')
    if (service?.spec?.clusterIP !== 'None') return []
    return endpointsOf(source, service)
      .filter(({ endpoint }) => endpoint.addresses.some((one) => canonicalAddress(one) === address))
      .map(({ hostname }) => `${hostname}.${service.metadata.name}.${metadata.namespace}`)
  })
  return [...new Set(names)].map(pointer)
}
