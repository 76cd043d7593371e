/** Validates a Pod's volumes. The sources that PersistentVolumes also have are in volume-sources.ts. */
import { minorOf } from '../../../../base/kubernetes-version.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { ObjectMeta } from '../../meta/object.js'
import type {
  ClusterTrustBundleProjection,
  ConfigMapVolumeSource,
  CSIVolumeSource,
  DownwardAPIVolumeFile,
  DownwardAPIVolumeSource,
  EphemeralVolumeSource,
  KeyToPath,
  PodCertificateProjection,
  PodSpec,
  SecretVolumeSource,
  ServiceAccountTokenProjection,
  Volume,
  VolumeProjection,
} from '../../types/core-v1.js'
import {
  dnsSubdomain,
  each,
  oneOf,
  quantityOf,
  requiredOneOf,
  requiredString,
  selectorValue,
  type UnionValidators,
  validateUnion,
} from '../checks.js'
import { validateUserAnnotations } from '../domain-path.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { isDns1123Label, isDns1123Subdomain } from '../names.js'
import { validateLocalPath, validateUnreservedPath } from '../paths.js'
import { isClusterTrustBundleName, isKubernetesSigner, signerOfBundle, validateSignerName } from '../signer-name.js'
import { validateFieldSelector, validateResourceSelector, volumeFields } from './downward-api.js'
import { validateClaimTemplate } from './persistent-volume-claim.js'
import type { PodValidationOptions } from './pod-rules.js'
import {
  iscsiTooLong,
  partitioned,
  requiredFields,
  storageOs,
  validateAzureDisk,
  validateCsiDriverName,
  validateFibreChannel,
  validateFileMode,
  validateFlexVolume,
  validateFlocker,
  validateHostPath,
  validateIscsi,
  validateNfs,
  validateQuobyte,
  validateSecretRef,
} from './volume-sources.js'

/** The valid volumes by name. Mounts may refer only to these. */
export type KnownVolumes = ReadonlyMap<string, Volume>

/** `meta` is the Pod's metadata, from which ephemeral claims get their names. It is undefined for a template. */
export function validateVolumes(
  spec: PodSpec,
  path: FieldPath,
  meta: ObjectMeta | undefined,
  options: PodValidationOptions,
): { readonly errors: FieldError[]; readonly known: KnownVolumes } {
  const known = new Map<string, Volume>()
  const created = new Set(
    meta?.name ? (spec.volumes ?? []).filter(({ ephemeral }) => ephemeral).map(({ name }) => `${meta.name}-${name}`) : [],
  )
  const errors = each(spec.volumes, path, (volume, at) => {
    const { name = '', persistentVolumeClaim: claim } = volume
    const found = [...validateVolumeSource(volume, at, meta, options), ...requiredString(name, at.child('name'), isDns1123Label)]
    if (known.has(name)) found.push(duplicate(at.child('name'), name))
    if (found.length === 0) known.set(name, volume)
    if (claim && created.has(claim.claimName))
      found.push(
        invalid(
          at.child('persistentVolumeClaim', 'claimName'),
          claim.claimName,
          'must not reference a PVC that gets created for an ephemeral volume',
        ),
      )
    return found
  })
  return { errors, known }
}

/** Upstream's error paths where they differ from the field names. */
const upstreamPaths = {
  gcePersistentDisk: ['persistentDisk', 'gcePersistentDisk'],
  cephfs: ['cephfs', 'cephFS'],
  downwardAPI: ['downwardAPI', 'downwarAPI'],
} as const

function validateVolumeSource(volume: Volume, path: FieldPath, meta: ObjectMeta | undefined, options: PodValidationOptions): FieldError[] {
  const { name = '' } = volume
  const { given, errors } = validateUnion(volume, path, sources(volume, path, meta, options), {
    extraMemberMessage: 'may not specify more than 1 volume type',
    paths: upstreamPaths,
  })
  const portal = volume.iscsi && iscsiTooLong(name, volume.iscsi)
  if (portal) errors.push(invalid(path.child('name'), name, portal))
  return given === 0 ? [...errors, required(path, 'must specify a volume type')] : errors
}

