/**
 * Checks the selectors of a NetworkPolicy. A selector that matches nothing may be meant for future pods, so it is at most a note here. A
 * policy that denies a known request is reported on that request's link.
 */
import { formatLabelQuery, matchesLabels } from '../../../api/meta/labels.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { LabelSelector } from '../../../api/types/meta-v1.js'
import type { Link, LinkView, Resolution, Site } from '../link.js'
import { nearestLabels } from '../nearest.js'
import { Network, resolution } from './network.js'
import { objectsOf } from './pod-groups.js'
import { matchesPod } from './policies.js'

const podType = { group: '', kind: 'Pod' }
const namespaceType = { group: '', kind: 'Namespace' }
const common = { from: ['networking.k8s.io/NetworkPolicy'], by: 'custom', effect: 'note' } as const
const eachPeer = 'spec.{ingress,egress}[].{from,to}[]'

export const policyLinks: readonly Link[] = [
  { ...common, path: 'spec.podSelector', to: [podType], resolve: resolvePods },
  { ...common, path: `${eachPeer}.podSelector`, to: [podType], resolve: resolvePods },
  { ...common, path: `${eachPeer}.namespaceSelector`, to: [namespaceType], resolve: resolveNamespaces },
]

async function resolvePods(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const selector = site.value as LabelSelector
  const scope = site.beside('namespaceSelector') as LabelSelector | undefined
  const value = formatLabelQuery(queryOf(selector))
  const wanted = { ...podType, namespace: scope ? '' : site.source.namespace, name: '' }
  const namespaces = await network.namespaces()
  const all = await network.groups(wanted.namespace, scope && 'hint')
  const groups = all?.filter(
    ({ object }) => !scope || !namespaces.has(object.namespace) || matchesLabels(queryOf(scope), namespaces.get(object.namespace)),
  )
  if (!groups) return [{ value, wanted, state: 'unknown', targets: [] }]
  const targets = objectsOf(groups.filter((group) => matchesPod(selector, group)))
  if (targets.length > 0 || !value) return [resolution(value, wanted, targets)]
  const labelled = groups.map(({ object, pod }) => ({ object, labels: pod.metadata.labels }))
  // The clients that a peer admits are usually in other manifests.
  const effect = scope || (network.isPartial && site.path.length > 2) ? 'optional' : 'note'
  const nearest = nearestLabels([queryOf(selector)], labelled)
  return [resolution(value, wanted, [], { reason: 'NoMatchingPods', problem: `${value} matches no pod`, effect, nearest })]
}

async function resolveNamespaces(site: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const query = queryOf(site.value as LabelSelector)
  const value = formatLabelQuery(query)
  const wanted = { ...namespaceType, namespace: '', name: '' }
  const all = [...(await network.namespaces())].map(([name, labels]) => ({ object: { ...wanted, name }, labels }))
  if (all.length === 0) return [{ value, wanted, state: 'unknown', targets: [] }]
  const targets = all.flatMap(({ object, labels }) => (matchesLabels(query, labels) ? object : []))
  if (targets.length > 0) return [resolution(value, wanted, targets)]
  const effect = network.isPartial ? 'optional' : 'note'
  const nearest = nearestLabels([query], all)
  return [resolution(value, wanted, [], { reason: 'NoMatchingPods', problem: `${value} matches no namespace`, effect, nearest })]
}
