/**
 * Validates ObjectMeta, with the order and messages of k8s.io/apimachinery/pkg/api/validation/objectmeta.go and apis/meta/v1/validation.
 * The API server fills in uid, creationTimestamp and a generated name beforehand.
 */
import { exactJson } from '../codec/exact-json.js'
import type { ManagedFieldsEntry, ObjectMeta, OwnerReference } from '../meta/object.js'
import { parseApiVersion } from '../meta/object.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required, tooLong } from './field-path.js'
import { byteLength, isDns1123Label, isLabelValue, isQualifiedName, type NameRule, nameRules } from './names.js'

/** The limit on the total size of all annotation keys and values. */
export const annotationsBytesMax = 262144
export const fieldImmutable = 'field is immutable'
const managerLengthMax = 128
const subresourceLengthMax = 256
const metadata = field('metadata')

/** As upstream, errors in keys and values are reported on the map itself. */
export function validateLabels(labels: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  return errorsOf(Object.entries(labels ?? {}), ([key, value]) => [
    ...isQualifiedName(key).map((text) => invalid(path, key, text)),
    ...isLabelValue(value).map((text) => invalid(path, value, text)),
  ])
}

/** Validates the keys and the total size. */
export function validateAnnotations(annotations: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  const entries = Object.entries(annotations ?? {})
  const errors = errorsOf(entries, ([key]) => isQualifiedName(key.toLowerCase()).map((text) => invalid(path, key, text)))
  const size = entries.reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0)
  if (size > annotationsBytesMax) errors.push(tooLong(path, annotationsBytesMax))
  return errors
}

/** Each reference must be complete and not an Event. At most one may be the controller. */
function validateOwnerReferences(owners: readonly OwnerReference[] = [], path: FieldPath): FieldError[] {
  let controller: string | undefined
  return errorsOf(owners, (owner) => {
    const errors = validateOwnerReference(owner, path)
    if (owner.controller !== true) return errors
    const name = `${owner.kind}/${owner.name}`
    if (controller === undefined) controller = name
    else {
      const message = `Only one reference can have Controller set to true. Found "true" in references for ${controller} and ${name}`
      errors.push(invalid(path, owners.map(inFieldOrder), message))
    }
    return errors
  })
}

function validateOwnerReference(owner: OwnerReference, path: FieldPath): FieldError[] {
  const errors: FieldError[] = []
  // '/v1' is v1 of the core group.
  const groupVersion = parseApiVersion((owner.apiVersion ?? '').replace(/^\/(?=[^/]*$)/, ''))
  if (groupVersion === undefined) errors.push(invalid(path.child('apiVersion'), owner.apiVersion ?? '', 'version must not be empty'))
  for (const name of ['kind', 'name', 'uid'] as const) {
    if (!owner[name]) errors.push(invalid(path.child(name), owner[name] ?? '', 'must not be empty'))
  }
  if (owner.apiVersion === 'v1' && owner.kind === 'Event')
    errors.push(invalid(path, inFieldOrder(owner), '/v1, Kind=Event is disallowed from being an owner'))
  return errors
}

/** Returns the reference with its fields in Go's order, for error messages. */
function inFieldOrder(owner: OwnerReference): OwnerReference {
  const { apiVersion, kind, name, uid, controller, blockOwnerDeletion } = owner
  return {
    apiVersion: apiVersion ?? '',
    kind: kind ?? '',
    name: name ?? '',
    uid: uid ?? '',
    ...(controller === undefined ? {} : { controller }),
    ...(blockOwnerDeletion === undefined ? {} : { blockOwnerDeletion }),
  }
}

/** Finalizers must be qualified names. `orphan` and `foregroundDeletion` are mutually exclusive. */
function validateFinalizers(finalizers: readonly string[] | undefined, path: FieldPath): FieldError[] {
  const list = finalizers ?? []
  const errors = errorsOf(list, (finalizer) => isQualifiedName(finalizer).map((text) => invalid(path, finalizer, text)))
  if (list.includes('orphan') && list.includes('foregroundDeletion'))
    errors.push(invalid(path, list, 'finalizer foregroundDeletion and orphan cannot be both set'))
  return errors
}

/** A field manager's name has at most 128 bytes, all printable. */
export function validateFieldManager(manager: string, path: FieldPath): FieldError[] {
  const errors = byteLength(manager) > managerLengthMax ? [tooLong(path, managerLengthMax)] : []
  let end = 0
  const unprintable = errorsOf([...manager], (character) => {
    const position = end
    end += byteLength(character)
    if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(character)) return []
    const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    return [invalid(path, manager, `invalid character U+${code} (at position ${position})`)]
  })
  return [...errors, ...unprintable]
}

