/** Reconciles a PersistentVolume (pkg/controller/volume/persistentvolume syncVolume, reclaimVolume). */

import { assert } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { hasModeMismatch } from '../../api/volumes/matching.js'
import { hostPathProvisioner, provisionedByAnnotation, provisionedPath } from '../../api/volumes/provisioned.js'
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import { deleteDependent } from '../framework/dependents.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { getUncached } from '../framework/uncached.js'
import { type Binder, setVolumePhase, unbind } from './binding.js'
import { deletionFinalizer } from './provision.js'

export async function syncVolume(binder: Binder, key: string, volume: PersistentVolume): Promise<void> {
  const { kit } = binder
  const { claimRef } = volume.spec ?? {}
  // After a change from Delete to Retain nothing else would remove the finalizer. The write queues the volume again.
  if (volume.spec?.persistentVolumeReclaimPolicy !== 'Delete' && volume.metadata.finalizers?.includes(deletionFinalizer)) {
    await removeFinalizer(kit, persistentVolumes, volume, deletionFinalizer)
    return
  }
  const isOurs = volume.metadata.annotations?.[provisionedByAnnotation] === hostPathProvisioner && volume.status?.phase === 'Bound'
  const lacksFinalizer = !volume.metadata.deletionTimestamp && !volume.metadata.finalizers?.includes(deletionFinalizer)
  if (isOurs && lacksFinalizer && volume.spec?.persistentVolumeReclaimPolicy === 'Delete') {
    await addFinalizer(kit, persistentVolumes, volume, deletionFinalizer)
    return
  }
  if (!claimRef?.uid) {
    await setVolumePhase(binder, key, volume, 'Available')
    return
  }
  const claim = await claimOf(binder, key, volume)
  if (!claim) return release(binder, key, volume)
  assert(claim.metadata.uid === claimRef.uid, 'a later claim of the same name does not inherit a volume')
  const { volumeName } = claim.spec ?? {}
  if (!volumeName) {
    if (hasModeMismatch(volume, claim)) {
      const what = 'due to incompatible volumeMode.'
      kit.events.event(
        volume,
        'Warning',
        'VolumeMismatch',
        `Cannot bind PersistentVolume to requested PersistentVolumeClaim "${claim.metadata.name}" ${what}`,
      )
      kit.events.event(
        claim,
        'Warning',
        'VolumeMismatch',
        `Cannot bind PersistentVolume "${volume.metadata.name}" to requested PersistentVolumeClaim ${what}`,
      )
    } else kit.queue.add(`claim ${claimRef.namespace}/${claimRef.name}`)
    return
  }
  if (claim.status?.phase !== 'Bound') kit.queue.add(`claim ${claimRef.namespace}/${claimRef.name}`)
  if (volumeName === volume.metadata.name) {
    await setVolumePhase(binder, key, volume, 'Bound')
    return
  }
  // The claim is bound to another volume. Delete this one if it was provisioned for the claim, and otherwise unbind it.
  if (volume.metadata.annotations?.[provisionedByAnnotation] && volume.spec?.persistentVolumeReclaimPolicy === 'Delete')
    return release(binder, key, volume)
  return unbind(binder, key, volume)
}

/** Returns the volume's claim, matched by name and UID. The cache may be stale, so a miss is confirmed with the API server. */
async function claimOf({ kit, claims }: Binder, key: string, volume: PersistentVolume): Promise<PersistentVolumeClaim | undefined> {
  const { name = '', namespace = '', uid } = volume.spec?.claimRef ?? {}
  const cached = claims.cache.get(`${namespace}/${name}`)
  if (cached?.metadata.uid === uid) return cached
  return getUncached(kit, key, persistentVolumeClaims, { namespace, name, uid })
}

async function release(binder: Binder, key: string, volume: PersistentVolume): Promise<void> {
  assert(volume.spec?.claimRef?.uid, 'only a volume that had a claim is released')
  const released = volume.status?.phase === 'Failed' ? volume : await setVolumePhase(binder, key, volume, 'Released')
  const { persistentVolumeReclaimPolicy: policy = 'Retain' } = volume.spec ?? {}
  if (policy === 'Retain' || volume.metadata.annotations?.['pv.kubernetes.io/migrated-to']) return
  const provisioner = volume.metadata.annotations?.[provisionedByAnnotation]
  // An external provisioner deletes its own volumes.
  if (policy === 'Delete' && (volume.spec?.csi || (provisioner && provisioner !== hostPathProvisioner))) return
  if (policy === 'Recycle') return fail(binder, key, released, 'VolumeFailedRecycle', 'No recycler plugin found for the volume!')
  assert(!['Retain', 'Recycle'].includes(policy), 'only the policy Delete removes data')
  const {
    volumeFolders,
    settings: { volumeDirectory = '' },
  } = binder.kit
  const stored = provisionedPath(volume) ?? volume.spec?.hostPath?.path ?? ''
  const path = volumeFolders && provisionedPath(volume) ? await volumeFolders.locate(volumeDirectory, stored) : stored
  if (!ownsDirectory(binder, volume, path)) {
    // Upstream removes a directory under /tmp in the controller manager's own file system, which is seldom the node's. Troupe removes only
    // directories that it made, so only the object goes.
    if (!provisioner && /[/]tmp[/]./.test(path)) return deleteVolume(binder, key, released)
    const message = volume.spec?.hostPath
      ? `host_path deleter only supports /tmp/.+ but received provided ${path}`
      : `error getting deleter volume plugin for volume "${volume.metadata.name}": no ${volume.spec?.nfs ? 'deletable ' : ''}volume plugin matched`
    return fail(binder, key, released, 'VolumeFailedDelete', message)
  }
  try {
    await volumeFolders?.remove(volumeDirectory, path)
  } catch (error) {
    await fail(binder, key, released, 'VolumeFailedDelete', messageOf(error))
    throw error
  }
  await deleteVolume(binder, key, released)
}

/** In the user's folder, only a directory that is named after the volume's claim is the provisioner's. */
function ownsDirectory({ kit: { settings } }: Binder, { metadata: { name }, spec }: PersistentVolume, path: string): boolean {
  const isIn = (directory: string | undefined): boolean => Boolean(directory) && path === `${directory}/${name}`
  return isIn(settings.volumeDirectory) || (isIn(settings.localPathDirectory) && name === `pvc-${spec?.claimRef?.uid}`)
}

async function deleteVolume({ kit, volumes }: Binder, key: string, volume: PersistentVolume): Promise<void> {
  if (!volume.metadata.deletionTimestamp) await deleteDependent(kit, key, volumes, volume)
  // The deletion triggers another reconcile, which takes this branch.
  else await removeFinalizer(kit, persistentVolumes, volume, deletionFinalizer)
}

async function fail(binder: Binder, key: string, volume: PersistentVolume, reason: string, message: string): Promise<void> {
  if (volume.status?.phase === 'Failed') return
  await setVolumePhase(binder, key, volume, 'Failed', message)
  binder.kit.events.event(volume, 'Warning', reason, message)
}
