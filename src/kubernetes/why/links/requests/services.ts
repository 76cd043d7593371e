/** The links from a Service to its pods or, if it has no selector, to its endpoints or its external name. */
import { getOwn } from '../../../../base/records.js'
import { formatLabelQuery, labelsQuery, matchesLabels } from '../../../api/meta/labels.js'
import { declaredPorts } from '../../../api/meta/network-policy.js'
import { targetPortOf } from '../../../api/meta/service-ports.js'
import type { Service } from '../../../api/types/core-v1.js'
import type { Candidate, Link, LinkView, Resolution, Site } from '../link.js'
import { nearestLabels, nearestObjects } from '../nearest.js'
import { objectText } from '../resolve.js'
import { valueAt } from '../sites.js'
import { declares, isHeadless, nodesServing } from './delivery.js'
import { readingsOf } from './host-names.js'
import { blocksIf, hasSelector, isSame, Network, type Problem, resolution, serviceType } from './network.js'
import { few, groupsText, isBatch, objectsOf, type PodGroup } from './pod-groups.js'
import { givenEndpoints, resolvePort, serviceNameLabel } from './service-ports.js'

const podType = { group: '', kind: 'Pod' }
const fromService = { from: ['/Service'], by: 'custom', to: [podType], effect: 'note' } as const
const isSelecting = ({ object }: Site): boolean => hasSelector(object as Service)
const isAlias = ({ object }: Site): boolean => (object as Service).spec?.type === 'ExternalName'
const isLocal = (site: Site): boolean => site.value === 'Local' && isSelecting(site) && !isHeadless(site.object as Service)

const selectorLink: Link = { ...fromService, path: 'spec.selector', when: isSelecting, resolve: resolveSelector }

export const serviceLinks: readonly Link[] = [
  selectorLink,
  { ...fromService, path: 'spec', when: (site) => !isSelecting(site) && !isAlias(site), resolve: resolveWithoutSelector },
  { ...fromService, path: 'spec.ports[]', when: (site) => !isAlias(site), resolve: resolvePort },
  { ...fromService, path: 'spec.{internalTrafficPolicy,externalTrafficPolicy}', when: isLocal, resolve: resolveTrafficPolicy },
  { ...fromService, path: 'spec.externalName', to: [serviceType], when: isAlias, resolve: resolveAlias },
  { from: ['/Endpoints'], path: 'metadata.name', by: 'name', to: serviceType, effect: 'optional' },
  {
    from: ['discovery.k8s.io/EndpointSlice'],
    path: 'metadata.labels.*',
    when: ({ path }) => path.at(-1) === serviceNameLabel,
    by: 'name',
    to: serviceType,
    effect: 'optional',
  },
]

const podsBeside = ({ source }: Site): Resolution['wanted'] => ({ ...podType, namespace: source.namespace, name: '' })

async function resolveSelector(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const service = site.object as Service
  const value = formatLabelQuery(labelsQuery(service.spec?.selector ?? {}))
  const groups = await network.groups(site.source.namespace)
  if (!groups) return [{ value, wanted: podsBeside(site), state: 'unknown', targets: [] }]
  const backends = await network.backends(service)
  const problem = backends.length > 0 ? scaledToZero(backends, site) : await selectsNothing(network, service, groups, value)
  return [resolution(value, podsBeside(site), objectsOf(backends), problem)]
}

function scaledToZero(backends: readonly PodGroup[], { source }: Site): Problem | undefined {
  const isIdle = ({ workload, running }: PodGroup): boolean => running.length === 0 && valueAt(workload, ['spec', 'replicas']) === 0
  if (!backends[0] || !backends.every(isIdle)) return undefined
  const problem = `selects only ${groupsText(backends, source.namespace)}, whose spec.replicas is 0`
  return { reason: 'ScaledToZero', problem, effect: 'note', fault: { object: backends[0].object, path: ['spec', 'replicas'] } }
}

async function selectsNothing(network: Network, service: Service, groups: readonly PodGroup[], value: string): Promise<Problem> {
  const query = labelsQuery(service.spec?.selector ?? {})
  const unserved: PodGroup[] = []
  for (const group of groups) if (await isMeantFor(network, service, group)) unserved.push(group)
  const near = (among: readonly PodGroup[]): Candidate[] =>
    nearestLabels(
      [query],
      among.map(({ object, pod }) => ({ object, labels: pod.metadata.labels })),
    )
  const all = near(groups)
  const likely = near(unserved)
  const nearest = all.some(({ isClose }) => isClose) || likely.length === 0 ? all : likely
  let isMistake = nearest.some(({ isClose }) => isClose)
  isMistake ||= unserved.some((group) => likely.some(({ object }) => isSame(object, group.object)) && !mayGetLabel(service, group))
  const elsewhere = (await network.groups('', 'hint'))?.find(({ pod }) => matchesLabels(query, pod.metadata.labels))
  if (elsewhere && !isMistake) {
    const text = `it matches ${objectText(elsewhere.object, '')}, in another namespace`
    nearest.push({ object: elsewhere.object, differs: 'namespace', text, isClose: false })
    isMistake = await isMeantFor(network, service, elsewhere)
  }
  return { reason: 'NoMatchingPods', problem: `${value} matches no pod`, effect: blocksIf(isMistake || !network.isPartial), nearest }
}

const stemOf = (name: string): string => name.replace(/-(service|svc|deployment|deploy|statefulset)$/, '')

