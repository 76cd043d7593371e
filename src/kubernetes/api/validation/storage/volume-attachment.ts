/** Validates VolumeAttachments. The spec is immutable. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import { internalForm } from '../../schema/internal.js'
import type { VolumeAttachment, VolumeAttachmentSource, VolumeAttachmentSpec, VolumeError } from '../../types/storage-v1.js'
import { dnsSubdomain, entriesOf, requiredString, same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { validateVolumeSpec } from '../core/persistent-volume.js'
import { validateCsiDriverName } from '../core/volume-sources.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, required, tooLong } from '../field-path.js'
import { byteLength } from '../names.js'
import { fieldImmutable } from '../object-meta.js'

const specOf = (object: VolumeAttachment): Partial<VolumeAttachmentSpec> => object.spec ?? {}
const path = field('spec')

export function validateVolumeAttachment(object: VolumeAttachment, gates: Gates): FieldError[] {
  const errors = [...validateKubeFinalizers(object.metadata), ...validateAttachmentFields(object, gates)]
  if (alwaysChecksNames(gates)) return errors
  const { attacher } = specOf(object)
  const check = !attacher && minorOf(gates.kubernetesVersion) < 35 ? dnsSubdomain : validateCsiDriverName
  return [...errors, ...check(attacher, path.child('attacher')), ...validateVolumeName(object)]
}

/** Before 1.36, only a create checks the format of the attacher and the volume's name, after everything else. */
const alwaysChecksNames = ({ kubernetesVersion }: Gates): boolean => minorOf(kubernetesVersion) >= 36

function validateVolumeName(object: VolumeAttachment): FieldError[] {
  const name = specOf(object).source?.persistentVolumeName
  return name === undefined ? [] : dnsSubdomain(name, path.child('source', 'persistentVolumeName'))
}

export function validateVolumeAttachmentUpdate(
  object: VolumeAttachment,
  old: VolumeAttachment,
  _warn: unknown,
  gates: Gates,
): FieldError[] {
  const spec = specOf(object)
  const inline = spec.source?.inlineVolumeSpec
  const reported = {
    Attacher: spec.attacher ?? '',
    Source: {
      PersistentVolumeName: spec.source?.persistentVolumeName ?? null,
      InlineVolumeSpec: inline ? internalForm('PersistentVolumeSpec', inline) : null,
    },
    NodeName: spec.nodeName ?? '',
  }
  return [
    ...validateFullMetadata(object.metadata, { namespaced: false }),
    ...validateAttachmentFields(object, gates),
    ...(same(spec, specOf(old)) && !inline === !specOf(old).source?.inlineVolumeSpec ? [] : [invalid(path, reported, fieldImmutable)]),
  ]
}

function validateAttachmentFields(object: VolumeAttachment, gates: Gates): FieldError[] {
  const { attacher, source, nodeName } = specOf(object)
  const { attachmentMetadata, attachError, detachError } = object.status ?? {}
  return [
    ...(alwaysChecksNames(gates) ? validateCsiDriverName : requiredString)(attacher, path.child('attacher')),
    ...validateVolumeSource(source ?? {}, path.child('source')),
    ...dnsSubdomain(nodeName, path.child('nodeName')),
    ...validateMetadata(attachmentMetadata, field('status', 'attachmentMetadata')),
    ...volumeError(attachError, field('status', 'attachError')),
    ...volumeError(detachError, field('status', 'detachError')),
    ...(alwaysChecksNames(gates) ? validateVolumeName(object) : []),
  ]
}

function validateVolumeSource(
  { persistentVolumeName: name, inlineVolumeSpec: inline }: VolumeAttachmentSource,
  at: FieldPath,
): FieldError[] {
  const text = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName'
  if (inline === undefined && name === undefined) return [required(at, text)]
  if (inline !== undefined && name !== undefined) return [forbiddenField(at, text)]
  if (inline !== undefined) return validateVolumeSpec(inline, at.child('inlineVolumeSpec'), { name: undefined })
  return name === '' ? [required(at.child('persistentVolumeName'), 'must specify non empty persistentVolumeName')] : []
}

const metadataBytesMax = 256 * 1024
const messageBytesMax = 1024

function validateMetadata(given: Readonly<Record<string, string>> | undefined, at: FieldPath): FieldError[] {
  const size = entriesOf(given).reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0)
  return size > metadataBytesMax ? [tooLong(at, metadataBytesMax)] : []
}

const volumeError = (error: VolumeError | undefined, at: FieldPath): FieldError[] => [
  // Upstream's message quotes the metadata limit instead of the message limit.
  ...(byteLength(error?.message ?? '') > messageBytesMax ? [tooLong(at.child('message'), metadataBytesMax)] : []),
  ...((error?.errorCode ?? 0) < 0 ? [invalid(at.child('errorCode'), error?.errorCode, 'must be between 0 and 2147483647, inclusive')] : []),
]