function sources(
  { name = '' }: Volume,
  path: FieldPath,
  meta: ObjectMeta | undefined,
  options: PodValidationOptions,
): UnionValidators<Volume> {
  return {
    emptyDir: ({ sizeLimit }, at) =>
      sizeLimit !== undefined && quantityOf(sizeLimit).sign() < 0
        ? [forbiddenField(at.child('sizeLimit'), 'SizeLimit field must be a valid resource quantity')]
        : [],
    hostPath: validateHostPath,
    gitRepo: ({ repository, directory = '' }, at) => [
      ...(repository ? [] : [required(at.child('repository'))]),
      ...validateLocalPath(directory, at.child('directory')),
    ],
    gcePersistentDisk: partitioned('pdName'),
    awsElasticBlockStore: partitioned('volumeID'),
    secret: validateSecretVolume,
    nfs: validateNfs,
    iscsi: validateIscsi,
    glusterfs: requiredFields('endpoints', 'path'),
    flocker: validateFlocker,
    persistentVolumeClaim: requiredFields('claimName'),
    rbd: requiredFields('monitors', 'image'),
    cinder: (source, at) => [
      ...requiredFields<typeof source>('volumeID')(source, at),
      ...validateSecretRef(source.secretRef, at.child('secretRef'), 'name'),
    ],
    cephfs: requiredFields('monitors'),
    quobyte: validateQuobyte,
    downwardAPI: validateDownwardApi,
    fc: validateFibreChannel,
    flexVolume: validateFlexVolume,
    configMap: validateConfigMapVolume,
    azureFile: requiredFields('secretName', 'shareName'),
    vsphereVolume: requiredFields('volumePath'),
    photonPersistentDisk: requiredFields('pdID'),
    portworxVolume: requiredFields('volumeID'),
    azureDisk: validateAzureDisk,
    storageos: storageOs('name'),
    projected: ({ defaultMode, sources: list }, at) => [
      ...validateFileMode(defaultMode, at.child('defaultMode')),
      ...validateProjections(list, at, options),
    ],
    scaleIO: requiredFields('gateway', 'system', 'volumeName'),
    csi: validateCsi,
    ephemeral: (source, at) => validateEphemeral(source, at, path, meta?.name && name ? { pod: meta.name, volume: name } : undefined),
    image: ({ reference, pullPolicy }, at) => [
      ...((options.isPod || minorOf(options.gates.kubernetesVersion) >= 37) && !reference ? [required(at.child('reference'))] : []),
      ...requiredOneOf(pullPolicy, at.child('pullPolicy'), pullPolicies),
    ],
  }
}

export const pullPolicies = ['Always', 'IfNotPresent', 'Never']

const validateSecretVolume = ({ secretName, defaultMode, items }: SecretVolumeSource, path: FieldPath): FieldError[] => [
  ...(secretName ? [] : [required(path.child('secretName'))]),
  ...validateFileMode(defaultMode, path.child('defaultMode')),
  ...each(items, path.child('items'), validateKeyToPath),
]

const validateConfigMapVolume = ({ name, defaultMode, items }: ConfigMapVolumeSource, path: FieldPath): FieldError[] => [
  ...(name ? [] : [required(path.child('name'))]),
  ...validateFileMode(defaultMode, path.child('defaultMode')),
  ...each(items, path.child('items'), validateKeyToPath),
]

const validateKeyToPath = ({ key, path: target = '', mode }: KeyToPath, path: FieldPath): FieldError[] => [
  ...(key ? [] : [required(path.child('key'))]),
  ...(target ? [] : [required(path.child('path'))]),
  ...validateUnreservedPath(target, path.child('path')),
  ...validateFileMode(mode, path.child('mode')),
]

