/**
 * Binds a PersistentVolume and a claim. The volume is updated first, so that after a crash no other claim can take it. Each step is skipped
 * if it is already done.
 */
import { assert } from '../../../base/assert.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumeStatus } from '../../api/types/core-v1.js'
import { boundByControllerAnnotation, isVolumeOfClaim } from '../../api/volumes/matching.js'
import type { Informer } from '../../client/informer.js'
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'

export const bindCompletedAnnotation = 'pv.kubernetes.io/bind-completed'

/** An installation of kind's, k3s's or minikube's provisioner. */
export interface RealProvisioner {
  /** Its Pod or Deployment, as the kind and the key. */
  readonly object: string
  /** Why it cannot start, if so. */
  readonly failure?: string | undefined
}

export interface Binder {
  /** The last search for each real provisioner, with its monotonic time and the revision of the pods that it saw. */
  readonly searches: Map<string, { readonly at: number; readonly revision: number; readonly found: RealProvisioner | undefined }>
  readonly kit: ControllerKit
  readonly claims: Informer<PersistentVolumeClaim>
  readonly volumes: Informer<PersistentVolume>
}

/** Binds the volume and the claim. `key` is the queue key that the writes are recorded under. */
export async function bind(binder: Binder, key: string, volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<void> {
  const { claimRef } = volume.spec ?? {}
  assert(!claimRef || claimRef.uid === claim.metadata.uid || isVolumeOfClaim(volume, claim), 'no volume is taken from another claim')
  assert(!claim.spec?.volumeName || claim.spec.volumeName === volume.metadata.name, 'a claim that names a volume gets no other')
  const reserved = await bindVolumeToClaim(binder, key, volume, claim)
  const bound = await setVolumePhase(binder, key, reserved, 'Bound')
  const boundClaim = await bindClaimToVolume(binder, key, claim, bound)
  await setClaimPhase(binder, key, boundClaim, 'Bound', bound)
}

async function bindVolumeToClaim(
  binder: Binder,
  key: string,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): Promise<PersistentVolume> {
  const { name, namespace, uid, resourceVersion } = claim.metadata
  if (volume.spec?.claimRef?.uid === uid && isVolumeOfClaim(volume, claim)) return volume
  const boundByController = !isVolumeOfClaim(volume, claim)
  const annotations = { ...volume.metadata.annotations, ...(boundByController ? { [boundByControllerAnnotation]: 'yes' } : {}) }
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid, resourceVersion }
  return writeVolume(binder, key, { ...volume, metadata: { ...volume.metadata, annotations }, spec: { ...volume.spec, claimRef } })
}

async function bindClaimToVolume(
  { kit, claims }: Binder,
  key: string,
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
): Promise<PersistentVolumeClaim> {
  const { name } = volume.metadata
  const { annotations = {} } = claim.metadata
  const boundByController = claim.spec?.volumeName !== name
  if (!boundByController && annotations[bindCompletedAnnotation]) return claim
  const metadata = {
    ...claim.metadata,
    annotations: {
      ...annotations,
      ...(boundByController ? { [boundByControllerAnnotation]: 'yes' } : {}),
      [bindCompletedAnnotation]: 'yes',
    },
  }
  const written = await kit.client.update(persistentVolumeClaims, { ...claim, metadata, spec: { ...claim.spec, volumeName: name } })
  kit.writes.wrote(key, claims, written)
  return written
}

/** Updates the claim's phase and, given `volume`, its access modes and capacity. Returns whether the phase changed. */
export async function setClaimPhase(
  { kit, claims }: Binder,
  key: string,
  claim: PersistentVolumeClaim,
  phase: 'Pending' | 'Bound' | 'Lost',
  volume?: PersistentVolume,
): Promise<boolean> {
  assert((phase === 'Bound') === (volume !== undefined), 'a claim is Bound exactly if it has a volume')
  if (!volume)
    assert((phase === 'Lost') === Boolean(claim.metadata.annotations?.[bindCompletedAnnotation]), 'only a claim that was bound is Lost')
  const { accessModes: _modes, capacity, currentVolumeAttributesClassName, ...rest } = claim.status ?? {}
  const isNew = claim.status?.phase !== phase
  const attributes = claim.status?.phase === 'Pending' ? volume?.spec?.volumeAttributesClassName : currentVolumeAttributesClassName
  const fromVolume = volume && {
    accessModes: volume.spec?.accessModes,
    // Keep the capacity of an already bound claim, because its file system can be smaller than the volume.
    capacity: isNew ? usableCapacity(volume) : capacity,
    ...(attributes ? { currentVolumeAttributesClassName: attributes } : {}),
  }
  const status = { ...rest, phase, ...fromVolume }
  if (semanticallyEqual(status, claim.status)) return false
  kit.writes.wrote(key, claims, await kit.client.updateStatus(persistentVolumeClaims, { ...claim, status }))
  return isNew
}

/** A volume that was expanded while no pod used it has an annotation with the size of its file system. */
function usableCapacity({ metadata, spec }: PersistentVolume): Record<string, string> | undefined {
  const storage = metadata.annotations?.['volume.alpha.kubernetes.io/pre-resize-capacity']
  return storage !== undefined && Quantity.tryParse(storage) ? { storage } : spec?.capacity
}

export async function setVolumePhase(
  { kit, volumes }: Binder,
  key: string,
  volume: PersistentVolume,
  phase: NonNullable<PersistentVolumeStatus['phase']>,
  message?: string,
): Promise<PersistentVolume> {
  if (volume.status?.phase === phase) return volume
  const { message: _old, ...status } = volume.status ?? {}
  const written = await kit.client.updateStatus(persistentVolumes, {
    ...volume,
    status: { ...status, phase, ...(message ? { message } : {}) },
  })
  kit.writes.wrote(key, volumes, written)
  return written
}

/** Makes the volume Available again. A volume that a user pre-bound keeps the claim's name in its claimRef. */
export async function unbind(binder: Binder, key: string, volume: PersistentVolume): Promise<void> {
  const { [boundByControllerAnnotation]: boundByController, ...annotations } = volume.metadata.annotations ?? {}
  const { claimRef, ...spec } = volume.spec ?? {}
  assert(claimRef?.uid, 'only a bound volume is unbound')
  const { uid: _uid, ...kept } = claimRef ?? {}
  const freed = boundByController ? spec : { ...spec, claimRef: kept }
  const written = await writeVolume(binder, key, { ...volume, metadata: { ...volume.metadata, annotations }, spec: freed })
  await setVolumePhase(binder, key, written, 'Available')
}

async function writeVolume({ kit, volumes }: Binder, key: string, volume: PersistentVolume): Promise<PersistentVolume> {
  const written = await kit.client.update(persistentVolumes, volume)
  kit.writes.wrote(key, volumes, written)
  return written
}
