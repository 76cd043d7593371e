/** The user's storage drivers do not run in a check. So a claim gets its volume from the built-in provisioner, unless the input has one. */

import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { Quantity } from '../../../kubernetes/api/meta/quantity.js'
import type { LimitRange, PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../../kubernetes/api/types/core-v1.js'
import { provisionerAnnotation } from '../disk-drivers.js'
import { annotationOf, containersIn, isKind, isWorkload, itemsOf, podSpecOf, valueAt } from '../objects.js'
import type { Assumptions } from './assumptions.js'

const provisioner = 'kubernetes.io/host-path'
const defaultAnnotation = 'storageclass.kubernetes.io/is-default-class'

type Claim = Partial<Pick<PersistentVolumeClaim, 'spec'>>

const storageClass = (metadata: KubeObject['metadata']): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata,
  provisioner,
  allowVolumeExpansion: true,
})

/**
 * Yields the StorageClasses and claims that `objects` refer to, for the caller to assume if they are missing. It also changes the
 * StorageClasses and claims among `objects` in place, so that they use the built-in provisioner.
 */
export function* neededStorage(objects: readonly KubeObject[], assumed: Assumptions): Generator<KubeObject> {
  const volumes = objects.filter((object) => isKind(object, 'PersistentVolume'))
  const classes = objects.filter((object) => isKind(object, 'storage.k8s.io/StorageClass'))
  const claims = objects.flatMap(claimsIn)
  const mounted = objects.filter(isWorkload).flatMap((workload) => mountedClaimsOf(workload, objects))
  // Even an unused class is adapted, because its provisioner cannot change when an upgrade starts to use it.
  for (const one of classes) {
    const usesOwnVolumes = one['provisioner'] === 'kubernetes.io/no-provisioner' && hasClass(volumes, one.metadata.name)
    if (!usesOwnVolumes) adaptClass(one)
  }
  if (claims.length + mounted.length === 0) return
  assumed.assume(
    'provisioned-volume',
    'A claim without a PersistentVolume in the input gets a volume at once. Any number of nodes can mount a volume of unknown type',
  )
  if (!classes.some((one) => annotationOf(one, defaultAnnotation) === 'true'))
    yield storageClass({ name: 'assumed-default', annotations: { [defaultAnnotation]: 'true' } })
  for (const claim of claims) {
    const name = adaptClaim(claim, volumes)
    if (name) yield storageClass({ name })
  }
  yield* mounted
}

const classOf = (volume: KubeObject): unknown => valueAt(volume, 'spec', 'storageClassName') ?? ''
const hasClass = (volumes: readonly KubeObject[], name: string): boolean => volumes.some((volume) => classOf(volume) === name)

/**
 * Switches a StorageClass to the built-in provisioner. An annotation keeps the name of the real provisioner, because that decides whether a
 * disk can be attached to several nodes.
 */
function adaptClass(object: KubeObject): void {
  const annotations = { [provisionerAnnotation]: String(object['provisioner']), ...object.metadata.annotations }
  object.metadata = { ...object.metadata, annotations }
  object['provisioner'] = provisioner
  for (const field of ['mountOptions', 'allowedTopologies']) delete object[field]
}

/** Removes the fields that would keep the claim from binding in a check. Returns the name of the StorageClass that it needs, or ''. */
function adaptClaim(claim: Claim, volumes: readonly KubeObject[]): string {
  const spec: PersistentVolumeClaimSpec = isRecord(claim.spec) ? claim.spec : {}
  const legacyName = valueAt(claim, 'metadata', 'annotations', 'volume.beta.kubernetes.io/storage-class')
  const className = String(legacyName ?? spec.storageClassName ?? '')
  for (const field of ['dataSource', 'dataSourceRef', 'volumeAttributesClassName'] as const) delete spec[field]
  const namedVolume = volumes.find(({ metadata }) => metadata.name === spec.volumeName)
  if (namedVolume) {
    // Give the claim its volume's class. The check's default class would not match the volume, and the real cluster may have no default.
    if (!className) spec.storageClassName ??= String(classOf(namedVolume))
    return ''
  }
  delete spec.volumeName
  if (!hasClass(volumes, className)) {
    delete spec.selector
    if (!className) delete spec.storageClassName
  }
  return className
}

const templatesOf = (workload: KubeObject): Claim[] => itemsOf(valueAt(workload, 'spec', 'volumeClaimTemplates') as Claim[])

/** The claims and claim templates that the object defines. */
function claimsIn(object: KubeObject): Claim[] {
  if (isKind(object, 'PersistentVolumeClaim')) return [object as Claim]
  if (!isWorkload(object)) return []
  return [...templatesOf(object), ...itemsOf(podSpecOf(object).volumes).flatMap(({ ephemeral }) => ephemeral?.volumeClaimTemplate ?? [])]
}

/** For each claim that the workload mounts by name, the claim to assume if the input lacks it. */
function mountedClaimsOf(workload: KubeObject, objects: readonly KubeObject[]): KubeObject[] {
  const spec = podSpecOf(workload)
  const devices = containersIn(spec).flatMap(({ volumeDevices }) => itemsOf(volumeDevices).map(({ name }) => name))
  return itemsOf(spec.volumes).flatMap(({ name, persistentVolumeClaim: source }) => {
    if (!source?.claimName || templatesOf(workload).some((one) => valueAt(one, 'metadata', 'name') === name)) return []
    const volumeMode = devices.includes(name) ? 'Block' : 'Filesystem'
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: workload.metadata.namespace, name: source.claimName },
      spec: { accessModes: ['ReadWriteMany'], volumeMode, resources: { requests: { storage: allowedSize(workload, objects) } } },
    }
  })
}

/** A size for an assumed claim that the LimitRanges of the workload's namespace allow. */
function allowedSize({ metadata }: KubeObject, objects: readonly KubeObject[]): unknown {
  const ranges = objects.filter((one) => isKind(one, 'LimitRange') && one.metadata.namespace === metadata.namespace)
  const limits = ranges.flatMap((one) => itemsOf((one as LimitRange).spec?.limits)).filter(({ type }) => type === 'PersistentVolumeClaim')
  const bytesOf = (size: unknown): number => Quantity.tryParse(String(size))?.toNumber() ?? 0
  const boundsOf = (bound: 'min' | 'max'): unknown[] =>
    limits.flatMap((one) => one[bound]?.['storage'] ?? []).sort((a, b) => bytesOf(a) - bytesOf(b))
  return boundsOf('min').at(-1) ?? boundsOf('max')[0] ?? '1Gi'
}
