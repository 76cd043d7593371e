/**
 * Turns NetworkPolicies into one node's nftables table. Pure.
 *
 * Rules see forwarded packets after Service addresses are translated. Traffic between a pod and its own node is not forwarded,
 * so it is always allowed, as the API specifies. Each direction has its own base chain, and a packet must pass both.
 */

import { labelSelectorQuery, matchesLabels } from '../../api/meta/labels.js'
import { numbersOfPort, restricts, rulesOf } from '../../api/meta/network-policy.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import { isTerminalPhase } from '../../api/pods/phase.js'
import type { Namespace, Pod } from '../../api/types/core-v1.js'
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../api/types/networking-v1.js'
import { canonicalCidr, canonicalIPv4 } from '../network/ipam.js'
import { emptyTable, type NftTable, protocolNumber } from '../network/nftables.js'
import { podInterface, shortHash } from '../network/node-tables.js'
import type { PolicyRules } from '../network/protocol.js'

export interface PolicyInput {
  readonly node: string
  /** Set where CNI names the pods' interfaces. Pods are then identified by their addresses in this range. */
  readonly podCidr?: string | undefined
  readonly policies: readonly NetworkPolicy[]
  readonly pods: readonly Pod[]
  readonly namespaces: readonly Namespace[]
}

const directions = [
  { type: 'Egress', link: 'iifname', own: 'ip saddr', peer: 'ip daddr' },
  { type: 'Ingress', link: 'oifname', own: 'ip daddr', peer: 'ip saddr' },
] as const
type Direction = (typeof directions)[number]

const addressOf = ({ status }: Pod): string | undefined => canonicalIPv4(status?.podIP ?? '')
/** A static pod runs under the uid in its mirror pod's annotation. */
const interfaceOf = ({ metadata }: Pod): string => podInterface(metadata.annotations?.['kubernetes.io/config.mirror'] ?? metadata.uid ?? '')
/** A finished pod's address may already belong to another. */
const hasOwnNetwork = ({ spec, status }: Pod): boolean => !spec?.hostNetwork && !isTerminalPhase(status?.phase)

function select<T extends Pod | Namespace>(objects: readonly T[], selector: NetworkPolicyPeer['podSelector']): T[] {
  const query = labelSelectorQuery(selector ?? {})
  return objects.filter(({ metadata }) => matchesLabels(query, metadata.labels))
}

export function policyRules(given: PolicyInput): PolicyRules {
  const input = { ...given, pods: given.pods.filter(hasOwnNetwork) }
  const namespaces = new Set(input.policies.map(({ metadata }) => metadata.namespace ?? ''))
  // An actor's pod has an address, but no interface on its node.
  const local = input.pods.filter(
    (pod) => pod.spec?.nodeName === input.node && namespaces.has(pod.metadata.namespace ?? '') && !isActorPod(pod),
  )
  const table = emptyTable()
  for (const direction of directions) addDirection(table, input, local, direction)
  return { table, namespaces: [...namespaces], interfaces: local.map(interfaceOf) }
}

function addDirection(table: NftTable, input: PolicyInput, local: readonly Pod[], direction: Direction): void {
  const { type, link, own, peer } = direction
  const { podCidr } = input
  const jumps = new Map<Pod, string[]>()
  for (const policy of input.policies.filter((one) => restricts(one, type))) {
    const { namespace, name } = policy.metadata
    const selected = select(
      local.filter(({ metadata }) => metadata.namespace === namespace),
      policy.spec?.podSelector,
    )
    if (selected.length === 0) continue
    const chain = `${type}-policy-${shortHash(`${namespace}/${name}`)}`
    table.chains[chain] = { rules: allowRules(table, input, policy, direction) }
    for (const pod of selected) jumps.set(pod, [...(jumps.get(pod) ?? []), `jump ${chain}`])
  }
  const isolated: Record<string, string> = {}
  for (const [pod, rules] of jumps) {
    const name = interfaceOf(pod)
    const ip = addressOf(pod)
    // A pod cannot block itself, even through a Service.
    table.chains[`${type}-${name}`] = { rules: [...(ip ? [`${peer} ${ip} accept`] : []), ...rules, 'drop'] }
    const key = podCidr ? ip : `"${name}"`
    if (key) isolated[key] = `goto ${type}-${name}`
  }
  table.sets[`${type}-isolated`] = { type: `${podCidr ? 'ipv4_addr' : 'ifname'} : verdict`, elements: isolated }
  table.chains[type] = {
    hook: 'filter hook forward priority 0',
    rules: [
      'ct state established,related accept',
      ...dropUnknownPods(table, input, direction),
      `${podCidr ? own : link} vmap @${type}-isolated`,
    ],
  }
}

