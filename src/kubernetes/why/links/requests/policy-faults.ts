/** Explains a denied request by the rule that comes nearest to admitting it. */
import { distance, isMisspelling } from '../../../../base/nearest.js'
import { getOwn } from '../../../../base/records.js'
import { formatLabelQuery } from '../../../api/meta/labels.js'
import { declaredPorts, type PolicyRule, restricts, rulesOf } from '../../../api/meta/network-policy.js'
import { targetPortOf } from '../../../api/meta/service-ports.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { LabelSelector } from '../../../api/types/meta-v1.js'
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../../api/types/networking-v1.js'
import type { FieldPath } from '../link.js'
import { type Labelled, nearestLabels } from '../nearest.js'
import { objectText } from '../resolve.js'
import { fieldText, nameOf } from '../sites.js'
import { type Network, namespaceNameLabel, type Problem, policyType } from './network.js'
import { few, groupsText, type PodGroup } from './pod-groups.js'
import { admitsNamespace, admitsPeer, admitsPort, type Crossing, coversPort, type Denial, groupsOfPeer, matchesPod } from './policies.js'

/**
 * Ranks the fields that deny a request, from the likeliest mistake to the least likely.
 * - `mistaken`: the field seems meant to admit the request, as with a misspelled label.
 * - `stray`: the field matches nothing at all.
 * - `other`: the field matches something else, so it is probably intended.
 */
const ranks = { mistaken: 0, stray: 1, other: 2 } as const

interface Suspect {
  readonly path: FieldPath
  /** The text that follows the field's name in a message, as in 'is UDP, not TCP'. */
  readonly text: string
  readonly rank: (typeof ranks)[keyof typeof ranks]
}

export interface Fault extends Required<Pick<Problem, 'fault' | 'nearest'>> {
  /** Describes the denial, as in 'NetworkPolicy deny allows no ingress to port 80/TCP of Deployment web'. */
  readonly text: string
  /** Whether a rule seems meant to admit the request. */
  readonly isMistake: boolean
  /** Whether the namespace has only default-deny policies, which allow at most DNS. Their exceptions may be defined in other manifests. */
  readonly isDefaultOnly: boolean
}

export async function faultOf(network: Network, denial: Denial, home: string, servers = [denial.crossing.server]): Promise<Fault> {
  const { crossing, isolating, isGuess } = denial
  const { type, subject } = crossing
  const policies = (await network.policies(subject.object.namespace)) ?? []
  const suspects: (Suspect & { readonly policy: NetworkPolicy })[] = []
  for (const policy of policies) suspects.push(...(await suspectsIn(network, policy, crossing, isGuess)).map((one) => ({ ...one, policy })))
  const [best] = suspects.sort((a, b) => a.rank - b.rank)
  const object = nameOf(policyType, best?.policy ?? (isolating[0] as NetworkPolicy))
  const text = best && `${fieldText(best.path)} of ${objectText(object, home)} ${best.text}`
  return {
    text: denialText(denial, servers, home),
    fault: { object, path: best?.path ?? ['spec', type.toLowerCase()] },
    nearest: text ? [{ object, differs: 'member', text, isClose: best.rank === ranks.mistaken }] : [],
    isMistake: best?.rank === ranks.mistaken,
    isDefaultOnly:
      policies.every((one) => rulesOf(one, type).every(isForDns)) && isolating.every(({ spec }) => !selectorText(spec?.podSelector)),
  }
}

function denialText({ crossing, isolating, isGuess }: Denial, servers: readonly PodGroup[], home: string): string {
  const { type, client, subject, port, protocol } = crossing
  const prefix = subject.object.namespace === home ? '' : `${subject.object.namespace}/`
  const policies = `NetworkPolicy ${few(isolating.map(({ metadata }) => prefix + metadata.name))}`
  const unknown = client === 'router' ? ' from an Ingress controller or a Gateway' : ' from any present pod'
  const from = typeof client !== 'string' ? ` from ${objectText(client.object, home)}` : isGuess ? unknown : ''
  const verb = isGuess ? 'seems to allow' : 'allows'
  return `${policies} ${verb} no ${type.toLowerCase()}${from} to port ${port}/${protocol} of ${groupsText(servers, home)}`
}

