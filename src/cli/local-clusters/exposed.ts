/** Finds the NodePorts, load balancers and Ingresses of a cluster, and the URLs at which this machine reaches them, for `troupe status`. */

import type { PublishedPort } from '../../base/node-mappings.js'
import { loadBalancerHostPort } from '../../kubernetes/api/meta/host-ports.js'
import type { Event, Node, Service, ServicePort } from '../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../kubernetes/api/types/discovery-v1.js'
import type { Ingress } from '../../kubernetes/api/types/networking-v1.js'

/** One port of a Service, or one path of an Ingress. */
interface Entry {
  readonly type: 'NodePort' | 'LoadBalancer' | 'Ingress'
  readonly namespace: string
  readonly name: string
  /** Why the URL is missing or may not work. */
  readonly note?: string | undefined
}

/**
 * An entry with its address inside the cluster's machine or container. urlOf() applies the published ports, which a cluster in a container
 * does not know.
 */
export interface Exposed extends Entry {
  readonly scheme: string
  /** The port number that `--publish` takes for this entry. */
  readonly clusterPort: number
  /** The address on which the entry listens, on the machine or in the container that runs the cluster. */
  readonly listener?: { readonly address: string; readonly port: number } | undefined
  /** An Ingress's host and path. */
  readonly host?: string | undefined
  readonly path?: string | undefined
}

export interface ServiceUrl extends Entry {
  readonly url?: string
  /** The Host header that a request needs, if the URL has an address in place of the Ingress's host. */
  readonly host?: string
}

export interface ExposingObjects {
  readonly services: readonly Service[]
  readonly ingresses: readonly Ingress[]
  readonly slices: readonly EndpointSlice[]
  /** The events of ports that a proxy could not open. */
  readonly failures: readonly Event[]
  /** Only for a cluster whose nodes are on other hosts. */
  readonly joinedNodes: readonly Node[]
}

export function exposedBy(objects: ExposingObjects): Exposed[] {
  const { services, ingresses } = objects
  return [
    ...services.flatMap((service) => (service.spec?.ports ?? []).flatMap((port) => ofServicePort(service, port, objects))),
    ...ingresses.flatMap((ingress) => ofIngress(ingress, services)),
  ]
}

const addressOf = ({ status }: Service | Ingress): string | undefined => {
  const [first] = status?.loadBalancer?.ingress ?? []
  return first?.ip ?? first?.hostname
}

const excludedNote = 'loadBalancerSourceRanges excludes this machine, which is 127.0.0.1'

/** Returns a warning for an address that is not on loopback. Troupe's add-ons assign only loopback addresses. */
const noteOn = (address: string): string | undefined =>
  /^(127(\.\d+){3}|localhost)$/.test(address) ? undefined : 'another controller assigned the address, and this machine may not reach it'

function schemeOf({ protocol = 'TCP', name = '', appProtocol, port }: ServicePort): string {
  if (protocol !== 'TCP') return protocol.toLowerCase()
  return appProtocol === 'https' || name.startsWith('https') || port === 443 || port === 8443 ? 'https' : 'http'
}

function ofServicePort(service: Service, port: ServicePort, { slices, failures, joinedNodes }: ExposingObjects): Exposed[] {
  const { namespace = '', name, uid } = service.metadata
  const type = service.spec?.type
  if (type !== 'NodePort' && type !== 'LoadBalancer') return []
  const balancer = addressOf(service)
  const nodeAddress = joinedNodes[0]?.status?.addresses?.find((one) => one.type === 'InternalIP')?.address ?? '127.0.0.1'
  const onNode = port.nodePort ? { address: nodeAddress, port: port.nodePort } : undefined
  const hostPort = loadBalancerHostPort(service, port.port)
  const onBalancer = balancer && hostPort ? { address: balancer, port: hostPort } : undefined
  const isReady = slices
    .filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.['kubernetes.io/service-name'] === name)
    .filter(({ ports }) => ports?.some((one) => (one.name ?? '') === (port.name ?? '')))
    .some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false))
  const notes = [
    type === 'LoadBalancer' &&
      !onBalancer &&
      `${balancer ? excludedNote : 'it has no address yet, which the cloud add-on assigns'}${onNode ? '; this is its NodePort' : ''}`,
    onBalancer && noteOn(onBalancer.address),
    !isReady && 'no pod is ready',
    failures.some(({ involvedObject }) => involvedObject.uid === uid) &&
      'one of its ports failed to open, now or earlier; see "kubectl describe service"',
  ]
  const clusterPort = onBalancer ? port.port : (port.nodePort ?? port.port)
  const listener = onBalancer ?? onNode
  return [{ type, namespace, name, scheme: schemeOf(port), clusterPort, listener, note: notes.filter(Boolean).join('; ') || undefined }]
}

