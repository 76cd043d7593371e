/** The pods whose presence or absence breaks a required pod affinity or anti-affinity. */

import { formatLabelQuery, type Labels } from '../../api/meta/labels.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import { type AffinityTerm, meetsAll, type PodInfo, podInfoOf } from '../../api/scheduling/pod-info.js'
import type { Pod, PodAffinityTerm } from '../../api/types/core-v1.js'
import { core, followAll, type Inquiry, listed, named } from './inquiry.js'
import type { Layout, Obstacle } from './layout.js'
import { heldBy } from './node-fit.js'

type DomainIndex = (key: string, domain: string) => readonly NodeView[]
type NamespaceLabels = (pod: PodInfo) => Labels | undefined

export async function affinityObstacles(inquiry: Inquiry, pod: PodInfo, { nodes, scope }: Layout): Promise<Obstacle[]> {
  const terms = [pod, ...nodes.flatMap((node) => [...node.podsWithRequiredAntiAffinity.values()])].flatMap(requiredTerms)
  const namespaces = terms.some(({ namespaceSelector }) => namespaceSelector) ? await inquiry.list(core('Namespace'), '') : []
  if (terms.length === 0 || !namespaces || scope === 'none') return []
  const byName = new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels]))
  const labelsOf: NamespaceLabels = ({ namespace }) => byName.get(namespace)
  const nodesIn = domainIndex(nodes)
  const repelling = nodes.flatMap((node) => [...node.pods.values()].flatMap((other) => repulsion(pod, other, node, labelsOf, nodesIn)))
  // A pod that the user cannot see must not be taken for missing.
  const seesAll = scope === 'cluster' || requiredTerms(pod).every((term) => !term.namespaceSelector && !term.namespaces?.length)
  return pod.requiredAffinity.length > 0 && seesAll ? [...repelling, await attraction(inquiry, pod, nodes, labelsOf)] : repelling
}

const requiredTerms = ({ pod: { spec } }: PodInfo): PodAffinityTerm[] =>
  [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity].flatMap((one) => one?.requiredDuringSchedulingIgnoredDuringExecution ?? [])

const selectorText = ({ query }: AffinityTerm): string =>
  query === 'nothing' ? 'no labelSelector' : formatLabelQuery(query) || 'any labels'

function domainIndex(nodes: readonly NodeView[]): DomainIndex {
  const byKey = new Map<string, Map<string | undefined, NodeView[]>>()
  return (key, domain) => {
    if (!byKey.has(key)) {
      const domains = new Map(nodes.map(({ labels }): [string | undefined, NodeView[]] => [labels[key], []]))
      for (const node of nodes) domains.get(node.labels[key])?.push(node)
      byKey.set(key, domains)
    }
    return byKey.get(key)?.get(domain) ?? []
  }
}

function repulsion(pod: PodInfo, other: PodInfo, node: NodeView, labelsOf: NamespaceLabels, nodesIn: DomainIndex): Obstacle[] {
  const own = pod.requiredAntiAffinity.filter((term) => term.matches(other, labelsOf(other)))
  const theirs = other.requiredAntiAffinity.filter(
    (term) => term.matches(pod, labelsOf(pod)) && !own.some(({ topologyKey }) => topologyKey === term.topologyKey),
  )
  return [...own, ...theirs].flatMap((term) => {
    const domain = node.labels[term.topologyKey]
    if (domain === undefined) return []
    const relation = own.includes(term)
      ? "matches the Pending pod's required anti-affinity"
      : 'has a required anti-affinity against the Pending pod'
    const message = `is in ${term.topologyKey}=${domain}, and ${relation} (${selectorText(term)})`
    return heldBy(other, 'AntiAffinity', message, nodesIn(term.topologyKey, domain))
  })
}

async function attraction(inquiry: Inquiry, pod: PodInfo, nodes: readonly NodeView[], labelsOf: NamespaceLabels): Promise<Obstacle> {
  const terms = pod.requiredAffinity
  const matches = (other: PodInfo): boolean => meetsAll(terms, other, labelsOf(other))
  const partners = nodes.flatMap((node) => [...node.pods.values()].filter(matches).map(({ name }) => ({ name, node })))
  const domains = terms.map(({ topologyKey: key }) => ({ key, values: new Set(partners.flatMap(({ node }) => node.labels[key] ?? [])) }))
  // The first pod of a set with affinity to itself needs only the topology keys.
  const isFirst = domains.every(({ values }) => values.size === 0) && matches(pod)
  const closes = ({ labels }: NodeView): boolean =>
    domains.some(({ key, values }) => labels[key] === undefined || !(isFirst || values.has(labels[key])))
  const unlabelled = nodes.filter(({ labels }) => domains.some(({ key }) => labels[key] === undefined)).map(({ name }) => name)
  const facts = [
    partners.length > 0 && `there is only ${listed(partners.map(({ name, node }) => `${name} on ${node.name}`))}`,
    partners.length === 0 && !isFirst && 'no such pod is on a node',
    unlabelled.length > 0 && `the topology label is missing from ${listed(unlabelled)}`,
  ]
  const wanted = terms.map((term) => `${selectorText(term)} in the same ${term.topologyKey}`).join(' and ')
  const message = `has a required affinity for a pod with ${wanted}: ${facts.filter(Boolean).join(', and ')}`
  const others = partners.length > 0 || isFirst ? [] : await inquiry.list<Pod>(core('Pod'), pod.namespace)
  const pending = others?.find((one) => !isPodTerminal(one) && matches(podInfoOf(one)))
  const blockers = await followAll(inquiry, core('Pod'), pending ? [pending] : [])
  return { finding: { object: named(core('Pod'), pod.pod), reason: 'PodAffinity', message, blockers }, closed: nodes.filter(closes) }
}