const isForDns = ({ ports }: PolicyRule): boolean => ports.length > 0 && ports.every(({ port }) => port === 53)

const selectorText = (selector: LabelSelector | undefined): string => formatLabelQuery(queryOf(selector ?? {}))

/** For each rule that fails only one test (pod selector, policy type, port or peer), the fields that make it deny the request. */
async function suspectsIn(network: Network, policy: NetworkPolicy, crossing: Crossing, isGuess: boolean): Promise<Suspect[]> {
  const { type, subject } = crossing
  const isSelected = matchesPod(policy.spec?.podSelector, subject)
  const isRestricted = restricts(policy, type)
  const found: Suspect[] = []
  for (const [i, rule] of rulesOf(policy, type).entries()) {
    const path = ['spec', type.toLowerCase(), i]
    const hasPort = admitsPort(rule, crossing)
    const hasPeer = admitsPeer(rule, crossing) && !(isGuess && isSelected && isRestricted && hasPort)
    if ([isSelected, isRestricted, hasPort, hasPeer].filter((is) => !is).length !== 1) continue
    if (!isSelected) found.push(...(await suspectSelector(network, policy, crossing)))
    if (!isRestricted) found.push({ path: ['spec', 'policyTypes'], text: `lacks ${type}, so those rules are ignored`, rank: ranks.stray })
    if (!hasPort) found.push(...(await suspectPorts(network, rule, [...path, 'ports'], crossing)))
    for (const [j, peer] of hasPeer ? [] : rule.peers.entries()) {
      const suspect = await suspectPeer(network, peer, [...path, type === 'Ingress' ? 'from' : 'to', j], crossing)
      if (suspect) found.push(suspect)
    }
  }
  return found
}

/** Describes how a selector fails to match the closest of `objects`. `isStray` means that the selector matches nothing at all. */
function missedLabel(path: FieldPath, selector: LabelSelector | undefined, objects: readonly Labelled[], isStray: boolean): Suspect {
  const [near] = nearestLabels([queryOf(selector ?? {})], objects)
  const text = `selects ${selectorText(selector) || 'the pods of its own namespace'}${near ? `, but ${near.text}` : ''}`
  const labels = objects.find(({ object }) => object === near?.object)?.labels
  const isSlip = Object.entries(selector?.matchLabels ?? {}).some(([key, value]) => distance(value, getOwn(labels, key) ?? value) === 1)
  return { path, text, rank: !isStray ? ranks.other : near?.isClose || isSlip ? ranks.mistaken : ranks.stray }
}

async function suspectSelector(network: Network, { spec }: NetworkPolicy, { subject }: Crossing): Promise<Suspect[]> {
  const groups = (await network.groups(subject.object.namespace, 'hint')) ?? []
  const labelled = [{ object: subject.object, labels: subject.pod.metadata.labels }]
  const isNear = nearestLabels([queryOf(spec?.podSelector ?? {})], labelled).length > 0
  if (!isNear || groups.some((group) => matchesPod(spec?.podSelector, group))) return []
  return [missedLabel(['spec', 'podSelector'], spec?.podSelector, labelled, true)]
}

