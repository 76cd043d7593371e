/** A symptom says what is wrong without its values, so that runs can be compared by their symptoms. */
import { isLabel } from './check-output.js'
import { orderKey } from './fields.js'
import {
  type Circumstances,
  deletionMark,
  harmOf,
  harmOfCheck,
  harmOfReplacing,
  isDigestAnnotation,
  kindOf,
  workloadKinds,
  worstOf,
} from './harm.js'
import type { Difference, Harm } from './types.js'

export interface Symptom {
  readonly type: Difference['type'] | 'check'
  /** An object such as 'ConfigMap default/web', or a field that is being explored. Empty for a check of the whole run. */
  readonly subject: string
  /** The path of a changed field, or the name of a check. Otherwise empty. */
  readonly detail: string
  readonly harm: Harm
  /** The object is missing or terminating because of a wrong deletion. At best, it will be 'recreated'. */
  readonly isLost?: boolean
  /** Set if earlier releases did not report this symptom. It lists what they reported instead, which may be nothing. */
  readonly former?: readonly Symptom[]
}

/** The form in results and in `varying`. Finding ids are digests of it, so it must never change. */
export const keyOf = ({ type, subject, detail }: Omit<Symptom, 'harm'>): string => (subject ? `${subject}: ${detail || type}` : detail)

export const isAmong = (symptom: Symptom, others: readonly Symptom[]): boolean =>
  others.some(({ type, subject, detail }) => type === symptom.type && subject === symptom.subject && detail === symptom.detail)

export const checkSymptom = (check: string, subject = ''): Symptom => ({ type: 'check', subject, detail: check, harm: harmOfCheck(check) })

/** Adds the checks that failed. Where the only harm is a leak, a step fails because it waits for the deletion, which is no outage. */
export function withChecks(symptoms: readonly Symptom[], checks: readonly string[]): Symptom[] {
  const isLeak = worstOf(symptoms) === 'leak' && symptoms.every(({ type, harm }) => type === 'extra' || harm === 'no-effect')
  const symptomOf = (check: string): Symptom => ({ ...checkSymptom(check), ...(isLeak && check === 'WorkloadFailed' && { harm: 'leak' }) })
  return [...symptoms, ...checks.map(symptomOf)]
}

export function symptomsOf(differences: readonly Difference[], run?: Circumstances): Symptom[] {
  const symptoms = differences.flatMap((difference) => {
    const { object: subject, type, fields } = difference
    return (type === 'changed' ? fields.filter((field) => !isLabel(field)) : [undefined]).map(
      (field): Symptom => ({
        type,
        subject,
        detail: field?.path ?? '',
        harm: harmOf(difference, field, run),
        ...((type === 'missing' || field?.path === deletionMark) && run?.wasDeleted(subject) && { isLost: true }),
      }),
    )
  })
  const hasDrifted = ({ subject, harm }: Symptom): boolean => harm !== 'no-effect' && run?.driftedKinds.includes(kindOf(subject)) === true
  if (!symptoms.some(hasDrifted)) return symptoms
  // The other client did this harm, and the operator only failed to undo it.
  const followsFromEdit = (one: Symptom): boolean =>
    kindOf(one.subject) === 'Pod' || one.type === 'changed' || (one.type === 'missing' && (hasDrifted(one) || one.harm !== 'data-loss'))
  return symptoms.map((one) => (one.harm !== 'no-effect' && followsFromEdit(one) ? { ...one, harm: 'unrepaired-edit' } : one))
}

/** Marks the symptoms that are not among `former`, which earlier releases saw in the same state. */
export function withFormer(symptoms: readonly Symptom[], former: readonly Symptom[]): Symptom[] {
  const replaced = former.filter((one) => !isAmong(one, symptoms))
  return symptoms.map((one) => (isAmong(one, former) ? one : { ...one, former: replaced }))
}

/** The reverse of withFormer(). */
export const formerOf = (symptoms: readonly Symptom[]): Symptom[] => [...new Set(symptoms.flatMap((one) => one.former ?? one))]

/** Whether they are more than a note. */
export const matter = (symptoms: readonly Symptom[], failOn: Harm): boolean =>
  symptoms.some(({ harm }) => harm !== 'no-effect' || failOn === 'no-effect')

/** The other types record damage that no later write undoes. */
export const isRepairable = ({ type, isLost }: Pick<Symptom, 'type' | 'isLost'>): boolean =>
  !isLost && ['missing', 'extra', 'changed', 'inconsistent'].includes(type)

const statusKinds = [
  'Pod',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'Job',
  'PodDisruptionBudget',
  'PersistentVolume',
  'PersistentVolumeClaim',
]

/** Whether it depends on the moment of the comparison. The ids of 0.2.0 leave out exactly these. */
export function isPassing({ type, subject, detail }: Symptom, all: readonly Symptom[]): boolean {
  const isOfNewObject = type !== 'recreated' && all.some((one) => one.subject === subject && one.type === 'recreated')
  return isOfNewObject || detail.endsWith(orderKey) || (detail.startsWith('status.') && statusKinds.includes(kindOf(subject)))
}

/** By kind, the kinds from which Kubernetes derives it. */
const sources: Readonly<Record<string, readonly string[]>> = {
  Pod: [...workloadKinds, 'PersistentVolumeClaim'],
  PersistentVolume: ['PersistentVolumeClaim'],
}

/** A race with the garbage collector decides how far a wrong deletion spreads. So only the worst of the replaced objects are kept. */
function withWorstLosses(symptoms: readonly Symptom[]): Symptom[] {
  const worst = worstOf(symptoms.filter(({ type }) => type === 'recreated').map(({ subject }) => ({ harm: harmOfReplacing(subject) })))
  return symptoms.filter(({ type, subject }) => type !== 'recreated' || harmOfReplacing(subject) === worst)
}

/** The symptoms from which the others follow. A wrong StatefulSet makes its pods wrong, then its owner's status, and then a wait fails. */
export function rootsOf(symptoms: readonly Symptom[]): readonly Symptom[] {
  const all = symptoms.map((one): Symptom => (one.isLost ? { ...one, type: 'recreated', detail: '' } : one))
  const keep = (some: readonly Symptom[], isKept: (one: Symptom) => boolean): readonly Symptom[] =>
    some.some(isKept) ? some.filter(isKept) : some
  const harmful = keep(all, ({ harm }) => harm !== 'no-effect')
  const lasting = keep(harmful, (one) => !isPassing(one, all))
  const kinds = new Set(lasting.map(({ subject }) => kindOf(subject)))
  // Different code replaces a workload with its pods and without them, so those pods are not a mere consequence.
  const hasNewWorkload = lasting.some(({ type, subject }) => type === 'recreated' && workloadKinds.includes(kindOf(subject)))
  const isReplacedPod = ({ type, subject }: Symptom): boolean => hasNewWorkload && type === 'recreated' && kindOf(subject) === 'Pod'
  const direct = keep(
    withWorstLosses(lasting),
    (one) => isReplacedPod(one) || !sources[kindOf(one.subject)]?.some((kind) => kinds.has(kind)),
  )
  const objects = keep(direct, ({ type, detail }) => (type === 'check' ? detail !== 'WorkloadFailed' : !detail.startsWith('status.')))
  return keep(objects, ({ detail }) => !isDigestAnnotation(detail))
}
