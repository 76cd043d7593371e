/** A finding's id: the class of its fault and a digest of its symptoms. Users keep ids in files, so the same input must keep its id. */

import { digestOf } from '../digest.js'
import { orderKey } from '../fields.js'
import type { PointKind } from '../types.js'
import { type AnyPlan, isExplorePlan, titleOf } from './plans.js'

/** One bug usually shows under all faults of a class. Any other fault is a class of its own. */
const classes: Readonly<Record<string, readonly PointKind[]>> = {
  interrupted: ['crash-after', 'crash-before', 'lost-response', 'api-error', 'restart', 'hand-over'],
  cache: ['stale-view', 'lagging-cache'],
}
const builtInStatus = /^(Pod|Deployment|StatefulSet|DaemonSet|ReplicaSet|Job|PodDisruptionBudget|PersistentVolume(Claim)?) \S+: status\./

export const classOfFault = (fault: PointKind): string => Object.keys(classes).find((name) => classes[name]?.includes(fault)) ?? fault
export const classOfId = (id: string): string | undefined => /^([a-z-]+)-[0-9a-f]{12}$/.exec(id)?.[1]

export function findingId(plan: AnyPlan, symptoms: readonly string[]): string {
  const lasting = lastingSymptoms(symptoms)
  return `${classOfFault(titleOf(plan).fault)}-${digestOf([lasting, targetOf(plan, lasting)])}`
}

/** Leaves out the side effects that depend on the moment of the comparison, unless there is nothing else. */
function lastingSymptoms(symptoms: readonly string[]): string[] {
  const isOfNewObject = (symptom: string): boolean =>
    !symptom.endsWith(': recreated') && symptoms.includes(`${symptom.split(': ')[0]}: recreated`)
  const lasting = symptoms.filter((symptom) => !isOfNewObject(symptom) && !builtInStatus.test(symptom) && !symptom.endsWith(orderKey))
  return [...new Set((lasting.length > 0 ? lasting : symptoms).map(withoutPlace))].sort()
}

/** The fault's place decides which member of a StatefulSet shows a bug, and which objects get a wrong label or annotation. */
function withoutPlace(symptom: string): string {
  return symptom.replace(/^((?:Pod|PersistentVolumeClaim) \S+-)\d+:/, '$1*:').replace(/^\S+ \S+(: metadata\.(labels|annotations)\.)/, '*$1')
}

/** Unrelated bugs share a symptom such as 'WorkloadFailed', so there the fault's target tells them apart. */
function targetOf(plan: AnyPlan, symptoms: readonly string[]): unknown {
  if (!('point' in plan)) return plan.name
  if (isExplorePlan(plan)) return symptoms.every((symptom) => /: (missing|extra|recreated)$/.test(symptom)) ? plan.point.path : null
  if (symptoms.some((symptom) => symptom.includes(': '))) return null
  return [plan.point, ...(plan.morePoints ?? [])].map((point) =>
    'request' in point ? point.request : 'object' in point ? point.object : point.fault,
  )
}
