/** Validates PersistentVolumes. */

import { cloneJson, getOwn } from '../../../../base/records.js'
import type { Gates } from '../../gates/history.js'
import type { ApiObject } from '../../meta/object.js'
import { sameInternal } from '../../schema/internal.js'
import type {
  CSIPersistentVolumeSource,
  NodeSelector,
  PersistentVolume,
  PersistentVolumeSpec,
  VolumeNodeAffinity,
} from '../../types/core-v1.js'
import {
  dnsLabel,
  dnsSubdomain,
  entriesOf,
  immutable,
  oneOf,
  optionalString,
  quantityOf,
  same,
  type UnionValidators,
  validateFullMetadata,
  validateKubeFinalizers,
  validateUnion,
} from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { isDns1123Subdomain } from '../names.js'
import { fieldImmutable } from '../object-meta.js'
import { cleanPath, validateNoBacksteps } from '../paths.js'
import { hasInvalidLabelValues, validateNodeSelector } from './node-selector.js'
import { validateAccessModes, validateAttributesClassGate, volumeModes } from './persistent-volume-claim.js'
import { validateBasicQuantity } from './resources.js'
import { volumeSourceDiff } from './spec-diff.js'
import {
  partitioned,
  requiredFields,
  storageOs,
  validateAzureDisk,
  validateCsiDriverName,
  validateFibreChannel,
  validateFlexVolume,
  validateFlocker,
  validateHostPath,
  validateIscsi,
  validateNfs,
  validateQuobyte,
  validateSecretRef,
  validateSecretReference,
} from './volume-sources.js'

const specOf = (object: PersistentVolume): PersistentVolumeSpec => object.spec ?? {}

export const validatePersistentVolume = (object: PersistentVolume): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateVolumeSpec(specOf(object), field('spec'), { name: object.metadata.name ?? '' }),
]

export interface VolumeSpecOptions {
  /** The PersistentVolume's name, or undefined for a VolumeAttachment's inlineVolumeSpec. */
  readonly name: string | undefined
  readonly allowInvalidNodeAffinityValues?: boolean
}

const inlineText = 'in the context of inline volumes'

/** Also validates a VolumeAttachment's inlineVolumeSpec, which requires and allows fewer fields. */
export function validateVolumeSpec(spec: PersistentVolumeSpec, path: FieldPath, options: VolumeSpecOptions): FieldError[] {
  const inline = options.name === undefined
  const at = (name: string): FieldPath => path.child(name)
  const { persistentVolumeReclaimPolicy: reclaim, storageClassName, volumeMode, volumeAttributesClassName: attributes } = spec
  const forbiddenInline = (name: string): FieldError => forbiddenField(at(name), `may not be specified ${inlineText}`)
  const errors: FieldError[] = []
  if (inline && spec.claimRef) errors.push(forbiddenInline('claimRef'))
  if (inline && Object.keys(spec.capacity ?? {}).length > 0) errors.push(forbiddenInline('capacity'))
  if (inline && !spec.csi) errors.push(required(at('csi'), `has to be specified ${inlineText}`))
  if (!spec.accessModes?.length) errors.push(required(at('accessModes')))
  errors.push(...validateAccessModes(spec.accessModes, at('accessModes')))
  if (!inline) errors.push(...validateCapacity(spec.capacity, at('capacity')))
  if (reclaim && inline && reclaim !== 'Retain')
    errors.push(forbiddenField(at('persistentVolumeReclaimPolicy'), `may only be Retain ${inlineText}`))
  if (reclaim && !inline) errors.push(...oneOf(reclaim, at('persistentVolumeReclaimPolicy'), ['Delete', 'Recycle', 'Retain']))
  if (spec.nodeAffinity)
    errors.push(...(inline ? [forbiddenInline('nodeAffinity')] : validateNodeAffinity(spec.nodeAffinity, at('nodeAffinity'), options)))
  errors.push(...validateVolumeSource(spec, path, options))
  if (spec.hostPath && cleanPath(spec.hostPath.path ?? '') === '/' && reclaim === 'Recycle')
    errors.push(forbiddenField(at('persistentVolumeReclaimPolicy'), "may not be 'recycle' for a hostPath mount of '/'"))
  if (storageClassName)
    errors.push(...(inline ? [forbiddenInline('storageClassName')] : dnsSubdomain(storageClassName, at('storageClassName'))))
  if (volumeMode !== undefined && !inline) errors.push(...oneOf(volumeMode, at('volumeMode'), volumeModes))
  if (volumeMode !== undefined && inline && volumeMode !== 'Filesystem')
    errors.push(forbiddenField(at('volumeMode'), `may not specify volumeMode other than Filesystem ${inlineText}`))
  if (attributes === undefined) return errors
  if (attributes === '') errors.push(required(at('volumeAttributesClassName'), 'an empty string is disallowed'))
  errors.push(...optionalString(attributes, at('volumeAttributesClassName'), isDns1123Subdomain))
  return spec.csi ? errors : [...errors, required(at('csi'), 'has to be specified when using volumeAttributesClassName')]
}

