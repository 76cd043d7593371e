/**
 * The persistent volume binder (pkg/controller/volume/persistentvolume) finds or provisions a volume for each claim (claims.ts), and
 * applies the reclaim policy to released volumes (volumes.ts). It has one worker, so it cannot give a volume to two claims.
 */

import { asHeartbeat } from '../../../base/clock.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { keyOf, persistentVolumeClaims, persistentVolumes, pods, storageClasses } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
import type { ClaimBinder } from './claims.js'
import { syncClaim } from './claims.js'
import { persistentVolumeBinderDefinition } from './definition.js'
import { syncVolume } from './volumes.js'

/** How often a claim that waits for its first consumer or its provisioner looks at the pods (--pvclaimbinder-sync-period). */
const consumerCheckMs = 15_000

export const persistentVolumeBinderController: Controller = {
  name: persistentVolumeBinderDefinition.name,
  component: 'persistentvolume-controller',
  workers: 1,
  start(kit) {
    const binder: ClaimBinder = {
      kit,
      claims: kit.watch(persistentVolumeClaims, { indexes: { volume: ({ spec }) => (spec?.volumeName ? [spec.volumeName] : []) } }),
      volumes: kit.watch(persistentVolumes, { indexes: { claim: ({ spec }) => (spec?.claimRef?.uid ? [spec.claimRef.uid] : []) } }),
      classes: kit.watch(storageClasses),
      waiting: new Map(),
      searches: new Map(),
    }
    const { claims, volumes, classes } = binder
    const enqueueWaiting = () => {
      for (const { metadata, status } of claims.cache.list())
        if (status?.phase !== 'Bound') kit.queue.add(`claim ${metadata.namespace}/${metadata.name}`)
    }
    const enqueueVolumesOf = ({ metadata }: PersistentVolumeClaim): void => {
      for (const volume of volumes.cache.byIndex('claim', metadata.uid ?? '')) kit.queue.add(`volume ${volume.metadata.name}`)
    }
    const enqueueClaimsOf = ({ metadata, spec }: PersistentVolume): void => {
      if (spec?.claimRef) kit.queue.add(`claim ${spec.claimRef.namespace}/${spec.claimRef.name}`)
      for (const claim of claims.cache.byIndex('volume', metadata.name)) kit.queue.add(`claim ${keyOf(claim)}`)
    }
    claims.addHandler({
      add: ({ metadata }) => kit.queue.add(`claim ${metadata.namespace}/${metadata.name}`),
      update(old, claim) {
        kit.queue.add(`claim ${keyOf(claim)}`)
        // Another volume that was reserved for the claim is now free.
        if (old.spec?.volumeName !== claim.spec?.volumeName) enqueueVolumesOf(claim)
      },
      delete: enqueueVolumesOf,
    })
    volumes.addHandler({
      add(volume) {
        kit.queue.add(`volume ${volume.metadata.name}`)
        // A volume that is listed after a gap may be Available already, and then gets no update.
        if (volume.status?.phase === 'Available') enqueueWaiting()
        else if (volume.spec?.claimRef) enqueueClaimsOf(volume)
      },
      update: (old, volume) => {
        // A bound claim takes its volume back, is lost, or shows the volume's new access modes.
        if (!semanticallyEqual(old.spec, volume.spec)) enqueueClaimsOf(old)
        kit.queue.add(`volume ${volume.metadata.name}`)
        if (volume.status?.phase === 'Available' && old.metadata.resourceVersion !== volume.metadata.resourceVersion) enqueueWaiting()
      },
      delete: enqueueClaimsOf,
    })
    classes.addHandler({ add: enqueueWaiting, update: enqueueWaiting, delete: enqueueWaiting })
    return async (key, kit) => {
      const [kind, name = ''] = key.split(' ')
      const claim = kind === 'claim' ? claims.cache.get(name) : undefined
      const volume = kind === 'volume' ? volumes.cache.get(name) : undefined
      const announced = binder.waiting.get(key)
      binder.waiting.delete(key)
      if (claim) await syncClaim({ ...binder, kit }, key, claim, announced)
      else if (volume) await syncVolume({ ...binder, kit }, key, volume)
      else kit.writes.forget(key)
      return binder.waiting.has(key) ? { requeueAfterMs: consumerCheckMs, purpose: asHeartbeat, polls: [pods] } : undefined
    }
  },
}
