/** Why the API server refused an object, and which change it objected to. */

import { distance, isMisspelling } from '../../base/nearest.js'
import { formatPath } from '../../base/schema.js'
import { isSame } from '../../faults/verdicts/invariants/kubernetes/same.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Status } from '../../kubernetes/api/meta/status.js'
import { withinLimit } from '../../kubernetes/why/messages.js'
import { groupOf, isKind, type KindRef, valueAt } from './objects.js'
import type { FieldPath } from './types.js'

export interface Refusal {
  readonly message: string
  readonly field: FieldPath
  /** All refused fields, if the API server names a field for each cause. */
  readonly fields?: readonly FieldPath[]
  /** The object was invalid, rather than forbidden or of an unknown kind. */
  readonly isInvalid: boolean
  /** For a refused upgrade, the fields that it changes, such as 'spec.selector.matchLabels.app'. */
  readonly changes?: readonly string[]
}

const messageMax = 600

/** Cuts the middle out of a long message. The API server can quote a whole pod template, and gives its reason at the end. */
export const abridged = (message: string): string =>
  message.length > messageMax ? `${message.slice(0, messageMax / 2)} ... ${message.slice(-messageMax / 4)}` : message

export function refusalOf({ message = '', details, reason }: Status): Refusal {
  // Each cause is abridged by itself, so that none is lost.
  const causes = (details?.causes ?? []).flatMap((cause) => cause.message ?? [])
  const shown = causes.reduce((text, cause) => text.replace(cause, () => abridged(cause)), message)
  // If the result of a patch cannot be decoded, the cause is `patch`, which is no field of the object.
  const fields = (details?.causes ?? []).map(({ field = '' }) => (field === 'patch' ? [] : parseFieldPath(field)))
  const namesFields = fields.length > 0 && fields.every(({ length }) => length > 0)
  return { message: withinLimit(shown), field: fields[0] ?? [], ...(namesFields && { fields }), isInvalid: reason === 'Invalid' }
}

/** Turns 'spec.ports[0].name' into ['spec', 'ports', 0, 'name'], and 'data[tls.crt]' into ['data', 'tls.crt']. */
function parseFieldPath(text: string): FieldPath {
  const parts = [...text.matchAll(/\[(\d+)\]|\[([^\]]*)\]|([^.[]+)/g)]
  return parts.map(([, index, key, name]) => (index === undefined ? (key ?? name ?? '') : Number(index)))
}

/**
 * Returns the known kind that the user probably meant by an unknown kind. An Ingress in network.k8s.io or a Deployment in apps.k8s.io is a
 * mistake, and not a custom resource. But other projects reuse kind names, as Knative does with Service, so the group must be similar too.
 */
export function intendedKind(given: KindRef, builtIn: readonly KindRef[], defined: readonly KindRef[]): KindRef | undefined {
  const group = groupOf(given)
  const isOfKubernetes = /(?<!\b(sigs|incubator))\.(k8s|kubernetes)\.io$/.test(group)
  const resembles = (known: string): boolean =>
    known.startsWith(`${group}.`) || (!group.endsWith('.x-k8s.io') && distance(group.toLowerCase(), known) <= 2)
  const resemblesDefined = (one: KindRef): boolean =>
    one.kind === given.kind
      ? groupOf(one) !== group && isMisspelling(group, groupOf(one))
      : groupOf(one) === group && isMisspelling(given.kind, one.kind)
  if ([...builtIn, ...defined].some((one) => one.kind === given.kind && groupOf(one) === group)) return undefined
  return builtIn.find((one) => one.kind === given.kind && (isOfKubernetes || resembles(groupOf(one)))) ?? defined.find(resemblesDefined)
}

/** The mutable fields of the kinds whose update errors name only `spec`. A change of these fields cannot be the cause of such an error. */
const mutableFields: ReadonlyMap<string, RegExp> = new Map([
  ['StatefulSet', /^spec\.(replicas|ordinals|template|updateStrategy|revisionHistoryLimit|persistentVolumeClaimRet|minReadySeconds)/],
  ['PersistentVolumeClaim', /^spec\.(resources|volumeAttributesClassName)/],
  ['Pod', /^spec\.(tolerations|activeDeadlineSeconds)|\.image$/],
])

/**
 * Adds to a refused upgrade the fields that differ between its two manifests. For example, where the API server names only a StatefulSet's
 * `spec`, the result points at `spec.serviceName`.
 */
export function withChanges(refusal: Refusal, before: KubeObject | undefined, after: KubeObject): Refusal {
  const { field, isInvalid } = refusal
  if (!before || !isInvalid || field.length === 0) return refusal
  const changed = candidatesOf(after, field)
    .map((path) => changedPaths(valueAt(before, ...path), valueAt(after, ...path), path))
    .find((paths) => paths.length > 0)
  if (!changed) return refusal
  if (formatPath(field) !== 'spec') return { ...refusal, changes: changed.map(formatPath) }
  const immutable = changed.filter((path) => !mutableFields.get(after.kind)?.test(formatPath(path)))
  const causes = immutable.length > 0 ? immutable : changed
  return { ...refusal, field: causes[0] ?? field, fields: [...causes, ...(refusal.fields ?? []).slice(1)], changes: causes.map(formatPath) }
}

/**
 * Returns where to look for the change: the refused field, and then each of its parents. The manifest may write the field in another way,
 * such as clusterIP for clusterIPs[0], or a Secret's stringData for data.
 */
function candidatesOf(object: KubeObject, field: FieldPath): FieldPath[] {
  const parents = field.map((_, i) => field.slice(0, field.length - i))
  return isKind(object, 'Secret') ? [...parents, ['stringData']] : parents
}

/** Returns the paths of the innermost values that differ. A null counts as a missing field. */
function changedPaths(before: unknown, after: unknown, path: FieldPath): FieldPath[] {
  if (isSame(before ?? undefined, after ?? undefined)) return []
  if (!before || !after || typeof before !== 'object' || typeof after !== 'object') return [path]
  return [...new Set([...Object.keys(after), ...Object.keys(before)])].flatMap((key) =>
    changedPaths(valueAt(before, key), valueAt(after, key), [...path, Array.isArray(after) ? Number(key) : key]),
  )
}