function validateCapacity(given: PersistentVolumeSpec['capacity'], path: FieldPath): FieldError[] {
  const entries = entriesOf(given)
  return [
    ...(entries.length === 0 ? [required(path)] : []),
    ...(entries.length === 1 && given?.['storage'] !== undefined
      ? []
      : [notSupported(path, given ? Object.fromEntries(entries) : null, ['storage'])]),
    ...errorsOf(entries, ([name, value]) => [
      ...validateBasicQuantity(value, path.key(name)),
      ...(quantityOf(value).sign() > 0 ? [] : [invalid(path.key(name), value, 'must be greater than zero')]),
    ]),
  ]
}

const validateNodeAffinity = (
  { required: needed }: VolumeNodeAffinity,
  path: FieldPath,
  { allowInvalidNodeAffinityValues }: VolumeSpecOptions,
): FieldError[] =>
  needed
    ? validateNodeSelector(needed, path.child('required'), allowInvalidNodeAffinityValues)
    : [required(path.child('required'), 'must specify required node constraints')]

const upstreamPaths = { gcePersistentDisk: ['persistentDisk', 'gcePersistentDisk'], cephfs: ['cephfs', 'cephFS'] } as const

function validateVolumeSource(spec: PersistentVolumeSpec, path: FieldPath, { name = '' }: VolumeSpecOptions): FieldError[] {
  const { given, errors } = validateUnion(spec, path, sources(name, spec.nodeAffinity ? [] : [missingNodeAffinity(path)]), {
    extraMemberMessage: 'may not specify more than 1 volume type',
    paths: upstreamPaths,
    tolerated: 'flexVolume',
  })
  return given === 0 ? [...errors, required(path, 'must specify a volume type')] : errors
}

const missingNodeAffinity = (path: FieldPath): FieldError => required(path.child('nodeAffinity'), 'Local volume requires node affinity')

/** The validators of the volume sources. `localErrors` holds further errors to report for a local volume. */
const sources = (name: string, localErrors: readonly FieldError[] = []): UnionValidators<PersistentVolumeSpec> => ({
  hostPath: validateHostPath,
  gcePersistentDisk: partitioned('pdName'),
  awsElasticBlockStore: partitioned('volumeID'),
  glusterfs: (source, at) => [
    ...requiredFields<typeof source>('endpoints', 'path')(source, at),
    ...(source.endpointsNamespace === ''
      ? [invalid(at.child('endpointsNamespace'), '', 'if the endpointnamespace is set, it must be a valid namespace name')]
      : []),
    ...(source.endpointsNamespace ? dnsLabel(source.endpointsNamespace, at.child('endpointsNamespace')) : []),
  ],
  flocker: validateFlocker,
  nfs: validateNfs,
  rbd: requiredFields('monitors', 'image'),
  quobyte: validateQuobyte,
  cephfs: requiredFields('monitors'),
  iscsi: (source, at) => validateIscsi(source, at, name),
  cinder: (source, at) => [
    ...requiredFields<typeof source>('volumeID')(source, at),
    ...validateSecretRef(source.secretRef, at.child('secretRef'), 'name', 'namespace'),
  ],
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  azureFile: (source, at) => [
    ...requiredFields<typeof source>('secretName', 'shareName')(source, at),
    ...(source.secretNamespace === '' ? [required(at.child('secretNamespace'))] : []),
  ],
  vsphereVolume: requiredFields('volumePath'),
  photonPersistentDisk: requiredFields('pdID'),
  portworxVolume: requiredFields('volumeID'),
  azureDisk: validateAzureDisk,
  scaleIO: requiredFields('gateway', 'system', 'volumeName'),
  local: ({ path: target }, at) => [
    ...(target ? validateNoBacksteps(target, at.child('path')) : [required(at.child('path'))]),
    ...localErrors,
  ],
  storageos: storageOs('name', 'namespace'),
  csi: validateCsi,
})

