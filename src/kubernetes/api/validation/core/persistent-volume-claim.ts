/** Validates PersistentVolumeClaims, and the claim templates in Pods and StatefulSets. */

import { cloneJson } from '../../../../base/records.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import { validateLabelSelector } from '../../meta/labels.js'
import { sameInternal } from '../../schema/internal.js'
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimTemplate } from '../../types/core-v1.js'
import {
  dnsLabel,
  entriesOf,
  immutable,
  oneOf,
  optionalString,
  quantityOf,
  requiredString,
  validateFullMetadata,
  validateKubeFinalizers,
} from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { isDns1123Subdomain, isQualifiedName } from '../names.js'
import { fieldImmutable } from '../object-meta.js'
import { validateTemplateMeta } from '../template-meta.js'
import { isNativeResource, validateBasicQuantity, validateResourceQuantity } from './resources.js'
import { claimSpecDiff } from './spec-diff.js'

const modes = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod']
export const volumeModes = ['Block', 'Filesystem']

/** Errors are reported on the list, not on its items. */
export function validateAccessModes(given: readonly string[] | undefined, path: FieldPath): FieldError[] {
  const errors = errorsOf(given ?? [], (mode) => oneOf(mode, path, modes))
  const others = (given ?? []).some((mode) => mode !== 'ReadWriteOncePod' && modes.includes(mode))
  if (others && given?.includes('ReadWriteOncePod'))
    errors.push(forbiddenField(path, 'may not use ReadWriteOncePod with other access modes'))
  return errors
}

export function validatePersistentVolumeClaim(object: PersistentVolumeClaim): FieldError[] {
  return [...validateKubeFinalizers(object.metadata), ...validateClaimSpec(object.spec ?? {}, field('spec'))]
}

/** `allowInvalidApiGroup` lets an existing claim keep an invalid apiGroup in its data source. */
export function validateClaimSpec(spec: PersistentVolumeClaimSpec, path: FieldPath, allowInvalidApiGroup = false): FieldError[] {
  const { selector, resources, storageClassName, volumeMode, dataSource, dataSourceRef, volumeAttributesClassName } = spec
  const errors: FieldError[] = []
  if (!spec.accessModes?.length) errors.push(required(path.child('accessModes'), 'at least 1 access mode is required'))
  errors.push(
    ...validateLabelSelector(selector, path.child('selector')),
    ...validateAccessModes(spec.accessModes, path.child('accessModes')),
  )
  const storage = resources?.requests?.['storage']
  const at = path.child('resources').key('storage')
  if (storage === undefined) errors.push(required(at))
  else if (quantityOf(storage).sign() <= 0) errors.push(invalid(at, storage, 'must be greater than zero'))
  else errors.push(...validateResourceQuantity('storage', storage, at))
  errors.push(...optionalString(storageClassName, path.child('storageClassName'), isDns1123Subdomain))
  if (volumeMode !== undefined) errors.push(...oneOf(volumeMode, path.child('volumeMode'), volumeModes))
  if (dataSource) errors.push(...validateSource(dataSource, path.child('dataSource'), allowInvalidApiGroup))
  if (dataSourceRef) {
    errors.push(...validateSource(dataSourceRef, path.child('dataSourceRef'), allowInvalidApiGroup))
    if (dataSourceRef.namespace) errors.push(...dnsLabel(dataSourceRef.namespace, path.child('dataSourceRef', 'namespace')))
  }
  if (dataSource && dataSourceRef) {
    const equal =
      dataSource.apiGroup === dataSourceRef.apiGroup && dataSource.kind === dataSourceRef.kind && dataSource.name === dataSourceRef.name
    if (dataSourceRef.namespace) errors.push(invalid(path, {}, 'may not be specified when dataSourceRef.namespace is specified'))
    else if (!equal) errors.push(invalid(path, {}, 'must match dataSourceRef'))
  }
  return [...errors, ...optionalString(volumeAttributesClassName, path.child('volumeAttributesClassName'), isDns1123Subdomain)]
}

interface Source {
  readonly apiGroup?: string | undefined
  readonly kind: string
  readonly name: string
}

function validateSource({ apiGroup = '', kind, name }: Source, path: FieldPath, allowInvalidApiGroup: boolean): FieldError[] {
  return [
    ...requiredString(name, path.child('name')),
    ...requiredString(kind, path.child('kind')),
    ...(apiGroup || kind === 'PersistentVolumeClaim'
      ? []
      : [invalid(path, kind ?? '', "must be 'PersistentVolumeClaim' when referencing the default apiGroup")]),
    ...(allowInvalidApiGroup ? [] : optionalString(apiGroup, path.child('apiGroup'), isDns1123Subdomain)),
  ]
}

/** A claim template's metadata may have only labels and annotations. */
export const validateClaimTemplate = ({ metadata, spec }: PersistentVolumeClaimTemplate, path: FieldPath): FieldError[] => [
  ...validateTemplateMeta(metadata, path.child('metadata')),
  ...validateClaimSpec(spec ?? {}, path.child('spec')),
]

const betaClass = 'volume.beta.kubernetes.io/storage-class'

