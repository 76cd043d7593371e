import { grouped } from '../../../base/lists.js'
import { lookupBy } from '../../../base/memo.js'
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointHints, EndpointPort, EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Target } from '../network/forward.js'
import { canonicalIPv4 } from '../network/ipam.js'

const serviceNameLabel = 'kubernetes.io/service-name'
const proxyNameLabel = 'service.kubernetes.io/service-proxy-name'
const headlessLabel = 'service.kubernetes.io/headless'

export const serviceRulesMax = 200_000

interface ProxiedService {
  readonly service: Service
  readonly slices: EndpointSlice[]
}

export const serviceKey = ({ metadata }: Service): string => `${metadata.namespace}/${metadata.name}`

/** The Services that have a cluster IP and no other proxy, sorted by name, each with its IPv4 slices. */
export function proxiedServices(services: readonly Service[], slices: readonly EndpointSlice[]): ProxiedService[] {
  return withSlices(services, slices).filter((one) => ruleCountOf(one) <= serviceRulesMax)
}

/** The Services that proxiedServices() leaves out because of their size. */
export function oversizedServices(services: readonly Service[], slices: readonly EndpointSlice[]): Service[] {
  return withSlices(services, slices).flatMap((one) => (ruleCountOf(one) > serviceRulesMax ? one.service : []))
}

/** Each port needs a rule for each address, source range and endpoint, so one Service can ask for billions. */
function ruleCountOf({ service, slices }: ProxiedService): number {
  const { ports = [], externalIPs = [], loadBalancerSourceRanges = [] } = service.spec ?? {}
  const addresses = 1 + externalIPs.length + loadBalancerIPs(service).length
  const endpoints = slices.reduce((sum, slice) => sum + (slice.endpoints?.length || 1), 0)
  return ports.length * (addresses + loadBalancerSourceRanges.length + endpoints)
}

function withSlices(services: readonly Service[], slices: readonly EndpointSlice[]): ProxiedService[] {
  const proxied = services.filter(isProxied).sort((a, b) => (serviceKey(a) < serviceKey(b) ? -1 : 1))
  const byKey = new Map(proxied.map((service) => [serviceKey(service), { service, slices: [] as EndpointSlice[] }]))
  for (const slice of slices) {
    const { namespace, labels = {} } = slice.metadata
    if (slice.addressType === 'IPv4' && !(headlessLabel in labels))
      byKey.get(`${namespace}/${labels[serviceNameLabel] ?? ''}`)?.slices.push(slice)
  }
  return [...byKey.values()]
}

function isProxied({ spec, metadata: { labels = {} } }: Service): boolean {
  return (
    !!spec?.clusterIP && spec.clusterIP !== 'None' && spec.type !== 'ExternalName' && !(proxyNameLabel in labels || headlessLabel in labels)
  )
}

/** 0 without session affinity. */
export function affinitySecondsOf({ spec }: Service): number {
  return spec?.sessionAffinity === 'ClientIP' ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800) : 0
}

export function loadBalancerIPs({ status }: Service): string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) => (ip && ipMode !== 'Proxy' ? [ip] : []))
}

/** Each selection has the ready endpoints or, if there are none, those that still serve while they terminate (KEP-1669). */
export interface PortTargets {
  readonly all: readonly Target[]
  /** The selection for one node; for undefined, those of all nodes together. */
  on(node: string | undefined): readonly Target[]
  /** `all`, narrowed by topology hints. */
  near(node: string, zone: string | undefined): readonly Target[]
  readonly ready: readonly Target[]
  /** Ready and terminating endpoints together. */
  readonly serving: readonly Target[]
}

const portsNamed = lookupBy(({ name = '', protocol = 'TCP' }: EndpointPort) => `${name}/${protocol}`)

const inOrder = (targets: Iterable<Target>): Target[] => [...targets].sort((a, b) => (a.ip < b.ip ? -1 : a.ip > b.ip ? 1 : a.port - b.port))

export function targetsOf(slices: readonly EndpointSlice[], portName: string, protocol: string): PortTargets {
  const byAddress = new Map<string, Target>()
  const hintsOfReady = new Map<Target, EndpointHints | undefined>()
  for (const { endpoints, ports } of slices) {
    const port = portsNamed(ports, `${portName}/${protocol}`)[0]?.port
    // The API does not validate the port numbers of a slice.
    if (!port || port < 1 || port > 65_535) continue
    for (const { addresses, conditions = {}, nodeName = '', hints } of endpoints ?? []) {
      const ip = canonicalIPv4(addresses[0] ?? '')
      if (ip === undefined) continue
      const target: Target = { ip, port, node: nodeName }
      if (conditions.ready ?? true) hintsOfReady.set(target, hints)
      else if (!conditions.serving || !conditions.terminating || byAddress.has(`${ip}:${port}`)) continue
      byAddress.set(`${ip}:${port}`, target)
    }
  }
  const serving = inOrder(byAddress.values())
  const ready = serving.filter((target) => hintsOfReady.has(target))
  const all = ready.length > 0 ? ready : serving
  const preferReady = (targets: Target[]): Target[] => {
    const readyOnes = targets.filter((target) => hintsOfReady.has(target))
    return readyOnes.length > 0 ? readyOnes : targets
  }
  const on = (node: string) => preferReady(serving.filter((target) => target.node === node))
  /** Hints count only if every ready endpoint has them, and at least one names this node or zone. */
  function hinted(kind: keyof EndpointHints, name: string | undefined): Target[] | undefined {
    if (!ready.every((target) => hintsOfReady.get(target)?.[kind]?.length)) return undefined
    const found = ready.filter((target) => hintsOfReady.get(target)?.[kind]?.some((hint) => hint.name === name))
    return found.length > 0 ? found : undefined
  }
  return {
    all,
    ready,
    serving,
    on: (node) => (node === undefined ? inOrder([...grouped(serving, (target) => target.node).values()].flatMap(preferReady)) : on(node)),
    near: (node, zone) => hinted('forNodes', node) ?? hinted('forZones', zone) ?? all,
  }
}
