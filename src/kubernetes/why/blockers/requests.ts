/** Follows the links of requests: from a route or a client to its Services, and back from a Service or a NetworkPolicy. */

import type { ApiObject } from '../../api/meta/object.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Pod, Service } from '../../api/types/core-v1.js'
import type { NetworkPolicy } from '../../api/types/networking-v1.js'
import type { ObjectName } from '../explanation.js'
import { historyKey } from '../history.js'
import type { FieldPath, ResolvedLink } from '../links/link.js'
import { requestLinks } from '../links/requests/catalog.js'
import { clientLinks } from '../links/requests/clients.js'
import { routeKinds } from '../links/requests/gateways.js'
import { isSame, Network, selects } from '../links/requests/network.js'
import { predictedGroups } from '../links/requests/pod-groups.js'
import { objectText } from '../links/resolve.js'
import { fieldText, typeOfKey, valueAt } from '../links/sites.js'
import { describeLink, isReportable, linksFrom } from '../links/walk.js'
import { type Finding, flatten, type Inquiry, named, type Rule } from './inquiry.js'
import { brokenLink } from './links.js'

/** The most routes, Services and workloads that are searched for requests to one object. */
const sourcesMax = 300

export const requestLinksOf = (inquiry: Inquiry, name: ObjectName, object: ApiObject): Promise<ResolvedLink[]> =>
  linksFrom(inquiry, name, object, requestLinks)

/** Returns a finding about the link's source, or about the NetworkPolicy that denies the request. If not `stuck`, it is only a note. */
export function requestFinding(link: ResolvedLink, stuck: boolean = link.effect === 'blocks'): Finding {
  const { source, fault, reason = 'BrokenLink' } = link
  if (link.link.by !== 'custom') return brokenLink(link, stuck)
  const finding = { reason, describes: link, ...(stuck ? { stuck } : { note: true as const }) }
  if (fault?.object.kind === 'NetworkPolicy') {
    const message = `is in the way of ${objectText(source, fault.object.namespace)}, whose ${describeLink(link)}`
    return { ...finding, object: fault.object, message, setIn: fieldText(fault.path) }
  }
  const message = `${link.effect === 'blocks' ? 'has' : 'may have'} a problem: ${describeLink(link)}`
  const path = fault?.path ?? link.path
  return { ...finding, object: source, message, ...(isSame(fault?.object ?? source, source) && { setIn: fieldText(path) }) }
}

const faultKey = ({ fault, source, path, reason, value }: ResolvedLink): string =>
  JSON.stringify([historyKey(fault?.object ?? source), fault?.path ?? path, reason, fault?.object.kind === 'NetworkPolicy' || value])

/** Returns one broken link for each field that needs correction, preferring a link with the effect `blocks`. */
function distinct(links: readonly ResolvedLink[]): ResolvedLink[] {
  const byFault = new Map<string, ResolvedLink>()
  for (const link of links.filter(isReportable).sort((a, b) => Number(b.effect === 'blocks') - Number(a.effect === 'blocks')))
    if (!byFault.has(faultKey(link))) byFault.set(faultKey(link), link)
  return [...byFault.values()]
}

const asNote = (finding: Finding): Finding => ({ ...finding, stuck: false, note: true, blockers: (finding.blockers ?? []).map(asNote) })

/** Whether the problem depends on which client sends the request. Such problems are checked on each client's own link to the Service. */
const dependsOnClient = ({ reason }: ResolvedLink): boolean => reason === 'Isolated' || reason === 'NoLocalEndpoint'

/** Returns the problems of the Service that a link leads to, except those of ports that the link does not use. */
async function behind(inquiry: Inquiry, { wanted, via }: ResolvedLink, service: Service): Promise<Finding[]> {
  const isOnPath = (path: FieldPath = []): boolean => !via || path[1] !== 'ports' || path[2] === via[2]
  const followed = (await inquiry.follow(wanted, service)).filter(({ describes }) => isOnPath(describes?.path))
  const others = (await furtherServiceLinks(inquiry, wanted, service)).filter((one) => isOnPath(one.path) && !dependsOnClient(one))
  return [...followed, ...others.map((one) => requestFinding(one))]
}

/** services.ts already reports these reasons, as missing endpoints. */
const endpointReasons = ['NoMatchingPods', 'ScaledToZero', 'NoSelector', 'UnknownPort']

const furtherServiceLinks = async (inquiry: Inquiry, name: ObjectName, service: Service): Promise<ResolvedLink[]> =>
  (await requestLinksOf(inquiry, name, service)).filter((one) => isReportable(one) && !endpointReasons.includes(one.reason ?? ''))

/** Returns each Service that the links lead to, with one of those links. A Service appears once for each of its ports that is used. */
async function servicesOf(inquiry: Inquiry, links: readonly ResolvedLink[]): Promise<[ResolvedLink, Service][]> {
  const leading = links.filter(
    ({ link, wanted, targets, reason }) =>
      link.by === 'custom' && wanted.kind === 'Service' && targets.length > 0 && reason !== 'UnknownPort',
  )
  const found: [ResolvedLink, Service][] = []
  for (const link of new Map(leading.map((one) => [`${historyKey(one.wanted)} ${one.via}`, one])).values()) {
    const service = await inquiry.get<Service>(link.wanted)
    if (typeof service === 'object') found.push([link, service])
  }
  return found
}

