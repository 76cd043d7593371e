/** Decides whether NetworkPolicies let a request pass. Policies add up: one rule of any policy that selects the pod is enough. */
import { nodeGateway } from '../../../../base/cluster-names.js'
import { type Labels, matchesLabels } from '../../../api/meta/labels.js'
import { numbersOfPort, type PolicyRule, type PolicyType, restricts, rulesOf } from '../../../api/meta/network-policy.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { LabelSelector } from '../../../api/types/meta-v1.js'
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../../api/types/networking-v1.js'
import { type Cidr, cidrContains, parseCidr, parseIp } from '../../../api/validation/ip.js'
import { type Network, namespaceNameLabel } from './network.js'
import type { PodGroup } from './pod-groups.js'

export interface Request {
  /** The sender. 'router' is an Ingress controller or a Gateway, whose pods are unknown, and 'anyone' is an unspecified client. */
  readonly client: PodGroup | 'router' | 'anyone'
  readonly server: PodGroup
  /** The port on the server's pod. Policies match this port, and not the Service's port. */
  readonly port: number
  readonly protocol: string
  /** The port at which the request reached the Service. */
  readonly servicePort?: number
}

/** A request as the client's egress policies or the server's ingress policies see it. */
export interface Crossing extends Request {
  readonly type: PolicyType
  /** `subject` is the end whose policies apply: the server for Ingress and the client for Egress. `other` is the opposite end. */
  readonly subject: PodGroup
  readonly other: Request['client']
  readonly namespaces: ReadonlyMap<string, Labels>
}

export interface Denial {
  readonly crossing: Crossing
  readonly isolating: readonly NetworkPolicy[]
  /** Set if the client is unknown and a rule opens the port, but its peers select no pod that could be that client. */
  readonly isGuess: boolean
}

/** The private address ranges from which clusters usually allocate pod IPs. */
const podRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7'].flatMap((one) => parseCidr(one) ?? [])
const routerName = /ingress|gateway|traefik|nginx|envoy|haproxy|kong|contour|caddy/

export const matchesPod = (selector: LabelSelector | undefined, { pod }: PodGroup): boolean =>
  matchesLabels(queryOf(selector ?? {}), pod.metadata.labels)

/** Returns the denial of the request by policies of one type, or undefined if the request may pass or the outcome is unknown. */
export async function denialOf(network: Network, type: PolicyType, request: Request): Promise<Denial | undefined> {
  const [subject, other] = type === 'Ingress' ? [request.server, request.client] : [request.client, request.server]
  // NetworkPolicies do not apply to a pod with hostNetwork.
  if (typeof subject === 'string' || subject.pod.spec?.hostNetwork) return undefined
  const policies = (await network.policies(subject.object.namespace)) ?? []
  const isolating = policies.filter((policy) => restricts(policy, type) && matchesPod(policy.spec?.podSelector, subject))
  if (isolating.length === 0) return undefined
  const crossing = { ...request, type, subject, other, namespaces: await network.namespaces() }
  const open = isolating
    .flatMap((policy) => rulesOf(policy, type))
    .filter((rule) => admitsPort(rule, crossing) && admitsPeer(rule, crossing))
  if (open.length === 0) return { crossing, isolating, isGuess: false }
  if (typeof other !== 'string' || open.some(({ peers }) => peers.length === 0)) return undefined
  for (const peer of open.flatMap(({ peers }) => peers)) if (await isPlausible(network, peer, crossing)) return undefined
  return { crossing, isolating, isGuess: true }
}

export const admitsPort = ({ ports }: PolicyRule, { server, port, protocol }: Request): boolean =>
  ports.length === 0 || ports.some((one) => coversPort(one, server, port, protocol))

export function coversPort(
  { port, endPort, protocol = 'TCP' }: NetworkPolicyPort,
  server: PodGroup,
  number: number,
  wanted: string,
): boolean {
  if (protocol !== wanted) return false
  if (typeof port === 'string') return numbersOfPort(server.pod, port, protocol).includes(number)
  return port === undefined || port === null || (number >= port && number <= (endPort ?? port))
}

