/**
 * The persistent volume binder (pkg/controller/volume/persistentvolume) finds or provisions a volume for each claim (claims.ts), and
 * applies the reclaim policy to released volumes (volumes.ts). It has one worker, so it cannot give a volume to two claims.
 */

import { persistentVolumeClaims, persistentVolumes, storageClasses } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
import type { ClaimBinder } from './claims.js'
import { syncClaim } from './claims.js'
import { persistentVolumeBinderDefinition } from './definition.js'
import { syncVolume } from './volumes.js'

export const persistentVolumeBinderController: Controller = {
  name: persistentVolumeBinderDefinition.name,
  component: 'persistentvolume-controller',
  workers: 1,
  start(kit) {
    const binder: ClaimBinder = {
      kit,
      claims: kit.watch(persistentVolumeClaims),
      volumes: kit.watch(persistentVolumes, { indexes: { claim: ({ spec }) => (spec?.claimRef?.uid ? [spec.claimRef.uid] : []) } }),
      classes: kit.watch(storageClasses),
    }
    const { claims, volumes, classes } = binder
    const enqueueWaiting = () => {
      for (const { metadata, status } of claims.cache.list())
        if (status?.phase !== 'Bound') kit.queue.add(`claim ${metadata.namespace}/${metadata.name}`)
    }
    claims.addHandler({
      add: ({ metadata }) => kit.queue.add(`claim ${metadata.namespace}/${metadata.name}`),
      update: (_old, { metadata }) => kit.queue.add(`claim ${metadata.namespace}/${metadata.name}`),
      delete: ({ metadata }) => {
        for (const volume of volumes.cache.byIndex('claim', metadata.uid ?? '')) kit.queue.add(`volume ${volume.metadata.name}`)
      },
    })
    volumes.addHandler({
      add: ({ metadata }) => kit.queue.add(`volume ${metadata.name}`),
      update: (old, volume) => {
        kit.queue.add(`volume ${volume.metadata.name}`)
        if (volume.status?.phase === 'Available' && old.metadata.resourceVersion !== volume.metadata.resourceVersion) enqueueWaiting()
      },
      delete: ({ spec }) => {
        if (spec?.claimRef) kit.queue.add(`claim ${spec.claimRef.namespace}/${spec.claimRef.name}`)
      },
    })
    classes.addHandler({ add: enqueueWaiting, update: enqueueWaiting })
    return async (key, kit) => {
      const [kind, name = ''] = key.split(' ')
      const claim = kind === 'claim' ? claims.cache.get(name) : undefined
      const volume = kind === 'volume' ? volumes.cache.get(name) : undefined
      if (claim) await syncClaim({ ...binder, kit }, key, claim)
      else if (volume) await syncVolume({ ...binder, kit }, key, volume)
      else kit.writes.forget(key)
      return undefined
    }
  },
}