const validateCsi = ({ driver, nodePublishSecretRef: secret }: CSIVolumeSource, path: FieldPath): FieldError[] => [
  ...validateCsiDriverName(driver, path.child('driver')),
  ...(secret && !secret.name ? [required(path.child('nodePublishSecretRef', 'name'))] : []),
  ...(secret?.name ? dnsSubdomain(secret.name, path.child('name')) : []),
]

function validateEphemeral(
  { volumeClaimTemplate }: EphemeralVolumeSource,
  path: FieldPath,
  volumePath: FieldPath,
  names: { readonly pod: string; readonly volume: string } | undefined,
): FieldError[] {
  const errors = volumeClaimTemplate
    ? validateClaimTemplate(volumeClaimTemplate, path.child('volumeClaimTemplate'))
    : [required(path.child('volumeClaimTemplate'))]
  if (!names) return errors
  const claim = `${names.pod}-${names.volume}`
  return [
    ...errors,
    ...isDns1123Subdomain(claim).map((text) =>
      invalid(volumePath.child('name'), names.volume, `PVC name ${JSON.stringify(claim)}: ${text}`),
    ),
  ]
}

/** Upstream reports all errors on the source itself, without an item index. */
const validateDownwardApi = ({ defaultMode, items }: DownwardAPIVolumeSource, path: FieldPath): FieldError[] => [
  ...validateFileMode(defaultMode, path.child('defaultMode')),
  ...errorsOf(items ?? [], (file) => validateDownwardApiFile(file, path)),
]

