/** Validates StorageClasses and VolumeAttributesClasses. Their driver and parameters are immutable. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import type { TopologySelectorTerm } from '../../types/core-v1.js'
import type { StorageClass, VolumeAttributesClass } from '../../types/storage-v1.js'
import {
  each,
  entriesOf,
  immutable,
  mapValue,
  oneOf,
  same,
  validateFullMetadata,
  validateKubeFinalizers,
  validateString,
} from '../checks.js'
import { validateTopologySelectorTerm } from '../core/node-selector.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required, tooLong } from '../field-path.js'
import { byteLength, isQualifiedName } from '../names.js'
import { fieldImmutable } from '../object-meta.js'

const parametersMax = 512
const parametersBytesMax = 256 * 1024

export const validateStorageClass = (object: StorageClass): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateStorageClassFields(object),
]

function validateStorageClassFields(object: StorageClass): FieldError[] {
  const { provisioner = '', parameters: given, reclaimPolicy: policy, volumeBindingMode: mode, allowedTopologies } = object
  return [
    ...validateDriver(provisioner, field('provisioner')),
    ...validateParameters(given, field('parameters')),
    ...(policy ? oneOf(policy, field('reclaimPolicy'), ['Delete', 'Retain']) : []),
    ...(mode === undefined
      ? [required(field('volumeBindingMode'))]
      : oneOf(mode, field('volumeBindingMode'), ['Immediate', 'WaitForFirstConsumer'])),
    ...validateTopologies(allowedTopologies, field('allowedTopologies')),
  ]
}

const validateDriver = (name: string | undefined, path: FieldPath): FieldError[] =>
  name ? validateString(name.toLowerCase(), path, isQualifiedName) : [required(path)]

function validateParameters(given: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  const entries = entriesOf(given)
  if (entries.length > parametersMax) return [tooLong(path, parametersMax)]
  const size = entries.reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0)
  return [
    ...entries.filter(([key]) => key === '').map(() => invalid(path, '', 'field can not be empty.')),
    ...(size > parametersBytesMax ? [tooLong(path, parametersBytesMax)] : []),
  ]
}

/** Upstream's list of seen terms starts with one empty entry per term, so an empty term is reported as a duplicate. */
function validateTopologies(terms: readonly TopologySelectorTerm[] | undefined, path: FieldPath): FieldError[] {
  const mapOf = ({ matchLabelExpressions: list }: TopologySelectorTerm): string =>
    JSON.stringify((list ?? []).map(({ key, values }) => [key, [...new Set(values ?? [])].sort()]).sort())
  const timesSeen = new Map([['[]', terms?.length ?? 0]])
  return each(terms, path, (term, at) => {
    const map = mapOf(term)
    const times = timesSeen.get(map) ?? 0
    const repeated = errorsOf(Array.from({ length: times }), () => [duplicate(at.child('matchLabelExpressions'), '')])
    timesSeen.set(map, times + 1)
    return [...validateTopologySelectorTerm(term, at), ...repeated]
  })
}

export function validateStorageClassUpdate(object: StorageClass, old: StorageClass): FieldError[] {
  return [
    ...validateFullMetadata(object.metadata, { namespaced: false }),
    ...validateStorageClassFields(object),
    ...validateKubeFinalizers(object.metadata),
    ...(same(object.parameters, old.parameters) ? [] : [invalid(field('parameters'), mapValue(object.parameters) ?? null, fieldImmutable)]),
    ...immutable(object.provisioner ?? '', old.provisioner ?? '', field('provisioner')),
    ...immutable(object.reclaimPolicy ?? null, old.reclaimPolicy ?? null, field('reclaimPolicy')),
    ...immutable(object.volumeBindingMode ?? null, old.volumeBindingMode ?? null, field('volumeBindingMode')),
  ]
}

export function validateVolumeAttributesClass(object: VolumeAttributesClass): FieldError[] {
  const { driverName, parameters: given } = object
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateDriver(driverName, field('driverName')),
    ...(Object.keys(given ?? {}).length === 0
      ? [required(field('parameters'), 'must contain at least one key/value pair')]
      : validateParameters(given, field('parameters'))),
  ]
}

export function validateVolumeAttributesClassUpdate(
  object: VolumeAttributesClass,
  old: VolumeAttributesClass,
  _warn: unknown,
  gates: Gates,
): FieldError[] {
  return [
    ...(minorOf(gates.kubernetesVersion) < 35 ? validateVolumeAttributesClass(object) : []),
    ...validateKubeFinalizers(object.metadata),
    ...(object.driverName === old.driverName ? [] : [forbiddenField(field('driverName'), 'updates to driverName are forbidden.')]),
    ...(same(object.parameters, old.parameters) ? [] : [forbiddenField(field('parameters'), 'updates to parameters are forbidden.')]),
    ...validateVolumeAttributesClass(object),
  ]
}