const csiSecrets = ['controllerPublishSecretRef', 'controllerExpandSecretRef', 'nodePublishSecretRef', 'nodeExpandSecretRef'] as const

const validateCsi = (source: CSIPersistentVolumeSource, path: FieldPath): FieldError[] => [
  ...validateCsiDriverName(source.driver, path.child('driver')),
  ...(source.volumeHandle ? [] : [required(path.child('volumeHandle'))]),
  ...csiSecrets.flatMap((name) => {
    const ref = source[name]
    return ref ? validateSecretReference(ref, path.child(name)) : []
  }),
]

/** The fields of upstream's PersistentVolumeSource. */
const sourceFields = Object.keys(sources('')) as (keyof PersistentVolumeSpec)[]
const sourceOf = (spec: PersistentVolumeSpec): PersistentVolumeSpec => Object.fromEntries(sourceFields.map((name) => [name, spec[name]]))

export function validatePersistentVolumeUpdate(
  object: PersistentVolume,
  before: PersistentVolume,
  _warn: unknown,
  gates: Gates,
): FieldError[] {
  const spec = specOf(object)
  const old = specOf(before)
  // Upstream validates the volume twice in an update, so each error appears twice.
  const whole = [
    ...validateFullMetadata(object.metadata, { namespaced: false }),
    ...validateVolumeSpec(spec, field('spec'), {
      name: object.metadata.name ?? '',
      allowInvalidNodeAffinityValues: hasInvalidLabelValues(old.nodeAffinity?.required),
    }),
  ]
  const errors = [...whole, ...whole]
  const current = cloneJson(sourceOf(spec))
  const previous = sourceOf(old)
  // controllerExpandSecretRef may be added.
  if (current.csi && old.csi && !old.csi.controllerExpandSecretRef) delete current.csi.controllerExpandSecretRef
  if (!sameInternal('PersistentVolumeSource', current, previous))
    errors.push(
      forbiddenField(
        field('spec', 'persistentvolumesource'),
        `spec.persistentvolumesource is immutable after creation\n${volumeSourceDiff(previous, current)}`,
      ),
    )
  errors.push(...immutable(spec.volumeMode, old.volumeMode, field('volumeMode')))
  if (old.nodeAffinity && !same(withGaLabels(old.nodeAffinity, spec.nodeAffinity), spec.nodeAffinity))
    errors.push(
      invalid(field('nodeAffinity'), goAffinity(spec.nodeAffinity), `${fieldImmutable}, except for updating from beta label to GA`),
    )
  errors.push(...validateAttributesClassGate(spec, old, gates))
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined)
    errors.push(forbiddenField(field('spec', 'volumeAttributesClassName'), 'update from non-nil value to nil is forbidden'))
  return errors
}

export const validatePersistentVolumeStatusUpdate = (object: ApiObject): FieldError[] => validateKubeFinalizers(object.metadata)

/** Maps beta node labels to their GA names. */
const gaLabels: Readonly<Record<string, string>> = {
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
  'beta.kubernetes.io/os': 'kubernetes.io/os',
  'beta.kubernetes.io/arch': 'kubernetes.io/arch',
  'beta.kubernetes.io/instance-type': 'node.kubernetes.io/instance-type',
}

/** Returns the old affinity with the beta labels that the new one replaces with GA labels replaced too. */
function withGaLabels(old: VolumeNodeAffinity, now: VolumeNodeAffinity | undefined): VolumeNodeAffinity {
  const copy = cloneJson(old)
  const terms = now?.required?.nodeSelectorTerms ?? []
  for (const [i, term] of (copy.required?.nodeSelectorTerms ?? []).entries())
    for (const [j, item] of (term.matchExpressions ?? []).entries()) {
      const key = terms[i]?.matchExpressions?.[j]?.key
      if (key !== undefined && getOwn(gaLabels, item.key) === key) item.key = key
    }
  return copy
}

function goAffinity(affinity: VolumeNodeAffinity | undefined): unknown {
  const requirements = (list: NodeSelector['nodeSelectorTerms'][number]['matchFields']): unknown =>
    list?.map(({ key, operator, values }) => ({ Key: key, Operator: operator, Values: values ?? null })) ?? null
  const terms = affinity?.required?.nodeSelectorTerms?.map(({ matchExpressions, matchFields }) => ({
    MatchExpressions: requirements(matchExpressions),
    MatchFields: requirements(matchFields),
  }))
  return affinity ? { Required: affinity.required ? { NodeSelectorTerms: terms ?? null } : null } : null
}