function validateDownwardApiFile(
  { path: target = '', fieldRef, resourceFieldRef, mode }: DownwardAPIVolumeFile,
  path: FieldPath,
): FieldError[] {
  const errors = [...(target ? [] : [required(path.child('path'))]), ...validateUnreservedPath(target, path.child('path'))]
  if (fieldRef) {
    errors.push(...validateFieldSelector(fieldRef, path.child('fieldRef'), volumeFields))
    if (resourceFieldRef) errors.push(invalid(path, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously'))
  } else if (resourceFieldRef) errors.push(...validateResourceSelector(resourceFieldRef, path.child('resourceFieldRef'), 'volume'))
  else errors.push(required(path, 'one of fieldRef and resourceFieldRef is required'))
  return [...errors, ...validateFileMode(mode, path.child('mode'))]
}

/** Detects duplicate file paths across the sources of a projected volume. */
class ProjectedPaths {
  readonly #taken = new Set<string>()
  readonly #at: FieldPath
  constructor(at: FieldPath) {
    this.#at = at
  }
  /** Records a path. `reportedValue` is the value that upstream reports for a conflict. */
  take(path: string | undefined, reportedValue: string): FieldError[] {
    if (!path) return []
    if (this.#taken.has(path)) return [invalid(this.#at, reportedValue, 'conflicting duplicate paths')]
    this.#taken.add(path)
    return []
  }
}

function validateProjections(list: readonly VolumeProjection[] | undefined, path: FieldPath, options: PodValidationOptions): FieldError[] {
  const paths = new ProjectedPaths(path)
  return each(list, path.child('sources'), (source, at) => {
    const errors: FieldError[] = []
    for (const name of ['secret', 'configMap'] as const) {
      const given = source[name]
      if (!given) continue
      if (!given.name) errors.push(required(at.child(name, 'name')))
      errors.push(
        ...each(given.items, at.child(name, 'items'), (item, itemPath) => [
          ...validateKeyToPath(item, itemPath),
          ...paths.take(item.path, given.name ?? ''),
        ]),
      )
    }
    errors.push(
      ...errorsOf(source.downwardAPI?.items ?? [], (file) => [
        ...validateDownwardApiFile(file, at.child('downwardAPI')),
        ...paths.take(file.path, file.path),
      ]),
    )
    const { serviceAccountToken: token, clusterTrustBundle: bundle, podCertificate: certificate } = source
    if (token) errors.push(...validateTokenProjection(token, at.child('serviceAccountToken'), path, options))
    if (bundle) errors.push(...validateBundleProjection(bundle, at.child('clusterTrustBundle')), ...paths.take(bundle.path, bundle.path))
    if (certificate) errors.push(...validateCertificateProjection(certificate, at.child('podCertificate'), paths))
    const given = [source.secret, source.configMap, source.downwardAPI, token, bundle, certificate].filter(Boolean).length
    return given > 1 ? [...errors, forbiddenField(at, 'may not specify more than 1 volume type per source')] : errors
  })
}

function validateTokenProjection(
  { expirationSeconds = 0, path: target }: ServiceAccountTokenProjection,
  path: FieldPath,
  volume: FieldPath,
  options: PodValidationOptions,
): FieldError[] {
  const at = path.child('expirationSeconds')
  return [
    ...(expirationSeconds < 600 ? [invalid(at, expirationSeconds, 'may not specify a duration less than 10 minutes')] : []),
    ...(expirationSeconds > 2 ** 32 ? [invalid(at, expirationSeconds, 'may not specify a duration larger than 2^32 seconds')] : []),
    ...(target
      ? options.allowNonLocalTokenPaths
        ? []
        : validateUnreservedPath(target, volume.child('path'))
      : [required(volume.child('path'))]),
  ]
}

function validateBundleProjection(bundle: ClusterTrustBundleProjection, path: FieldPath): FieldError[] {
  const { name, signerName: signer, labelSelector, path: target = '' } = bundle
  const errors: FieldError[] = []
  if (name !== undefined && signer !== undefined)
    errors.push(invalid(path, goBundle(bundle), 'only one of name and signerName may be used'))
  else if (name !== undefined) {
    if (name === '') errors.push(required(path.child('name'), 'must be a valid object name'))
    const messages = isClusterTrustBundleName(name, name.includes(':') ? signerOfBundle(name) : '')
    errors.push(...messages.map((text) => invalid(path.child('name'), name, `not a valid clustertrustbundlename: ${text}`)))
    if (labelSelector)
      errors.push(invalid(path.child('labelSelector'), selectorValue(labelSelector), 'labelSelector must be unset if name is specified'))
  } else if (signer !== undefined) {
    if (signer === '') errors.push(required(path.child('signerName'), 'must be a valid signer name'))
    errors.push(
      ...validateSignerName(signer, path.child('signerName')),
      ...validateLabelSelector(labelSelector, path.child('labelSelector')),
    )
  } else errors.push(required(path, 'either name or signerName must be specified'))
  if (!target) errors.push(required(path.child('path')))
  return [...errors, ...validateUnreservedPath(target, path.child('path'))]
}

const goBundle = ({ name, signerName: signer, labelSelector, optional, path }: ClusterTrustBundleProjection): unknown => ({
  Name: name ?? null,
  SignerName: signer ?? null,
  LabelSelector: selectorValue(labelSelector) ?? null,
  Optional: optional ?? null,
  Path: path ?? '',
})

const keyTypes = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519']

function validateCertificateProjection(certificate: PodCertificateProjection, path: FieldPath, paths: ProjectedPaths): FieldError[] {
  const { keyType, maxExpirationSeconds: seconds } = certificate
  const errors = validateSignerName(certificate.signerName ?? '', path.child('signerName'))
  errors.push(...validateUserAnnotations(certificate.userAnnotations, path.child('userAnnotations')))
  errors.push(...oneOf(keyType, path.child('keyType'), keyTypes))
  if (seconds !== undefined && seconds < 3600)
    errors.push(invalid(path.child('maxExpirationSeconds'), seconds, 'if provided, maxExpirationSeconds must be >= 3600'))
  const max = isKubernetesSigner(certificate.signerName ?? '') ? 86_400 : 7_862_400
  if (seconds !== undefined && seconds > max)
    errors.push(invalid(path.child('maxExpirationSeconds'), seconds, `if provided, maxExpirationSeconds must be <= ${max}`))
  const names = ['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const
  for (const name of names) {
    const target = certificate[name]
    if (target) errors.push(...validateUnreservedPath(target, path.child(name)), ...paths.take(target, target))
  }
  if (!names.some((name) => certificate[name]))
    errors.push(required(path, 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath'))
  return errors
}
