/** The link from one port of a Service to the port of its pods or endpoints. */

import { memoized } from '../../../../base/memo.js'
import { declaredPorts } from '../../../api/meta/network-policy.js'
import { targetPortOf } from '../../../api/meta/service-ports.js'
import type { Endpoints, Pod, Probe, Service, ServicePort } from '../../../api/types/core-v1.js'
import type { EndpointSlice } from '../../../api/types/discovery-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { Candidate, LinkView, Resolution, Site } from '../link.js'
import { nearestNames } from '../nearest.js'
import { hasNumberInSettings, isToldToListen, portOfProbe, probesOf } from '../port-evidence.js'
import { objectText } from '../resolve.js'
import { nameOf } from '../sites.js'
import { declares, isHeadless, obstacleTo, protocolOf } from './delivery.js'
import { asksForInjection, blocksIf, hasSelector, Network, type Problem, resolution } from './network.js'
import { few, groupsText, isBatch, objectsOf, type PodGroup } from './pod-groups.js'

export const serviceNameLabel = 'kubernetes.io/service-name'
const sliceType = { group: 'discovery.k8s.io', kind: 'EndpointSlice' }
const endpointsType = { group: '', kind: 'Endpoints' }

export async function resolvePort(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const service = site.object as Service
  const port = site.value as ServicePort
  const value = String(port.targetPort || port.port)
  const wanted = { group: '', kind: 'Pod', namespace: site.source.namespace, name: '' }
  const backends = await network.backends(service)
  const problems = hasSelector(service)
    ? await problemsAtPods(network, site, port, backends)
    : [await withoutEndpointPort(network, site, port)]
  const broken = problems.flatMap((problem) => (problem ? resolution(value, wanted, [], problem) : []))
  return broken.length > 0 || backends.length === 0 ? broken : [resolution(value, wanted, objectsOf(backends))]
}

async function problemsAtPods(network: Network, site: Site, port: ServicePort, backends: PodGroup[]): Promise<(Problem | undefined)[]> {
  if (backends.length === 0) return []
  if (backends.every(({ pod }) => targetPortOf(pod, port) === undefined)) return [await unknownName(network, site, port, backends)]
  const obstacle = await obstacleTo(network, site.object as Service, port, 'anyone', site.source.namespace)
  const isDeclared = backends.some((group) => declares(group, port))
  return [
    isDeclared ? await foreignPods(network, site, port, backends) : await undeclared(network, site, port, backends),
    obstacle && { ...obstacle, problem: `has the port ${port.port}, but ${obstacle.problem}` },
  ]
}

const atTarget = ({ source, path }: Site): NonNullable<Problem['fault']> => ({ object: source, path: [...path, 'targetPort'] })

/** Whether any Service targets this port number of the pods. */
async function isReached(network: Network, group: PodGroup, number: number): Promise<boolean> {
  return (await network.servicesOf(group)).some((service) => targetsOn(group.pod)(service).has(number))
}

/** The ports of a pod that a Service targets. */
const targetsOn = memoized((pod: Pod) => memoized(({ spec }: Service) => new Set(spec?.ports?.map((one) => targetPortOf(pod, one)))))

async function unknownName(network: Network, site: Site, port: ServicePort, backends: readonly PodGroup[]): Promise<Problem> {
  const declared = backends.flatMap((group) => declaredPorts(group.pod).map((one) => ({ ...one, group })))
  const names = declared.flatMap(({ name }) => name ?? [])
  const [similar] = nearestNames(String(port.targetPort), names)
  const object = (declared.find(({ name }) => name === similar?.name)?.group ?? backends[0])?.object ?? site.source
  const nearest: Candidate[] = similar
    ? [{ object, differs: 'member', text: `the nearest is ${similar.name}`, isClose: similar.isClose }]
    : []
  // Charts often keep a Service port for a disabled feature, and then the other Service ports already reach all ports of the pods.
  // `hasSpare` means that this explanation does not fit, for example because the pods have a port that no Service reaches.
  let hasSpare = (site.object as Service).spec?.ports?.length === 1 || names.includes(String(port.targetPort))
  for (const { group, containerPort } of declared) hasSpare ||= !(await isReached(network, group, containerPort))
  const isMistake = similar?.isClose === true || (hasSpare && !backends.some(asksForInjection))
  // The name of a headless Service resolves directly to its pods, so a wrong targetPort does not stop requests.
  const isCertain = !network.isPartial || (isMistake && !isHeadless(site.object as Service))
  const has = few(declared.map((one) => `${one.name ?? one.containerPort}/${protocolOf(one)}`)) || 'no port'
  const pods = groupsText(backends, site.source.namespace)
  const problem = `has no endpoints for port ${port.port}: its targetPort needs a port named ${port.targetPort}/${protocolOf(port)}, but ${pods} has ${has}`
  return { reason: 'UnknownPort', problem, effect: blocksIf(isCertain), nearest, fault: atTarget(site) }
}

