/** Finds the addresses and ports behind a name in the cluster's domain, and the names of an address. */
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { canonicalAddress } from './addresses.js'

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

interface Port {
  readonly name?: string | undefined
  readonly protocol?: string | undefined
  readonly port?: number | undefined
}

/** One port at one address. */
export interface Target {
  /** Relative to the domain, such as `db-0.db.default.svc`. */
  readonly host: string
  /** An IP address, or the name to which an ExternalName Service or an FQDN endpoint refers. */
  readonly address: string
  readonly port?: Port
}

export const serviceNameLabel = 'kubernetes.io/service-name'

/**
 * Returns the targets of a name, which must be relative to the cluster's domain and in lower case. Returns undefined if the name does not
 * exist, and [] if it exists but has no address, as `default.svc` does.
 */
export function targetsOf(source: ZoneSource, name: string): Target[] | undefined {
  if (['', 'svc', 'pod'].includes(name)) return []
  const [kind, namespace = '', object, ...below] = name.split('.').reverse()
  if ((kind !== 'svc' && kind !== 'pod') || below.length > 2 || !source.hasNamespace(namespace)) return undefined
  if (object === undefined) return []
  if (kind === 'pod') return podTargets(namespace, object)
  const service = source.service(namespace, object)
  const targets = service ? serviceTargets(source, service, below) : []
  return targets.length > 0 ? targets : undefined
}

/** Returns the address in a pod's name, such as 10.0.0.1 for the label `10-0-0-1`. The name resolves whether or not such a pod exists. */
function podTargets(namespace: string, label: string): Target[] | undefined {
  const address = canonicalAddress(label.replaceAll('-', /^\d+(-\d+){3}$/.test(label) ? '.' : ':'))
  const hasLeadingZero = address.includes('.') && /\b0\d/.test(label)
  return address && !hasLeadingZero ? [{ host: `${label}.${namespace}.pod`, address, port: { port: 0 } }] : undefined
}

/** `below` holds the labels to the left of the Service's name: none, an endpoint's hostname, or a protocol and a port. */
function serviceTargets(source: ZoneSource, service: Service, below: readonly string[]): Target[] {
  const { metadata, spec = {} } = service
  const host = hostOf(service)
  const endpoints = (): Listing[] => source.slices(metadata.namespace ?? '', metadata.name).map(endpointListing)
  if (spec.type === 'ExternalName') {
    const address = spec.externalName ?? ''
    return below.length === 0 && address && !canonicalAddress(address) ? [{ host, address }] : []
  }
  if (below.length === 1) {
    const isNamed = (target: Target): boolean => target.host === `${below[0]}.${host}`
    return withPorts(endpoints().map(({ targets, ports }) => ({ targets: targets.filter(isNamed), ports })))
  }
  const { clusterIP = 'None', clusterIPs = [clusterIP] } = spec
  const all = clusterIP === 'None' ? endpoints() : [{ targets: clusterIPs.map((address) => ({ host, address })), ports: spec.ports ?? [] }]
  const [protocol, name] = below.map((label) => label.replace(/^_/, ''))
  if (!name && !protocol) return withPorts(all)
  const matches = (port: Port): boolean => (!name || port.name === name) && (!protocol || port.protocol?.toLowerCase() === protocol)
  const matching = all.map(({ targets, ports }) => ({ targets, ports: ports.filter(matches) }))
  return withPorts(matching.filter(({ ports }) => ports.length > 0))
}

const hostOf = ({ metadata }: Service): string => `${metadata.name}.${metadata.namespace}.svc`

/** Addresses that each have all of these ports. */
interface Listing {
  readonly targets: readonly Target[]
  readonly ports: readonly Port[]
}

/** More SRV records than a DNS message can hold. */
const recordsMax = 4096

/** Returns a target for each port of each address. Once there are too many for a response, each address keeps only its first port. */
function withPorts(listings: readonly Listing[]): Target[] {
  const all: Target[] = []
  for (const { targets, ports } of listings)
    for (const target of targets) {
      if (ports.length === 0) all.push(target)
      for (const port of ports.slice(0, Math.max(1, recordsMax - all.length))) all.push({ ...target, port })
    }
  return all
}

/** Returns the targets of a slice's ready endpoints. With publishNotReadyAddresses, the EndpointSlice controller marks all as ready. */
function endpointListing({ metadata, endpoints, ports }: EndpointSlice): Listing {
  const service = metadata.labels?.[serviceNameLabel]
  const ready = service ? (endpoints ?? []).filter(({ conditions }) => conditions?.ready ?? true) : []
  const targets = ready.flatMap(({ addresses, hostname }) =>
    addresses.map((address) => ({ host: `${hostname || labelOf(address)}.${service}.${metadata.namespace}.svc`, address })),
  )
  return { targets, ports: ports ?? [] }
}

/** Turns an address into a DNS label, such as `10-0-0-1`. A label may not end in a dash, so `fd00::` becomes `fd00--0`. */
const labelOf = (address: string): string => address.toLowerCase().replace(/:$/, ':0').replaceAll(/[.:]/g, '-')

/** Returns the names for a reverse lookup: the Services with this cluster IP, or else the ready endpoints with this address. */
export function hostsAt(source: ZoneSource, address: string): string[] {
  const services = source.servicesAt(address)
  if (services.length > 0) return services.map(hostOf)
  const endpoints = source.slicesAt(address).flatMap((slice) => endpointListing(slice).targets)
  return endpoints.filter((target) => canonicalAddress(target.address) === address).map(({ host }) => host)
}
