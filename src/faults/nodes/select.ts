/** Selects nodes by name and zone. */

import { zoneLabel } from '../../base/cluster-names.js'
import { matchesGlob } from '../../base/glob.js'
import type { Random } from '../../base/random.js'
import { nodes } from '../../kubernetes/client/resources.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { refusePlan } from '../plan/plan-reader.js'
import { nodeNames } from '../pods/inject.js'
import { sample } from '../pods/selector.js'
import type { NodeTarget } from '../types/nodes.js'
import { show } from '../verdicts/report/parts.js'

const isNamed = (target: NodeTarget, name: string): boolean => target.nodes.some((glob) => matchesGlob(glob, name))

/** The names of the matching Node objects, including joined nodes. Throws code 'InvalidPlan' if a zone has none. */
export async function registeredNodes(cluster: FaultTarget, target: NodeTarget, path: string): Promise<string[]> {
  const { items } = await clientOf(cluster).list(nodes)
  const named = items
    .map(({ metadata }) => ({ name: metadata.name, zone: metadata.labels?.[zoneLabel] ?? '' }))
    .filter(({ name }) => isNamed(target, name))
  const available = [...new Set(named.flatMap(({ zone }) => zone || []))].sort()
  const unknown = target.zones?.find((zone) => !available.includes(zone))
  if (unknown !== undefined) {
    const among = target.nodes.includes('*') ? '' : ` among ${target.nodes.join(', ')}`
    const advice = available.length > 0 ? `available zones: ${available.join(', ')}` : `set the node label ${zoneLabel}`
    refusePlan(path, `selects the zone ${show(unknown)}, which matches no node${among}; ${advice}`)
  }
  return named.filter(({ zone }) => target.zones?.includes(zone) ?? true).map(({ name }) => name)
}

/** Chooses among the nodes that have a kubelet in this cluster's process. Only `zones` needs the API server. */
export async function selectNodes(cluster: FaultTarget, target: NodeTarget, random: Random): Promise<string[]> {
  const inZones = target.zones && (await registeredNodes(cluster, target, 'the fault'))
  const matching = nodeNames(cluster.actors()).filter((name) => inZones?.includes(name) ?? isNamed(target, name))
  return sample(matching, target, random)
}