/** A new pod runs before its address is in the API. Until then its policies are unknown, so it gets no traffic. */
function dropUnknownPods(table: NftTable, { podCidr, policies, pods, node }: PolicyInput, { own }: Direction): string[] {
  if (!podCidr || policies.length === 0) return []
  const known = pods.flatMap((pod) => (pod.spec?.nodeName === node && addressOf(pod)) || [])
  table.sets['known-pods'] = { type: 'ipv4_addr', elements: setOf(known) }
  return [`${own} ${podCidr} ${own} != @known-pods drop`]
}

const pairsMax = 64

/**
 * One nftables rule for each pair of peer and port. An empty list of either matches everything. Beyond `pairsMax`, each peer jumps to a
 * chain of the ports instead.
 */
function allowRules(table: NftTable, input: PolicyInput, policy: NetworkPolicy, direction: Direction): string[] {
  const peerMatch = (peer: NetworkPolicyPeer) =>
    peer.ipBlock
      ? blockMatch(direction.peer, peer.ipBlock)
      : [`${direction.peer} @${peerSet(table, input, policy.metadata.namespace ?? '', peer)}`]
  return rulesOf(policy, direction.type).flatMap(({ peers, ports }) => {
    const byPeer = peers.length > 0 ? peers.flatMap(peerMatch) : ['']
    const byPort = ports.length > 0 ? ports.map((port) => portMatch(table, input, port)) : ['']
    if (byPeer.length * byPort.length <= pairsMax) return byPeer.flatMap((peer) => byPort.map((port) => `${peer} ${port} accept`.trim()))
    const rules = byPort.map((port) => `${port} accept`.trim())
    const chain = `allow-ports-${shortHash(rules.join())}`
    table.chains[chain] = { rules }
    return byPeer.map((peer) => `${peer} jump ${chain}`.trim())
  })
}

/** An IPv6 block matches nothing. */
function blockMatch(field: string, { cidr, except = [] }: IPBlock): string[] {
  const range = canonicalCidr(cidr)
  const holes = except.flatMap((one) => canonicalCidr(one) ?? []).map((hole) => ` ${field} != ${hole}`)
  return range ? [`${field} ${range}${holes.join('')}`] : []
}

function peerSet(table: NftTable, input: PolicyInput, ownNamespace: string, { namespaceSelector, podSelector }: NetworkPolicyPeer): string {
  const name = `peers-${shortHash(JSON.stringify([namespaceSelector ?? ownNamespace, podSelector]))}`
  if (table.sets[name]) return name
  const namespaces = new Set(
    namespaceSelector ? select(input.namespaces, namespaceSelector).map(({ metadata }) => metadata.name) : [ownNamespace],
  )
  const pods = select(input.pods, podSelector).filter(({ metadata }) => namespaces.has(metadata.namespace ?? ''))
  table.sets[name] = { type: 'ipv4_addr', elements: setOf(pods.flatMap((pod) => addressOf(pod) ?? [])) }
  return name
}

function portMatch(table: NftTable, { pods }: PolicyInput, { protocol = 'TCP', port, endPort }: NetworkPolicyPort): string {
  const match = `meta l4proto ${protocolNumber(protocol)}`
  if (port === undefined) return match
  if (typeof port === 'number') return `${match} th dport ${endPort && endPort > port ? `${port}-${endPort}` : port}`
  // A named port has its own number in each destination pod.
  const name = `ports-${shortHash(`${protocol}/${port}`)}`
  table.sets[name] ??= { type: 'ipv4_addr . inet_service', elements: setOf(pods.flatMap((pod) => namedPorts(pod, port, protocol))) }
  return `${match} ip daddr . th dport @${name}`
}

function namedPorts(pod: Pod, name: string, protocol: string): string[] {
  const ip = addressOf(pod)
  return ip ? numbersOfPort(pod, name, protocol).map((number) => `${ip} . ${number}`) : []
}

const setOf = (keys: readonly string[]): Record<string, string> => Object.fromEntries(keys.map((key) => [key, '']))
