/**
 * Adds the objects that pods need and the input lacks. If a Deployment mounts a Secret that no manifest defines, the check assumes that
 * the Secret is made elsewhere, and creates one with the keys in use. contradictions.ts has the exceptions.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { matchesLabels } from '../../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { queryOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import { isConfigMapKey } from '../../../kubernetes/api/validation/names.js'
import { keysOf } from '../../../kubernetes/why/links/table/configuration.js'
import {
  builtInNamespaces,
  containersIn,
  identityOf,
  isKind,
  isWorkload,
  itemsOf,
  namespaceObject,
  podMetadataOf,
  podSpecOf,
} from '../objects.js'
import { needsOf } from '../references.js'
import type { Assumptions } from './assumptions.js'
import type { Entry } from './entries.js'
import { objectsOf } from './plan.js'
import { neededStorage } from './storage.js'

export const assumedLabel = 'troupe.dev/assumed'

export interface Supply {
  readonly assumedObjects: readonly KubeObject[]
  /** The reason why each remaining missing object is not assumed, keyed by identityOf(). */
  readonly absent: Readonly<Record<string, string>>
}

/**
 * Returns the objects to assume. It also changes the entries in place, to remove fields that depend on controllers that do not run in a
 * check. `contradictionOf` returns the reason why a missing object cannot be assumed, or undefined if it can.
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
  /** Returns the input's definitions of the object. If the input has none, it assumes the object, or returns [] if that is contradicted. */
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
    reportAssumed(wanted, assumed)
    return [wanted]
  }
  for (const { metadata } of all)
    if (metadata.namespace && !builtInNamespaces.includes(metadata.namespace)) need(namespaceObject(metadata.namespace))
  const workloads = all.filter(isWorkload)
  const empty = new Set(objectsOf(entries.filter(({ manifest }) => keysOf(manifest.object).length === 0)))
  for (const { object, keys } of workloads.flatMap(needsOf).filter((one) => !isKind(one.object, 'PersistentVolumeClaim')))
    for (const source of need(object)) {
      const hasUnknownKeys = empty.has(source) || assumedObjects.includes(source)
      if (keys.size === 0 || !hasUnknownKeys) continue
      // An invalid key is reported in the workload that names it.
      const valid = [...keys.keys()].filter((key) => isConfigMapKey(key).length === 0)
      source['data'] = { ...(source['data'] as object), ...Object.fromEntries(valid.map((key) => [key, ''])) }
      // An upgrade may need further keys.
      delete source['immutable']
      if (empty.has(source))
        assumed.assume('filled-elsewhere', 'These are empty, and are filled by another program', describeObject(source))
    }
  for (const workload of workloads) dropOutsideNeeds(workload, workloads, assumed)
  for (const object of neededStorage(all, assumed)) need(object)
  return { assumedObjects, absent }
}

function reportAssumed(object: KubeObject, assumed: Assumptions): void {
  // Of the assumed objects, only the default StorageClass has annotations. It is not reported, because no manifest refers to it.
  if (object.metadata.annotations) return
  if (object.kind === 'PriorityClass')
    assumed.assume('made-elsewhere', 'These PriorityClasses are made elsewhere, and preempt nothing', object.metadata.name)
  else assumed.assume('made-elsewhere', 'These are made elsewhere', describeObject(object))
}

export const isAssumed = (object: KubeObject | undefined): boolean => object?.metadata.labels?.[assumedLabel] !== undefined

/** The pod fields that wait for a controller which does not run in a check. Each text is the assumption reported on removing the field. */
const outsideFields = {
  readinessGates: 'The readiness gates of these workloads open at once',
  schedulingGates: 'The scheduling gates of these workloads are removed at once',
  schedulerName: 'The scheduler of these workloads behaves as the default one',
  resourceClaims: 'Every node has the devices that these workloads claim',
} as const

/**
 * Removes what would block the workload's pods for ever: the `outsideFields`, finalizers, and required affinity to pods that the input
 * lacks.
 */
function dropOutsideNeeds(workload: KubeObject, workloads: readonly KubeObject[], assumed: Assumptions): void {
  const spec = podSpecOf(workload)
  for (const field of Object.keys(outsideFields) as (keyof typeof outsideFields)[]) {
    if (!spec[field]?.length || spec[field] === 'default-scheduler') continue
    assumed.assume('outside-controller', outsideFields[field], describeObject(workload))
    delete spec[field]
  }
  for (const { resources } of containersIn(spec)) delete resources?.claims
  delete podMetadataOf(workload).finalizers
  const affinity = spec.affinity?.podAffinity
  const terms = itemsOf(affinity?.requiredDuringSchedulingIgnoredDuringExecution)
  const met = terms.filter(({ labelSelector }) => workloads.some((one) => matchesLabels(queryOf(labelSelector), podMetadataOf(one).labels)))
  if (!affinity || met.length === terms.length) return
  assumed.assume('outside-affinity', 'The pods that these workloads need beside them run on every node', describeObject(workload))
  affinity.requiredDuringSchedulingIgnoredDuringExecution = met
}
