/**
 * Matches a claim to a PersistentVolume (k8s.io/component-helpers/storage/volume/pv_helpers.go). Used by the PersistentVolume controller,
 * and by the scheduler to find a volume that a node can reach.
 */
import { labelSelectorQuery, matchesLabels } from '../meta/labels.js'
import { Quantity } from '../meta/quantity.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../types/core-v1.js'

/** The annotation predates storageClassName and takes precedence over it. */
const classAnnotation = 'volume.beta.kubernetes.io/storage-class'
export const boundByControllerAnnotation = 'pv.kubernetes.io/bound-by-controller'
export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node'

/** Returns the name of the claim's StorageClass, or '' if it has none. */
export function classOfClaim({ metadata, spec }: PersistentVolumeClaim): string {
  return metadata.annotations?.[classAnnotation] ?? spec?.storageClassName ?? ''
}

export function classOfVolume({ metadata, spec }: PersistentVolume): string {
  return metadata.annotations?.[classAnnotation] ?? spec?.storageClassName ?? ''
}

/** Whether the volume is bound or pre-bound to the claim. */
export function isVolumeOfClaim({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const { name, namespace, uid } = spec?.claimRef ?? {}
  return name === metadata.name && namespace === metadata.namespace && (!uid || uid === metadata.uid)
}

const capacityOf = ({ spec }: PersistentVolume): Quantity => Quantity.parse(spec?.capacity?.['storage'] ?? '0')
const modeOf = ({ spec }: { readonly spec?: { readonly volumeMode?: string | undefined } | undefined }): string =>
  spec?.volumeMode ?? 'Filesystem'

export function hasModeMismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return modeOf(volume) !== modeOf(claim)
}

/** Returns the reason why the volume that a claim names cannot be bound to it, or undefined if it can. */
export function volumeMismatchReason(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  if (volume.metadata.deletionTimestamp) return `the volume is marked for deletion ${JSON.stringify(volume.metadata.name)}`
  if (capacityOf(volume).cmp(requestOf(claim)) < 0) return 'requested PV is too small'
  if (classOfVolume(volume) !== classOfClaim(claim)) return 'storageClassName does not match'
  if (!sameAttributes(volume, claim)) return 'volumeAttributesClassName does not match'
  if (hasModeMismatch(volume, claim)) return 'incompatible volumeMode'
  return offersModes(volume, claim) ? undefined : 'incompatible accessMode'
}

export interface VolumeSearch {
  readonly claim: PersistentVolumeClaim
  readonly volumes: readonly PersistentVolume[]
  /** Considers only volumes that are pre-bound to the claim. Other volumes wait for the claim's first consumer. */
  readonly preBoundOnly?: boolean
  /** Whether the candidate node can reach the volume. */
  readonly isReachable?: (volume: PersistentVolume) => boolean
}

/**
 * Returns the volume that is pre-bound to the claim, or else the matching volume with the fewest access modes and then the smallest
 * capacity.
 */
export function findVolume({ claim, volumes, preBoundOnly = false, isReachable = () => true }: VolumeSearch): PersistentVolume | undefined {
  const request = requestOf(claim)
  const query = claim.spec?.selector && labelSelectorQuery(claim.spec.selector)
  const fits = volumes.filter(
    (volume) =>
      (!volume.spec?.claimRef || isVolumeOfClaim(volume, claim)) &&
      !volume.metadata.deletionTimestamp &&
      offersModes(volume, claim) &&
      !hasModeMismatch(volume, claim) &&
      sameAttributes(volume, claim) &&
      capacityOf(volume).cmp(request) >= 0,
  )
  const preBound = fits.find(({ spec }) => spec?.claimRef)
  if (preBound) return isReachable(preBound) ? preBound : undefined
  if (preBoundOnly) return undefined
  const free = fits.filter(
    (volume) =>
      volume.status?.phase === 'Available' &&
      (!query || matchesLabels(query, volume.metadata.labels)) &&
      classOfVolume(volume) === classOfClaim(claim) &&
      isReachable(volume),
  )
  const modes = ({ spec }: PersistentVolume) => spec?.accessModes?.length ?? 0
  return free.sort((a, b) => modes(a) - modes(b) || capacityOf(a).cmp(capacityOf(b)))[0]
}

function requestOf({ spec }: PersistentVolumeClaim): Quantity {
  return Quantity.parse(spec?.resources?.requests?.['storage'] ?? '0')
}

function offersModes({ spec }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (claim.spec?.accessModes ?? []).every((mode) => spec?.accessModes?.includes(mode))
}

function sameAttributes({ spec }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (spec?.volumeAttributesClassName ?? '') === (claim.spec?.volumeAttributesClassName ?? '')
}
