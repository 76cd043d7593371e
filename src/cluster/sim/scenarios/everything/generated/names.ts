/** The few names and labels from which a generated workload draws, so that its objects collide. */
import { zoneLabel } from '../../../../../base/cluster-names.js'
import type { Random } from '../../../../../base/random.js'
import type { ResourceType } from '../../../../../kubernetes/client/resources.js'

/** Draws a strategic merge patch. */
export type Edit = (random: Random) => object

/** The names of all generated namespaces and cluster-scoped objects start with this. */
export const prefix = 'gen-'
/** The name of each container and volume, so that patches of lists merge. */
export const partName = 'main'
export const topologyKeys = ['kubernetes.io/hostname', zoneLabel, 'app']

export const apps = ['x', 'y', 'z']
const ownNames: Readonly<Record<string, readonly string[]>> = {
  Node: ['node-1', 'node-2'],
  Service: ['a', 'b', 'c'],
  // A StatefulSet wants the last name too.
  Pod: ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'a-0'],
  PersistentVolumeClaim: ['a', 'b', 'c', `${partName}-a-0`],
  PersistentVolume: ['a', 'b', 'c', 'd'].map((name) => prefix + name),
}

export const namesOf = ({ kind, namespaced }: Pick<ResourceType, 'kind' | 'namespaced'>): readonly string[] =>
  ownNames[kind] ?? ['a', 'b'].map((name) => (namespaced ? name : prefix + name))

export const anyNamespace = (random: Random): string => prefix + (random.chance(0.9) ? 'a' : 'b')
export const anyLabels = (random: Random): Record<string, string> => ({ app: random.pick(apps) })

/** Returns a label selector that matches `labels`. */
export function anySelector(random: Random, labels = anyLabels(random)): object {
  if (random.chance(0.7)) return { matchLabels: labels }
  const isOneOf = { key: 'app', operator: 'In', values: [labels['app'], random.pick(apps)] }
  return { matchExpressions: [isOneOf, ...(random.chance(0.5) ? [{ key: 'tier', operator: 'DoesNotExist' }] : [])] }
}
