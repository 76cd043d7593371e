/** Reads from the cluster whether the operator accepted a version of the sample. */

import { isRecord } from '../../../base/records.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { maskGenerated } from '../../../faults/verdicts/invariants/kubernetes/generated-values.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { wordsOf } from './field.js'
import type { Snapshot } from './trial.js'

const refusalWords =
  /\b(errors?|fail(ed|ure|ing)?|invalid|refus\w+|reject\w+|unsupported|immutable|cannot|can t|forbid\w*|denied|degraded|blocked|ignor(ed|ing)|not (supported|allowed|permitted|found|possible))\b/
const negation = /\b(no|without|0) (errors?|failures?|failed)\b/
/** Errors that any operator meets and retries. */
const transient = /has been modified|already exists/

const isSubject = (subject: Unstructured, { kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>): boolean =>
  kind === subject.kind && metadata.name === subject.metadata.name

/** Whether a text reports a lasting problem. 'InvalidSpec' does, but 'no errors' and a write conflict do not. */
export const isRefusal = (text: string): boolean => refusalWords.test(wordsOf(text).replace(negation, '')) && !transient.test(text)

const statusOf = (subject: Unstructured, { objects }: Pick<Snapshot, 'objects'>): unknown =>
  (objects.find((one) => isSubject(subject, one)) as Unstructured | undefined)?.status

/** The problems that the operator reports in the object's status and events. */
export function complaints(subject: Unstructured, snapshot: Pick<Snapshot, 'objects'>): string[] {
  const events = (snapshot.objects as Unstructured[]).filter(
    ({ kind, involvedObject: about }) => kind === 'Event' && about && isSubject(subject, { kind: about.kind, metadata: about }),
  )
  const warnings = events
    .map(({ type, reason = '', message = '' }) => ({ type, text: `${reason}: ${message}` }))
    .filter(({ type, text }) => isRefusal(text) || (type === 'Warning' && !transient.test(text)))
  return [...statusComplaints(statusOf(subject, snapshot), ''), ...warnings.map(({ text }) => text)].map(maskGenerated)
}

/** Searches a status for texts, flags and conditions that report a problem. `key` is the name of the field that holds `value`. */
function statusComplaints(value: unknown, key: string): string[] {
  if (typeof value === 'string') return value !== '' && isRefusal(`${key} ${value}`) ? [`${key}: ${value}`] : []
  if (value === true) return isRefusal(key) ? [key] : []
  if (Array.isArray(value)) return value.flatMap((item) => statusComplaints(item, key))
  if (!isRecord(value)) return []
  if (key !== 'conditions') return Object.entries(value).flatMap(([name, item]) => statusComplaints(item, name))
  const { type, status, reason = '', message = '' } = value
  // A condition such as Degraded is a problem while it is true. For one such as Ready, the reason and message decide.
  const isProblem = isRefusal(String(type)) ? status === 'True' : isRefusal(`${reason} ${message}`)
  return isProblem ? [`${type}=${status}: ${reason} ${message}`.trim()] : []
}

/** Lists the signs of readiness in the resource's status, such as ['status', 'Ready', 'Running']. Having a status is the first. */
export function readiness(subject: Unstructured, snapshot: Pick<Snapshot, 'objects'>): string[] {
  const status = statusOf(subject, snapshot)
  if (!isRecord(status)) return []
  const { conditions, phase, state, ready } = status
  const isGood = (word: unknown): boolean => /^(\w*Ready|Available|Running|Healthy|Reconciled|Synced|Active)$/i.test(String(word))
  const met = (Array.isArray(conditions) ? conditions : []).filter((one) => one?.status === 'True').map(({ type }) => type)
  return ['status', ...[...met, phase, state].filter(isGood), ...(ready === true ? ['ready'] : [])]
}
