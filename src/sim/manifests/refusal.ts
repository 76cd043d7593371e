/** Why the API server refused an object, and which change it objected to. */
import type { KubeObject } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import { formatPath } from '../../base/schema.js'
import { isSame } from '../../checks/invariants/kubernetes/same.js'
import { isKind, valueAt } from './objects.js'
import type { FieldPath } from './types.js'

export interface Refusal {
  readonly message: string
  readonly field: FieldPath
  /** The object was invalid, rather than forbidden or of an unknown kind. */
  readonly isInvalid: boolean
  /** The fields that an upgrade changes below the refused one, as text. */
  readonly changes?: readonly string[]
}

const messageMax = 600

/** A message can quote a whole pod template, and ends with the reason. */
export const abridged = (message: string): string =>
  message.length > messageMax ? `${message.slice(0, messageMax / 2)} ... ${message.slice(-messageMax / 4)}` : message

export function refusalOf({ message = '', details, reason }: Status): Refusal {
  const parts = [...(details?.causes?.[0]?.field ?? '').matchAll(/\[(\d+)\]|\[([^\]]*)\]|([^.[]+)/g)]
  return {
    message: abridged(message),
    field: parts.map(([, index, key, name]) => (index === undefined ? (key ?? name ?? '') : Number(index))),
    isInvalid: reason === 'Invalid',
  }
}

/** The API server refuses the whole spec of these kinds, although some of its fields may change. */
const mutableFields: ReadonlyMap<string, RegExp> = new Map([
  ['StatefulSet', /^spec\.(replicas|ordinals|template|updateStrategy|revisionHistoryLimit|persistentVolumeClaimRet|minReadySeconds)/],
  ['PersistentVolumeClaim', /^spec\.(resources|volumeAttributesClassName)/],
  ['Pod', /^spec\.(tolerations|activeDeadlineSeconds)|\.image$/],
])

/** Adds what differs between the two manifests of a refused upgrade. */
export function withChanges(refusal: Refusal, before: KubeObject | undefined, after: KubeObject): Refusal {
  const { field, isInvalid } = refusal
  if (!before || !isInvalid || field.length === 0) return refusal
  const all = candidatesOf(after, field)
    .map((path) => changedPaths(valueAt(before, ...path), valueAt(after, ...path), path))
    .find((paths) => paths.length > 0)
  if (!all) return refusal
  const isWholeSpec = formatPath(field) === 'spec'
  const immutable = all.filter((path) => !(isWholeSpec && mutableFields.get(after.kind)?.test(formatPath(path))))
  const paths = immutable.length > 0 ? immutable : all
  return { ...refusal, field: (isWholeSpec && paths[0]) || field, changes: paths.map(formatPath) }
}

/** The server can name a field that the manifest writes in another way, as clusterIPs[0] for clusterIP. Its parents have the change then. */
function candidatesOf(object: KubeObject, field: FieldPath): FieldPath[] {
  const parents = field.map((_, i) => field.slice(0, field.length - i))
  return isKind(object, 'Secret') ? [...parents, ['stringData']] : parents
}

function changedPaths(before: unknown, after: unknown, path: FieldPath): FieldPath[] {
  if (isSame(before ?? undefined, after ?? undefined)) return []
  if (!before || !after || typeof before !== 'object' || typeof after !== 'object') return [path]
  return [...new Set([...Object.keys(after), ...Object.keys(before)])].flatMap((key) =>
    changedPaths(valueAt(before, key), valueAt(after, key), [...path, Array.isArray(after) ? Number(key) : key]),
  )
}
