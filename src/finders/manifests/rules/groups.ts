/** The sets of pods that must stay available: those of a Service, of a disruption budget, or of a workload that has no Service. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../../faults/verdicts/invariants/kinds.js'
import { labelsQuery, matchesLabels } from '../../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { queryOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import { isBatch, isWorkload } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'

export interface Group {
  /** The Service, disruption budget or workload. */
  readonly object: KubeObject
  /** The pods that were ready when groupsOf() was called. */
  readonly members: readonly TrackedPod[]
}

export const budgetKind = 'policy/PodDisruptionBudget'

/** Whether the object selects pods. That is false only for a Service of type ExternalName or without a selector. */
export function hasSelector(object: KubeObject): boolean {
  const service = ofKind('Service', object)?.spec
  return !service || (service.type !== 'ExternalName' && Object.keys(service.selector ?? {}).length > 0)
}

/** Returns a test for whether a pod belongs to a Service, a disruption budget or a workload. */
export function selectorOf(object: KubeObject): (pod: TrackedPod) => boolean {
  const name = describeObject(object)
  if (isWorkload(object)) return ({ workload }) => workload === name
  const service = ofKind('Service', object)
  const query = service ? labelsQuery(service.spec?.selector ?? {}) : queryOf(ofKind(budgetKind, object)?.spec?.selector)
  return ({ pod: { metadata } }) => metadata.namespace === object.metadata.namespace && matchesLabels(query, metadata.labels)
}

/** Whether a pod counts as available: it is ready, and does not belong to a Job. */
export const isServing = ({ state, owner }: TrackedPod): boolean => state === 'ready' && !isBatch(owner)

export const workloadsOf = (pods: readonly TrackedPod[]): string[] => [...new Set(pods.map(({ workload }) => workload))]

/** Returns the current groups, except those that have no ready pod or include a workload that is already reported as broken. */
export function groupsOf(run: Rehearsal): Group[] {
  const ready = run.pods.present().filter(isServing)
  const groupOf = (object: KubeObject): Group => ({ object, members: ready.filter(selectorOf(object)) })
  const services = run.cluster.all('Service').filter(hasSelector).map(groupOf)
  const served = workloadsOf(services.flatMap(({ members }) => members))
  const others = [...run.workloads().filter((one) => !served.includes(describeObject(one))), ...run.cluster.all(budgetKind)].map(groupOf)
  return [...services, ...others].filter(({ members }) => members.length > 0 && !members.some(({ workload }) => run.broken.has(workload)))
}