/** Checks the request path of an Ingress, a route or a Gateway. An Ingress's class is checked by `addressRule` in traffic.ts instead. */
export const routeRule: Rule<ApiObject> = async (inquiry, route, object) => {
  const links = await requestLinksOf(inquiry, object, route)
  const found = distinct(links.filter(({ wanted }) => wanted.kind !== 'IngressClass')).map((link) =>
    requestFinding(link, link.effect === 'blocks' || link.wanted.kind === 'Secret'),
  )
  for (const [link, service] of await servicesOf(inquiry, links)) {
    const blockers = await behind(inquiry, link, service)
    const message = `routes to ${objectText(link.wanted, object.namespace)}`
    if (blockers.length > 0)
      found.push({ object, reason: 'BackendUnavailable', message, blockers, ...(blockers.every(({ note }) => note) && { note: true }) })
  }
  const parents = links.flatMap(({ link, targets }) => (link.by === 'custom' ? targets.filter(({ kind }) => kind === 'Gateway') : []))
  for (const name of new Map(parents.map((one) => [historyKey(one), one])).values()) {
    const gateway = await inquiry.get(name)
    // A Gateway's missing certificate is only a note, because it may belong to a listener that this route does not use.
    for (const link of typeof gateway === 'object' ? distinct(await requestLinksOf(inquiry, name, gateway)) : [])
      found.push(requestFinding(link, link.wanted.kind === 'GatewayClass'))
  }
  return found
}

/**
 * Checks the Service addresses that a pod or workload is configured with. A problem of the Service itself is only a note, because the
 * program may work without that Service.
 */
export const clientRule: Rule<ApiObject> = async (inquiry, client, object) => {
  if (object.kind === 'Pod' && isPodTerminal(client as Pod)) return []
  const links = await linksFrom(inquiry, object, client, clientLinks)
  const found = distinct(links).map((link) => requestFinding(link, link.effect === 'blocks' && !isCompleted(client)))
  for (const [link, service] of await servicesOf(inquiry, links)) {
    if (predictedGroups(object, client).some((group) => selects(service, group))) continue
    const blockers = (await behind(inquiry, link, service)).filter((one) => one.note || flatten([one]).some(isLasting))
    const message = `has the address ${link.value} of ${objectText(link.wanted, object.namespace)} in ${link.field}`
    if (blockers.length > 0) found.push(asNote({ object, reason: 'BackendUnavailable', message, blockers }))
  }
  return found
}

const isCompleted = (workload: ApiObject): boolean => valueAt(workload, ['status', 'completionTime']) !== undefined

const isLasting = ({ stuck, reason }: Finding): boolean => stuck === true || reason === 'ScaledToZero'

/** The broken links of the routes, Services and workloads that can send requests to a namespace. */
async function brokenRequests(inquiry: Inquiry, namespace: string): Promise<ResolvedLink[]> {
  const network = Network.of(inquiry)
  const sources = new Map<string, [ObjectName, ApiObject]>()
  for (const scope of [namespace, '']) {
    for (const type of ['networking.k8s.io/Ingress', ...routeKinds, '/Service'].map(typeOfKey))
      for (const one of (await inquiry.list(type, scope, 'hint')) ?? []) sources.set(historyKey(named(type, one)), [named(type, one), one])
    for (const { object, workload } of (await network.groups(scope, 'hint')) ?? [])
      if (!isCompleted(workload)) sources.set(historyKey(object), [object, workload])
    if (sources.size > sourcesMax) break
  }
  if (sources.size > sourcesMax) inquiry.skip(`only ${sourcesMax} routes, Services and workloads were searched for requests to it`)
  const found: ResolvedLink[] = []
  for (const [name, source] of [...sources.values()].slice(0, sourcesMax)) found.push(...(await requestLinksOf(inquiry, name, source)))
  return found.filter(isReportable)
}

/**
 * Reports a Service's own broken links, and the broken links of other objects that lead to it or were probably meant to. A mistake in a
 * client's address is only a note, and does not make the Service stuck.
 */
export const serviceRequestsRule: Rule<Service> = async (inquiry, service, object) => {
  const own = await furtherServiceLinks(inquiry, object, service)
  const incoming = (await brokenRequests(inquiry, object.namespace)).filter(
    ({ source, wanted, nearest = [], effect }) =>
      !isSame(source, object) &&
      (isSame(wanted, object) || nearest.some((one) => isSame(one.object, object) && (one.isClose || effect === 'blocks'))),
  )
  inquiry.checked('its ports and NetworkPolicies, and the routes and workloads that name it')
  const isAtService = (link: ResolvedLink): boolean => own.includes(link) || dependsOnClient(link)
  return distinct([...own, ...incoming]).map((link) => requestFinding(link, link.effect === 'blocks' && isAtService(link)))
}

/** Reports the requests of routes, Services and workloads that this policy denies. */
export const networkPolicyRule: Rule<NetworkPolicy> = async (inquiry, _, object) => {
  const links = (await brokenRequests(inquiry, object.namespace)).filter(({ fault }) => fault && isSame(fault.object, object))
  return distinct(links).map((link) => requestFinding(link))
}
