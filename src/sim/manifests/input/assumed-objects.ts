/** Supplies what the pods need and the input lacks, because it may be made elsewhere. */
import { matchesLabels } from '../../../api/meta/labels.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { keysOf, needsOf } from '../needs.js'
import { containersIn, identityOf, isKind, isWorkload, itemsOf, namespaceObject, podMetadataOf, podSpecOf } from '../objects.js'
import type { Assumptions } from './assumptions.js'
import type { Entry } from './entries.js'
import { objectsOf } from './plan.js'
import { neededStorage } from './storage.js'

export const assumedLabel = 'troupe.dev/assumed'

const builtIn = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

export interface Supply {
  readonly assumedObjects: readonly KubeObject[]
  /** By identityOf(), why an object is not assumed. */
  readonly absent: Readonly<Record<string, string>>
}

/**
 * Returns the assumed objects for the entries, and changes the objects that depend on outside controllers. `contradictionOf` says why an object
 * cannot be made elsewhere.
 */
export function assumeMissingObjects(
  entries: readonly Entry[],
  contradictionOf: (wanted: KubeObject) => string | undefined,
  assumed: Assumptions,
): Supply {
  const all = objectsOf(entries)
  const known = grouped(all, identityOf)
  const assumedObjects: KubeObject[] = []
  const absent: Record<string, string> = {}
  const need = (wanted: KubeObject): readonly KubeObject[] => {
    const found = known.get(identityOf(wanted))
    if (found) return found
    const contradiction = contradictionOf(wanted)
    known.set(identityOf(wanted), contradiction ? [] : [wanted])
    if (contradiction) {
      absent[identityOf(wanted)] = contradiction
      return []
    }
    wanted.metadata.labels = { [assumedLabel]: 'true' }
    assumedObjects.push(wanted)
    if (wanted.kind === 'PriorityClass') assumed.add('These PriorityClasses are made elsewhere, and preempt nothing', wanted.metadata.name)
    else if (!wanted.metadata.annotations) assumed.add('These are made elsewhere', describeObject(wanted))
    return [wanted]
  }
  for (const { metadata } of all) if (metadata.namespace && !builtIn.includes(metadata.namespace)) need(namespaceObject(metadata.namespace))
  const workloads = all.filter(isWorkload)
  const empty = new Set(objectsOf(entries.filter(({ manifest }) => keysOf(manifest.object).length === 0)))
  for (const { object, keys } of workloads.flatMap(needsOf).filter((one) => !isKind(one.object, 'PersistentVolumeClaim')))
    for (const source of need(object)) {
      if (keys.length === 0 || !(empty.has(source) || assumedObjects.includes(source))) continue
      source['data'] = { ...(source['data'] as object), ...Object.fromEntries(keys.map((key) => [key, ''])) }
      if (empty.has(source)) assumed.add('These are empty, and are filled by another program', describeObject(source))
    }
  for (const workload of workloads) dropOutsideNeeds(workload, workloads, assumed)
  for (const object of neededStorage(all, assumed)) need(object)
  return { assumedObjects, absent }
}

export const isAssumed = (object: KubeObject | undefined): boolean => object?.metadata.labels?.[assumedLabel] !== undefined

const outsideFields = {
  readinessGates: 'The readiness gates of these workloads open at once',
  schedulingGates: 'The scheduling gates of these workloads are removed at once',
  schedulerName: 'The scheduler of these workloads behaves as the default one',
  resourceClaims: 'Every node has the devices that these workloads claim',
} as const

function dropOutsideNeeds(workload: KubeObject, workloads: readonly KubeObject[], assumed: Assumptions): void {
  const spec = podSpecOf(workload)
  for (const field of Object.keys(outsideFields) as (keyof typeof outsideFields)[]) {
    if (!spec[field]?.length || spec[field] === 'default-scheduler') continue
    assumed.add(outsideFields[field], describeObject(workload))
    delete spec[field]
  }
  for (const { resources } of containersIn(spec)) delete resources?.claims
  delete podMetadataOf(workload).finalizers
  const affinity = spec.affinity?.podAffinity
  const terms = itemsOf(affinity?.requiredDuringSchedulingIgnoredDuringExecution)
  const met = terms.filter(({ labelSelector }) => workloads.some((one) => matchesLabels(queryOf(labelSelector), podMetadataOf(one).labels)))
  if (!affinity || met.length === terms.length) return
  assumed.add('The pods that these workloads need beside them run on every node', describeObject(workload))
  affinity.requiredDuringSchedulingIgnoredDuringExecution = met
}