/** Whether a probe, an argument or a variable of the pods has the number, which suggests that they listen on it. */
const mentions = ({ pod }: PodGroup, number: number): boolean =>
  [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].some(
    (container) => probesOf(container).some((one) => portOfProbe(one) === number) || hasNumberInSettings(container, number),
  )

/**
 * Reports a targetPort that no pod declares. A container may listen on an undeclared port, so the problem blocks only if the pods show
 * which other port was meant.
 */
async function undeclared(network: Network, site: Site, port: ServicePort, backends: readonly PodGroup[]): Promise<Problem | undefined> {
  const target = Number(port.targetPort || port.port)
  const declared = backends.flatMap(({ pod }) => declaredPorts(pod)).map((one) => `${one.containerPort}/${protocolOf(one)}`)
  const probed = backends.flatMap(probesIn).flatMap((probe) => portOfProbe(probe) ?? [])
  const isMentioned = backends.some((group) => mentions(group, target))
  if (protocolOf(port) === 'TCP' && probed.includes(target)) return undefined
  // Many programs have a separate port for probes. So in manifests, only a probe on the Service's own port number is suspect.
  const isSuspect = !isMentioned && (network.isPartial ? probed.includes(port.port) : probed.length > 0)
  if (declared.length === 0 && !isSuspect) return undefined
  let isCertain = !isMentioned && !isHeadless(site.object as Service)
  for (const group of backends) isCertain &&= !asksForInjection(group) && (await hasMeantPort(network, group, port))
  const known = declared.length > 0 ? `declare only ${few(declared)}` : `declare no port, and are probed on ${few(probed)}`
  const pods = groupsText(backends, site.source.namespace)
  const problem = `sends port ${port.port} to targetPort ${target}/${protocolOf(port)}, but its pods ${known} (${pods})`
  return { reason: 'UndeclaredPort', problem, effect: blocksIf(isCertain), fault: atTarget(site) }
}

const probesIn = ({ pod }: PodGroup): Probe[] => (pod.spec?.containers ?? []).flatMap(probesOf)

/**
 * Whether the pods show which port the targetPort should have been: a probe or a setting shows that they listen on a declared port that no
 * Service reaches, and that port does not exist only for probes.
 */
async function hasMeantPort(network: Network, group: PodGroup, port: ServicePort): Promise<boolean> {
  // A container that declares no port, such as a proxy, may be the one that listens on the targetPort.
  if (group.pod.spec?.containers.some(({ ports }) => !ports?.length)) return false
  const declared = declaredPorts(group.pod)
  for (const { name, containerPort } of declared) {
    const probes = probesIn(group).filter((probe) => portOfProbe(probe) === containerPort || (name && portOfProbe(probe) === name))
    const isAlone =
      declared.length === 1 && group.pod.spec?.containers.length === 1 && !/health|probe|ready|metric|admin|status/.test(name ?? '')
    const isMain = isAlone && probes.some(({ httpGet }) => !httpGet || (httpGet.path ?? '/') === '/')
    const isCounterpart = containerPort === port.port || (name !== undefined && name === port.name)
    const isShown = probes.length > 0 || group.pod.spec?.containers.some((one) => isToldToListen(one, containerPort))
    if (isShown && (isMain || isCounterpart) && !(await isReached(network, group, containerPort))) return true
  }
  return false
}

/**
 * Reports foreign pods, which the selector matches by accident and which do not declare the port. They get a share of the requests. A named
 * targetPort is safe, because a pod without that name does not become an endpoint.
 */
