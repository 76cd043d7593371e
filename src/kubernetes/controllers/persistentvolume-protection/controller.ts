/** Keeps a finalizer on each PersistentVolume so that it is not deleted while it is bound (pkg/controller/volume/pvprotection). */

import { persistentVolumes } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { volumeProtectionDefinition } from './definition.js'

const finalizer = 'kubernetes.io/pv-protection'

export const volumeProtectionController: Controller = {
  name: volumeProtectionDefinition.name,
  start(kit) {
    const volumes = kit.watch(persistentVolumes)
    volumes.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const volume = volumes.cache.get(key)
      if (!volume) return undefined
      if (!volume.metadata.deletionTimestamp) await addFinalizer(kit, persistentVolumes, volume, finalizer)
      else if (volume.status?.phase !== 'Bound') await removeFinalizer(kit, persistentVolumes, volume, finalizer)
      return undefined
    }
  },
}