function validateManagedFields(entries: readonly ManagedFieldsEntry[] | undefined, path: FieldPath): FieldError[] {
  return errorsOf(entries ?? [], (entry, i) => {
    const at = path.index(i)
    const errors: FieldError[] = []
    if (entry.operation !== 'Apply' && entry.operation !== 'Update')
      errors.push(invalid(at.child('operation'), entry.operation ?? '', 'must be `Apply` or `Update`'))
    if (entry.fieldsType && entry.fieldsType !== 'FieldsV1')
      errors.push(invalid(at.child('fieldsType'), entry.fieldsType, 'must be `FieldsV1`'))
    errors.push(...validateFieldManager(entry.manager ?? '', at.child('manager')))
    if (byteLength(entry.subresource ?? '') > subresourceLengthMax) errors.push(tooLong(at.child('subresource'), subresourceLengthMax))
    return errors
  })
}

/** The kind-specific inputs of metadata validation. */
export interface ObjectMetaOptions {
  readonly namespaced: boolean
  /** A standard rule's name, or a custom rule. Default: 'dns-subdomain'. */
  readonly nameRule?: keyof typeof nameRules | NameRule | undefined
}

/** Validates the metadata of a new object, after its name has been generated. */
export function validateObjectMeta(meta: Readonly<ObjectMeta>, options: ObjectMetaOptions, path: FieldPath = metadata): FieldError[] {
  const rule = typeof options.nameRule === 'function' ? options.nameRule : nameRules[options.nameRule ?? 'dns-subdomain']
  const errors: FieldError[] = []
  const generateName = meta.generateName ?? ''
  if (generateName !== '') errors.push(...rule(generateName, true).map((text) => invalid(path.child('generateName'), generateName, text)))
  if (!meta.name) errors.push(required(path.child('name'), 'name or generateName is required'))
  else errors.push(...rule(meta.name, false).map((text) => invalid(path.child('name'), meta.name, text)))
  errors.push(...validateNamespace(meta.namespace ?? '', options.namespaced, path.child('namespace')))
  if ((meta.generation ?? 0) < 0) errors.push(invalid(path.child('generation'), meta.generation, 'must be greater than or equal to 0'))
  return [
    ...errors,
    ...validateLabels(meta.labels, path.child('labels')),
    ...validateAnnotations(meta.annotations, path.child('annotations')),
    ...validateOwnerReferences(meta.ownerReferences, path.child('ownerReferences')),
    ...validateFinalizers(meta.finalizers, path.child('finalizers')),
    ...validateManagedFields(meta.managedFields, path.child('managedFields')),
  ]
}

function validateNamespace(namespace: string, namespaced: boolean, path: FieldPath): FieldError[] {
  if (!namespaced) return namespace === '' ? [] : [forbiddenField(path, 'not allowed on this type')]
  if (namespace === '') return [required(path)]
  return isDns1123Label(namespace).map((text) => invalid(path, namespace, text))
}

/** Returns a "field is immutable" error unless both values have the same JSON. */
function validateImmutable(value: unknown, old: unknown, path: FieldPath): FieldError[] {
  return exactJson(value ?? null) === exactJson(old ?? null) ? [] : [invalid(path, value, fieldImmutable)]
}

/** Validates a change of metadata. */
export function validateObjectMetaUpdate(meta: Readonly<ObjectMeta>, old: Readonly<ObjectMeta>, path: FieldPath = metadata): FieldError[] {
  const errors: FieldError[] = []
  if (old.deletionTimestamp) errors.push(...validateNoNewFinalizers(meta.finalizers, old.finalizers, path.child('finalizers')))
  if (!meta.resourceVersion)
    errors.push(invalid(path.child('resourceVersion'), meta.resourceVersion ?? '', 'must be specified for an update'))
  if ((meta.generation ?? 0) < (old.generation ?? 0))
    errors.push(invalid(path.child('generation'), meta.generation ?? 0, 'must not be decremented'))
  for (const name of ['name', 'namespace', 'uid'] as const)
    errors.push(...validateImmutable(meta[name] ?? '', old[name] ?? '', path.child(name)))
  for (const name of ['creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const)
    errors.push(...validateImmutable(meta[name], old[name], path.child(name)))
  return [
    ...errors,
    ...validateLabels(meta.labels, path.child('labels')),
    ...validateAnnotations(meta.annotations, path.child('annotations')),
    ...validateOwnerReferences(meta.ownerReferences, path.child('ownerReferences')),
    ...validateManagedFields(meta.managedFields, path.child('managedFields')),
  ]
}

/** No finalizer may be added to an object that is being deleted. */
function validateNoNewFinalizers(
  finalizers: readonly string[] | undefined,
  old: readonly string[] | undefined,
  path: FieldPath,
): FieldError[] {
  const known = new Set(old ?? [])
  const extra = [...new Set(finalizers ?? [])].filter((name) => !known.has(name)).sort()
  if (extra.length === 0) return []
  const list = `[]string{${extra.map((name) => JSON.stringify(name)).join(', ')}}`
  return [forbiddenField(path, `no new finalizers can be added if the object is being deleted, found new finalizers ${list}`)]
}