/** Whether the rule's peers may include the other end. It is true for an unknown client, and for hostNetwork, where plugins differ. */
export function admitsPeer({ peers }: PolicyRule, crossing: Crossing): boolean {
  const { other } = crossing
  if (peers.length === 0 || typeof other === 'string' || other.pod.spec?.hostNetwork) return true
  return peers.some((peer) =>
    peer.ipBlock
      ? mayContain(peer.ipBlock, addressesOf([other]))
      : admitsNamespace(peer, crossing, other) && matchesPod(peer.podSelector, other),
  )
}

/** Whether the peer covers the group's namespace. If the Namespace object is unknown, only requirements on the name label are checked. */
export function admitsNamespace(
  { namespaceSelector }: NetworkPolicyPeer,
  { subject, namespaces }: Crossing,
  { object }: PodGroup,
): boolean {
  if (!namespaceSelector) return object.namespace === subject.object.namespace
  const query = queryOf(namespaceSelector)
  const labels = namespaces.get(object.namespace)
  if (labels || query === 'nothing') return matchesLabels(query, labels)
  const byName = query.filter(({ key }) => key === namespaceNameLabel)
  return matchesLabels(byName, { [namespaceNameLabel]: object.namespace })
}

const addressesOf = (groups: readonly PodGroup[]): string[] =>
  groups.flatMap(({ running }) => running).flatMap(({ status }) => status?.podIPs?.map(({ ip }) => ip) ?? [])

/** Whether the block contains one of the `known` addresses or, if there are none, overlaps a usual range of pod addresses. */
function mayContain({ cidr, except }: IPBlock, known: readonly string[]): boolean {
  const block = parseCidr(cidr)
  if (!block) return true
  const holes = (except ?? []).flatMap((one) => parseCidr(one) ?? [])
  const addresses = known.flatMap((ip) => parseIp(ip) ?? [])
  if (addresses.length > 0) return addresses.some((ip) => cidrContains(block, ip) && !holes.some((hole) => cidrContains(hole, ip)))
  const covers = (outer: Cidr, inner: Cidr): boolean => outer.prefixBits <= inner.prefixBits && cidrContains(outer, inner.base)
  return podRanges.some((range) => covers(range, block) || (covers(block, range) && !holes.some((hole) => covers(hole, range))))
}

const isRouter = ({ object, pod }: PodGroup): boolean =>
  [object.name, ...(pod.spec?.containers ?? []).map(({ image }) => image ?? '')].some((name) => routerName.test(name))

/** Whether a rule's peer could plausibly select a client whose pods are unknown ('router' or 'anyone'). */
async function isPlausible(network: Network, peer: NetworkPolicyPeer, { subject, other }: Crossing): Promise<boolean> {
  if (peer.ipBlock && other === 'router') {
    const routers = network.isPartial ? [] : ((await network.groups('', 'hint'))?.filter(isRouter) ?? [])
    return mayContain(peer.ipBlock, network.isPartial ? [] : [nodeGateway, ...addressesOf(routers)])
  }
  const groups = await groupsOfPeer(network, subject.object.namespace, peer)
  if (!groups) return true
  return groups.some((group) => other === 'anyone' || peer.namespaceSelector || (group !== subject && isRouter(group)))
}

/** Returns the pods that a peer selects, or undefined if it may select unknown pods, as in namespaces that the manifests omit. */
export async function groupsOfPeer(network: Network, home: string, peer: NetworkPolicyPeer): Promise<PodGroup[] | undefined> {
  const { ipBlock, namespaceSelector, podSelector } = peer
  const namespaces = await network.namespaces()
  if (ipBlock || (namespaceSelector && (network.isPartial || namespaces.size === 0))) return undefined
  const query = queryOf(namespaceSelector)
  const isInScope = ({ object }: PodGroup): boolean => !namespaceSelector || matchesLabels(query, namespaces.get(object.namespace))
  const groups = await network.groups(namespaceSelector ? '' : home, 'hint')
  return groups?.filter((group) => isInScope(group) && matchesPod(podSelector, group))
}