export function validatePersistentVolumeClaimUpdate(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
  _warn: unknown,
  gates: Gates,
): FieldError[] {
  const spec = claim.spec ?? {}
  const oldSpec = old.spec ?? {}
  const allowInvalidApiGroup = oldSpec.dataSource?.apiGroup !== undefined || oldSpec.dataSourceRef?.apiGroup !== undefined
  const errors = [
    ...validateKubeFinalizers(claim.metadata),
    ...validateFullMetadata(claim.metadata, { namespaced: true }),
    ...validateClaimSpec(spec, field('spec'), allowInvalidApiGroup),
    ...validateStorageClassAnnotationUpdate(claim, old),
  ]
  const [previous, current] = withoutMutableFields(claim, old)
  if (!sameInternal('PersistentVolumeClaimSpec', current, previous)) {
    const text = 'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims'
    errors.push(forbiddenField(field('spec'), `${text}\n${claimSpecDiff(previous, current)}`))
  }
  const size = quantityOf(spec.resources?.requests?.['storage'])
  if (size.cmp(quantityOf(oldSpec.resources?.requests?.['storage'])) < 0 && size.cmp(quantityOf(old.status?.capacity?.['storage'])) <= 0)
    errors.push(forbiddenField(field('spec', 'resources', 'requests', 'storage'), 'field can not be less than status.capacity'))
  return [
    ...errors,
    ...immutable(spec.volumeMode, oldSpec.volumeMode, field('volumeMode')),
    ...validateAttributesClassGate(spec, oldSpec, gates),
    ...validateAttributesClassUpdate(claim, old),
  ]
}

/** Whether the update moves the storage class from the beta annotation to spec.storageClassName. */
const movesFromAnnotation = ({ metadata, spec }: PersistentVolumeClaim, old: PersistentVolumeClaim): boolean => {
  const previous = old.metadata.annotations?.[betaClass]
  const current = metadata.annotations?.[betaClass]
  return (
    previous !== undefined &&
    old.spec?.storageClassName === undefined &&
    spec?.storageClassName === previous &&
    (current === undefined || current === previous)
  )
}

function validateStorageClassAnnotationUpdate(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const current = claim.metadata.annotations?.[betaClass] ?? ''
  if (movesFromAnnotation(claim, old) || current === (old.metadata.annotations?.[betaClass] ?? '')) return []
  return [invalid(field('metadata', 'annotations', betaClass), current, fieldImmutable)]
}

/** Returns the old and the new spec with their mutable fields made equal. */
function withoutMutableFields(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
): [PersistentVolumeClaimSpec, PersistentVolumeClaimSpec] {
  const current = cloneJson(claim.spec ?? {})
  const previous = cloneJson(old.spec ?? {})
  if (!previous.volumeName) previous.volumeName = current.volumeName
  const annotation = old.metadata.annotations?.[betaClass]
  if (movesFromAnnotation(claim, old)) delete current.storageClassName
  else if (
    current.storageClassName !== undefined &&
    previous.storageClassName === undefined &&
    (annotation === undefined || annotation === current.storageClassName)
  )
    delete current.storageClassName
  if (claim.status?.phase === 'Bound') {
    if (current.resources?.requests) current.resources.requests['storage'] = previous.resources?.requests?.['storage'] ?? '0'
    current.volumeAttributesClassName = previous.volumeAttributesClassName
  }
  return [previous, current]
}

type HasAttributesClass = Pick<PersistentVolumeClaimSpec, 'volumeAttributesClassName'>

/** While the feature is off, a claim or volume keeps the class that it has. */
export function validateAttributesClassGate(spec: HasAttributesClass, old: HasAttributesClass, gates: Gates): FieldError[] {
  if (spec.volumeAttributesClassName === old.volumeAttributesClassName || isGateOn('VolumeAttributesClass', gates)) return []
  return [
    forbiddenField(
      field('spec', 'volumeAttributesClassName'),
      'update is forbidden when the VolumeAttributesClass feature gate is disabled',
    ),
  ]
}

function validateAttributesClassUpdate({ spec }: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const name = spec?.volumeAttributesClassName
  if (name === old.spec?.volumeAttributesClassName || old.status?.currentVolumeAttributesClassName === undefined) return []
  const at = field('spec', 'volumeAttributesClassName')
  const when = 'is forbidden when status.currentVolumeAttributesClassName is not nil'
  if (name === undefined) return [forbiddenField(at, `update to nil ${when}`)]
  return name === '' ? [forbiddenField(at, `update to empty string ${when}`)] : []
}

const resizeStatuses = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
].sort()

export function validatePersistentVolumeClaimStatusUpdate(object: PersistentVolumeClaim): FieldError[] {
  const { spec, status } = object
  const errors = validateKubeFinalizers(object.metadata)
  if (!spec?.accessModes?.length) errors.push(required(field('Spec', 'accessModes')))
  const capacityErrors = errorsOf(entriesOf(status?.capacity), ([name, value]) =>
    validateBasicQuantity(value, field('status', 'capacity').key(name)),
  )
  const statuses = field('status', 'allocatedResourceStatuses')
  const statusErrors = errorsOf(entriesOf(status?.allocatedResourceStatuses), ([name, value]) => [
    ...validateClaimResource(name, statuses),
    ...(resizeStatuses.includes(value) ? [] : [notSupported(statuses, name, resizeStatuses)]),
  ])
  const allocated = field('status', 'allocatedResources')
  const allocatedErrors = errorsOf(entriesOf(status?.allocatedResources), ([name, value]) => {
    const nameErrors = validateClaimResource(name, allocated)
    return nameErrors.length > 0 ? nameErrors : validateBasicQuantity(value, allocated.key(name))
  })
  return [...errors, ...capacityErrors, ...statusErrors, ...allocatedErrors]
}

function validateClaimResource(name: string, path: FieldPath): FieldError[] {
  const errors = isQualifiedName(name).map((text) => invalid(path, name, text))
  return errors.length > 0 || !isNativeResource(name) || name === 'storage' ? errors : [notSupported(path, name, ['storage'])]
}