/**
 * Whether the Service was probably written for these pods: their workload has the Service's name, or they declare all its ports and no
 * other Service targets those ports. A headless Service and an ordinary Service often share pods, so neither counts against the other.
 */
async function isMeantFor(network: Network, service: Service, group: PodGroup): Promise<boolean> {
  const ports = service.spec?.ports ?? []
  // An operator's Deployment can have the same name as the Service for the pods that it manages, but then it declares other ports.
  const hasOtherPorts = ports.length > 0 && declaredPorts(group.pod).length > 0 && !ports.some((port) => declares(group, port))
  const isNamesake = stemOf(group.object.name) === stemOf(service.metadata.name) && !hasOtherPorts
  if (isBatch(group) || !(isNamesake || (ports.length > 0 && ports.every((port) => declares(group, port))))) return false
  const targets = new Set(ports.map((port) => targetPortOf(group.pod, port)))
  const rivals = (await network.servicesOf(group)).filter((other) => isHeadless(other) === isHeadless(service))
  // Every pod misses a one-label selector by just one label, so such a near miss is no evidence.
  if (!isNamesake && Object.keys(service.spec?.selector ?? {}).length === 1) return false
  return isNamesake || !rivals.some(({ spec }) => spec?.ports?.some((port) => targets.has(targetPortOf(group.pod, port))))
}

/** Whether the selector's missing label may be set at run time, as operators do with role=primary. Labels such as `app` are not. */
function mayGetLabel({ spec }: Service, { pod }: PodGroup): boolean {
  const [key = ''] = Object.entries(spec?.selector ?? {}).find(([key, value]) => getOwn(pod.metadata.labels, key) !== value) ?? []
  if (/role|leader|active|master|primary|status|state|hash|pod-name|pod-index/i.test(key)) return true
  return getOwn(pod.metadata.labels, key) === undefined && !/^(app\.kubernetes\.io\/.*|app|k8s-app|name|component|tier|release)$/.test(key)
}

async function resolveWithoutSelector(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const service = site.object as Service
  const given = await givenEndpoints(network, service)
  const wanted = { ...site.source, kind: 'Endpoints' }
  if (!given) return []
  const targets = given.map(({ object }) => object)
  if (given.length > 0) return [resolution(wanted.name, wanted, targets)]
  const nearest = (await nearestObjects(view, wanted)).filter(({ isClose }) => isClose)
  for (const group of (await network.groups(wanted.namespace, 'hint')) ?? [])
    if (nearest.length === 0 && (await isMeantFor(network, service, group)))
      nearest.push({
        object: group.object,
        differs: 'label',
        text: `it could select ${groupsText([group], wanted.namespace)}`,
        isClose: false,
      })
  const problem = 'has no selector, and no EndpointSlice gives the Service an address'
  return [resolution(wanted.name, wanted, [], { reason: 'NoSelector', problem, effect: 'note', nearest })]
}

/**
 * Notes that a Local traffic policy drops requests on nodes without an endpoint. The policy is often intended, so it never blocks here.
 * delivery.ts reports a client that is known to run on such a node.
 */
async function resolveTrafficPolicy(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const service = site.object as Service
  const backends = await network.backends(service)
  const isInternal = site.path.at(-1) === 'internalTrafficPolicy'
  const serving = nodesServing(service, backends)
  let nodes = ''
  if (network.isPartial) {
    // A load balancer's health checks avoid the nodes without an endpoint.
    const isCovered = backends.some(({ object }) => object.kind === 'DaemonSet') || (!isInternal && service.spec?.type === 'LoadBalancer')
    if (backends.length > 0 && !isCovered) nodes = `a node without a pod of ${groupsText(backends, site.source.namespace)}`
  } else if (serving.size > 0) {
    const all = (await view.list({ group: '', kind: 'Node' }, '')) ?? []
    const others = all.flatMap(({ metadata }) => (serving.has(metadata.name) ? [] : metadata.name))
    if (others.length > 0) nodes = `Node ${few(others)}, where it has no ready pod,`
  }
  const problem = `is Local, so requests ${isInternal ? 'from pods on' : 'from outside to'} ${nodes} are dropped`
  return nodes ? [resolution('Local', podsBeside(site), [], { reason: 'NoLocalEndpoint', problem, effect: 'note' })] : []
}

/** Checks an externalName that points at another Service. It becomes a CNAME record without search domains, so it must be a full name. */
async function resolveAlias({ value, source }: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const host = String(value).replace(/\.$/, '')
  const reading = readingsOf(host, source.namespace).at(-1)
  if (!reading || !(await network.services(reading.service.namespace))) return []
  const { service: wanted } = reading
  const exists = (await network.service(wanted.namespace, wanted.name)) !== undefined && !isSame(wanted, source)
  if (!host.endsWith('.svc.cluster.local')) {
    const problem = `is ${host}, but only a full name such as ${wanted.name}.${wanted.namespace}.svc.cluster.local leads to a Service`
    return exists && !host.includes('.svc.') ? [resolution(host, wanted, [], { reason: 'UnknownHost', problem, effect: 'note' })] : []
  }
  if (exists) return [resolution(host, wanted, [wanted])]
  const nearest = (await nearestObjects(view, wanted)).filter(({ object }) => !isSame(object, source))
  const effect = !network.isPartial || nearest.some(({ isClose }) => isClose) ? 'blocks' : 'optional'
  const problem = `names ${objectText(wanted, source.namespace)}, which ${isSame(wanted, source) ? 'is the Service itself' : 'does not exist'}`
  return [resolution(host, wanted, [], { reason: 'UnknownHost', problem, effect, nearest })]
}