function ofIngress(ingress: Ingress, services: readonly Service[]): Exposed[] {
  const { metadata, spec, status } = ingress
  const address = addressOf(ingress)
  const routes = (spec?.rules ?? []).flatMap(({ host, http }) => (http?.paths ?? []).map(({ path = '/' }) => ({ host, path })))
  // The ingress add-on reports its ports for HTTP and HTTPS. Another controller is usually behind a load balancer.
  const reported = status?.loadBalancer?.ingress?.[0]?.ports ?? []
  const balancers = services.filter((service) => address !== undefined && addressOf(service) === address)
  return [...routes, ...(spec?.defaultBackend ? [{ host: undefined, path: '/' }] : [])].map(({ host, path }) => {
    const names = [host, host?.replace(/^[^.]*/, '*')]
    const isSecure = spec?.tls?.some(({ hosts }) => !hosts?.length || hosts.some((name) => names.includes(name)))
    const clusterPort = isSecure ? 443 : 80
    const own = reported.length === 2 && address === '127.0.0.1' ? reported[isSecure ? 1 : 0] : undefined
    const balancer = balancers.find((service) => service.spec?.ports?.some(({ port }) => port === clusterPort))
    const port = own?.port ?? (balancer ? loadBalancerHostPort(balancer, clusterPort) : clusterPort)
    const isServed = address !== undefined && !own?.error
    const reach = address && port ? { listener: { address, port }, note: noteOn(address) } : { note: `its load balancer's ${excludedNote}` }
    return {
      ...{ type: 'Ingress', namespace: metadata.namespace ?? '', name: metadata.name, host, path, clusterPort },
      scheme: isSecure ? 'https' : 'http',
      ...(isServed ? reach : { note: 'no controller serves it; see "kubectl describe ingress"' }),
    } as const
  })
}

export interface Reach {
  readonly publishedPorts?: readonly PublishedPort[] | undefined
  /** In a container, only a published port can be reached. */
  readonly isInContainer: boolean
  readonly isSimulated: boolean
}

export function urlOf({ scheme, clusterPort, listener, host, path = '', ...entry }: Exposed, reach: Reach): ServiceUrl {
  if (reach.isSimulated) return { ...entry, note: 'nothing listens on the sim runtime' }
  if (!listener) return entry
  const published = reach.publishedPorts?.find(
    ({ protocol, port, loadBalancer = listener.address }) =>
      port === clusterPort && (protocol === 'UDP') === (scheme === 'udp') && loadBalancer === listener.address,
  )
  if (reach.isInContainer && !published) return { ...entry, note: `start the cluster with --publish 0:${clusterPort} to reach it` }
  const { address, port } = published
    ? { address: published.address.replace(/^(0\.0\.0\.0|::)$/, '127.0.0.1'), port: published.hostPort }
    : listener
  // Browsers and curl resolve localhost and its subdomains to 127.0.0.1 by themselves, so such a host can go in the URL.
  const resolves = host !== undefined && /^([\w-]+\.)*localhost$/.test(host) && address === '127.0.0.1'
  const authority = resolves ? host : address.includes(':') ? `[${address}]` : address
  return { ...entry, url: `${scheme}://${authority}:${port}${path}`, ...(host && !resolves && { host }) }
}
