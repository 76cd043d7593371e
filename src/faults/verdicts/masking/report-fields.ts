/** Masks the strings in the data of a result or an error, and keeps its structure. */
import { isRecord, put } from '../../../base/records.js'

export const secretMark = '<secret>'

/**
 * The fields of a result that hold only names and keywords. Programs compare them, so a name stays readable in them even if a Secret has
 * the same word as its value.
 */
const nameFields = new Set(
  (
    'actor actors actual apiVersion cause change check code command container deployed event examples expected fault field fields filter group harm kind ' +
    'level link name namespace node object outcome path phase pod probe question role rule source stage state status step steps subject ' +
    'symptoms type user varying verb verdict within workload workloads writers zone'
  ).split(' '),
)
/** The fields that are never masked: ids, and the user's own input, which is needed to repeat a run. A hunt masks `timeline` itself. */
const keptFields = new Set(
  'id aliases partIds uid resourceVersion fingerprint seed seeds replay plan sampleChanges accepted location timeline troupeVersion'.split(
    ' ',
  ),
)
const depthMax = 200

/** Replaces `nameFields` inside a Kubernetes object, where other fields with those names can hold user data. */
const objectKeywords = ['apiVersion', 'group', 'kind', 'namespace', 'phase', 'status', 'type']

interface Masker {
  mask(text: string, isOnlyNames: boolean): string
  readonly names: { has(name: string): boolean }
}

function isOnlyNames(text: string, { names }: Masker, field: string, isInObject: boolean): boolean {
  if (field === 'reason') return /^[A-Z]\w*$/.test(text)
  return isInObject ? objectKeywords.includes(field) || (/name$/i.test(field) && names.has(text)) : nameFields.has(field)
}

/** Returns `value` with its strings masked. It copies only the arrays and objects in which something changes. */
export function maskFields(value: unknown, masker: Masker, field = '', depth = 0, isInObject = false): unknown {
  if (typeof value === 'string') return masker.mask(value, isOnlyNames(value, masker, field, isInObject))
  if (depth > depthMax || !(Array.isArray(value) || isPlainData(value))) return value
  const source = withoutSecretData(value as Record<string, unknown>)
  const isObject = isInObject || ('apiVersion' in source && 'metadata' in source)
  let copy: object | undefined
  for (const [key, inner] of Object.entries(source)) {
    if (isObject ? key === 'uid' || key === 'resourceVersion' : keptFields.has(key)) continue
    const masked = maskFields(inner, masker, Array.isArray(source) ? field : key, depth + 1, isObject)
    if (Object.is(masked, inner)) continue
    copy ??= Array.isArray(source) ? [...source] : { ...source }
    put(copy as Record<string, unknown>, key, masked)
  }
  return copy ?? source
}

/** Whether a value is a plain object, even one from another realm, such as Jest's sandbox. */
const isPlainData = (value: unknown): boolean => isRecord(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

/** If the object is a Secret, masks all values of its `data`, however short they are. */
function withoutSecretData(object: Record<string, unknown>): Record<string, unknown> {
  const { apiVersion, kind, data } = object
  if (apiVersion !== 'v1' || kind !== 'Secret' || !isRecord(data)) return object
  return { ...object, data: Object.fromEntries(Object.keys(data).map((key) => [key, secretMark])) }
}
