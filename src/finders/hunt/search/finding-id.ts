/** A finding's id: the class of its fault and a digest of its root symptoms. Users keep ids in files, so the same input must keep its id. */
import { digestOf } from '../../../base/digest.js'
import { kindOf } from '../harm.js'
import { isPassing, keyOf, rootsOf, type Symptom } from '../symptoms.js'
import type { PointKind } from '../types.js'
import { type AnyPlan, isExplorePlan, titleOf } from './plans.js'

/** One bug usually shows under all faults of a class. Any other fault is a class of its own. */
const classes: Readonly<Record<string, readonly PointKind[]>> = {
  interrupted: ['crash-after', 'crash-before', 'lost-response', 'api-error', 'restart', 'hand-over'],
  cache: ['stale-view', 'lagging-cache'],
}
const objectTypes = ['missing', 'extra', 'recreated', 'regenerated', 'inconsistent', 'transient'] as const

/** Each lets a change overtake the previous one, and a race decides which of them shows a bug. In 0.2.0, each was a class. */
const overtakingFaults: readonly PointKind[] = ['missed-event', 'early-change', 'unready-pods']

export const classOfFault = (fault: PointKind): string => (overtakingFaults.includes(fault) ? 'missed-event' : releasedClassOf(fault))
export const releasedClassOf = (fault: PointKind): string => Object.keys(classes).find((name) => classes[name]?.includes(fault)) ?? fault
export const classOfId = (id: string): string | undefined => /^([a-z-]+)-[0-9a-f]{12}$/.exec(id)?.[1]
/** Whether the fault can give this id, now or in 0.2.0. */
export const canGive = (fault: PointKind, id: string): boolean =>
  [classOfFault(fault), releasedClassOf(fault)].includes(classOfId(id) ?? '')

export const findingId = (plan: AnyPlan, symptoms: readonly Symptom[]): string => idOf(classOfFault, plan, rootsOf(symptoms))

/** The id that 0.2.0 gives the same symptoms. It also depends on their consequences. */
export function releasedId(plan: AnyPlan, symptoms: readonly Symptom[]): string {
  const lasting = symptoms.filter((symptom) => !isPassing(symptom, symptoms))
  return idOf(releasedClassOf, plan, lasting.length > 0 ? lasting : symptoms)
}

/** Reads a symptom's key from a result that was saved without ids. Such a result has no harms either, so each counts as the worst. */
export function symptomOfKey(key: string): Symptom {
  const [subject = '', rest] = key.split(/: (.*)/s)
  if (rest === undefined) return { type: 'check', subject: '', detail: key, harm: 'data-loss' }
  const type = objectTypes.find((one) => one === rest)
  return { type: type ?? 'changed', subject, detail: type ? '' : rest, harm: 'data-loss' }
}

const idOf = (classOf: typeof classOfFault, plan: AnyPlan, symptoms: readonly Symptom[]): string =>
  `${classOf(titleOf(plan).fault)}-${digestOf([keysWithoutPlace(symptoms), targetOf(plan, symptoms)])}`

/** The fault's place decides which member of a StatefulSet shows a bug, and which objects get a wrong label or annotation. */
export function keysWithoutPlace(symptoms: readonly Symptom[]): string[] {
  const anywhere = ({ subject, detail }: Symptom): string => {
    if (/^metadata\.(labels|annotations)\./.test(detail)) return '*'
    return ['Pod', 'PersistentVolumeClaim'].includes(kindOf(subject)) ? subject.replace(/-\d+$/, '-*') : subject
  }
  return [...new Set(symptoms.map((one) => keyOf({ ...one, subject: anywhere(one) })))].sort()
}

/** Unrelated bugs share a symptom such as 'WorkloadFailed', so there the fault's target tells them apart. */
function targetOf(plan: AnyPlan, symptoms: readonly Symptom[]): unknown {
  if (!('point' in plan)) return plan.name
  if (isExplorePlan(plan)) return symptoms.every(({ type }) => ['missing', 'extra', 'recreated'].includes(type)) ? plan.point.path : null
  if (symptoms.some(({ subject }) => subject)) return null
  return [plan.point, ...(plan.morePoints ?? [])].map((point) =>
    'request' in point ? point.request : 'object' in point ? point.object : point.fault,
  )
}