async function foreignPods(network: Network, site: Site, port: ServicePort, backends: readonly PodGroup[]): Promise<Problem | undefined> {
  if (port.targetPort && typeof port.targetPort === 'string') return undefined
  const target = Number(port.targetPort || port.port)
  const imagesOf = ({ pod }: PodGroup): string[] => (pod.spec?.containers ?? []).map(({ image = '' }) => image.replace(/[:@][^/]*$/, ''))
  const meant = backends.filter((group) => declares(group, port))
  const foreign = backends.filter((group) => !meant.some(({ object }) => object === group.object) && !mentions(group, target))
  const lasting = foreign.filter((group) => !isBatch(group) && !(network.isPartial && group.pod.spec?.restartPolicy === 'Never'))
  const shown = network.isPartial ? lasting : foreign
  if (shown.length === 0) return undefined
  // The match is certainly a mistake if the foreign pods run other images, and another Service targets a port that they declare.
  let isCertain = false
  for (const group of lasting.filter((one) => !imagesOf(one).some((image) => meant.flatMap(imagesOf).includes(image))))
    for (const other of await network.servicesOf(group))
      isCertain ||= other.metadata.name !== site.source.name && (other.spec?.ports ?? []).some((one) => declares(group, one))
  const home = site.source.namespace
  const problem = `sends port ${port.port} to targetPort ${target} of ${groupsText(meant, home)}, but spec.selector also selects ${groupsText(shown, home)}, which does not declare that port`
  const fault = { object: site.source, path: ['spec', 'selector'] }
  return { reason: 'ForeignPods', problem, effect: blocksIf(isCertain), fault, nearest: distinguishingLabel(meant, shown) }
}

function distinguishingLabel([first, ...others]: readonly PodGroup[], foreign: readonly PodGroup[]): Candidate[] {
  const found = Object.entries(first?.pod.metadata.labels ?? {}).find(([key, value]) => {
    const has = ({ pod }: PodGroup): boolean => pod.metadata.labels?.[key] === value
    return !/hash$|pod-name$|pod-index$/.test(key) && others.every(has) && !foreign.some(has)
  })
  return first && found ? [{ object: first.object, differs: 'label', text: `${found.join('=')} tells them apart`, isClose: false }] : []
}

interface GivenEndpoints {
  readonly object: ObjectName
  readonly ports: readonly { readonly name?: string | undefined }[]
}

/** Returns the EndpointSlices and Endpoints of a Service without a selector, or undefined if the user may not list the slices. */
export async function givenEndpoints({ view }: Network, { metadata }: Service): Promise<GivenEndpoints[] | undefined> {
  const namespace = metadata.namespace ?? ''
  const slices = await view.list<EndpointSlice>(sliceType, namespace)
  const endpoints = (await view.list<Endpoints>(endpointsType, namespace, 'hint'))?.find((one) => one.metadata.name === metadata.name)
  const ports = endpoints?.subsets?.flatMap((subset) => subset.ports ?? []) ?? []
  const own = slices?.filter((one) => one.metadata.labels?.[serviceNameLabel] === metadata.name)
  return (
    own && [
      ...(endpoints ? [{ object: nameOf(endpointsType, endpoints), ports }] : []),
      ...own.map((one) => ({ object: nameOf(sliceType, one), ports: one.ports ?? [] })),
    ]
  )
}

/** Reports a Service port that has no endpoint port of the same name. A proxy matches the two by name. */
async function withoutEndpointPort(network: Network, { object, source, path }: Site, port: ServicePort): Promise<Problem | undefined> {
  const given = (await givenEndpoints(network, object as Service))?.filter(({ ports }) => ports.length > 0) ?? []
  const names = given.flatMap(({ ports }) => ports.map(({ name }) => name ?? ''))
  if (!given[0] || names.includes(port.name ?? '')) return undefined
  const text = (name: string | undefined): string => (name ? `a port named ${name}` : 'a port without a name')
  const problem = `needs endpoints with ${text(port.name)}, but ${objectText(given[0].object, source.namespace)} has ${few(names.map(text))}`
  const effect = blocksIf(!isHeadless(object as Service))
  return { reason: 'UnknownPort', problem, effect, fault: { object: source, path: [...path, 'name'] } }
}