async function suspectPorts(network: Network, { ports }: PolicyRule, path: FieldPath, crossing: Crossing): Promise<Suspect[]> {
  const { server, port, protocol, servicePort } = crossing
  const targets = (await network.servicesOf(server)).flatMap(({ spec }) => spec?.ports ?? [])
  const used = [...declaredPorts(server.pod), ...targets.map((one) => ({ ...one, containerPort: targetPortOf(server.pod, one) ?? 0 }))]
  const allowed = few(ports.map((one) => `${one.port ?? 'all'}${one.endPort ? `-${one.endPort}` : ''}/${one.protocol ?? 'TCP'}`))
  const isUsed = (one: NetworkPolicyPort): boolean =>
    used.some(({ containerPort, protocol = 'TCP' }) => coversPort(one, server, containerPort, protocol))
  const names = declaredPorts(server.pod).flatMap((one) => (one.containerPort === port && one.name) || [])
  return ports.map((one, i): Suspect => {
    const isInUse = isUsed(one)
    const isSlip = [String(port), ...names].some(
      (meant) => distance(String(one.port), meant) === 1 || isMisspelling(String(one.port), meant),
    )
    const at = [...path, i, 'port']
    if (one.port !== undefined && coversPort({ ...one, protocol }, server, port, protocol))
      return {
        path: [...path, i, 'protocol'],
        text: `is ${one.protocol ?? 'TCP'}, not ${protocol}`,
        rank: isInUse ? ranks.stray : ranks.mistaken,
      }
    const isOfService = targets.some((target) => target.port === servicePort && (one.port === target.port || one.port === target.name))
    if (!isInUse && one.port !== undefined && isOfService)
      return { path: at, text: `is the Service's port ${one.port}, but a policy applies to the pod's port`, rank: ranks.mistaken }
    // An egress rule can list ports for other destinations, so it is no mistake that this server lacks one of its ports.
    if (isInUse || (crossing.type === 'Egress' && !isSlip)) return { path, text: `has only ${allowed}`, rank: ranks.other }
    return {
      path: at,
      text: `is ${one.port ?? `any ${one.protocol} port`}, which those pods do not declare`,
      rank: isSlip || one.endPort ? ranks.mistaken : ranks.stray,
    }
  })
}

async function suspectPeer(network: Network, peer: NetworkPolicyPeer, path: FieldPath, crossing: Crossing): Promise<Suspect | undefined> {
  const { subject, other, namespaces } = crossing
  const { ipBlock, namespaceSelector, podSelector } = peer
  if (ipBlock) {
    const text = `has ${ipBlock.cidr}${ipBlock.except?.length ? ` except ${few(ipBlock.except)}` : ''}, which does not contain the other end's address`
    return { path: [...path, 'ipBlock'], text, rank: other === 'router' ? ranks.stray : ranks.other }
  }
  const namespace = typeof other === 'string' ? subject.object.namespace : other.object.namespace
  const neighbours = (await network.groups(namespace, 'hint')) ?? []
  const isStray = (await groupsOfPeer(network, subject.object.namespace, peer))?.length === 0
  const isNamespaceWrong = typeof other === 'string' ? namespaceSelector && !podSelector : !admitsNamespace(peer, crossing, other)
  if (!isNamespaceWrong) {
    const pods = (typeof other === 'string' ? neighbours : [other]).map(({ object, pod }) => ({ object, labels: pod.metadata.labels }))
    const isUnused = !neighbours.some((group) => matchesPod(podSelector, group))
    return missedLabel([...path, 'podSelector'], podSelector, isUnused || typeof other !== 'string' ? pods : [], isUnused)
  }
  if (typeof other !== 'string' && !matchesPod(podSelector, other)) return undefined
  if (!namespaceSelector) {
    const text = `has no namespaceSelector, so it selects only pods of the namespace ${subject.object.namespace}`
    return { path, text, rank: isStray ? ranks.stray : ranks.other }
  }
  const labelled = (typeof other === 'string' ? [...namespaces.keys()] : [namespace]).map((name) => ({
    object: { group: '', kind: 'Namespace', namespace: '', name },
    labels: namespaces.get(name) ?? { [namespaceNameLabel]: name },
  }))
  const suspect = missedLabel([...path, 'namespaceSelector'], namespaceSelector, labelled, true)
  return suspect.rank === ranks.stray && !isStray && !podSelector ? { ...suspect, rank: ranks.other } : suspect
}
