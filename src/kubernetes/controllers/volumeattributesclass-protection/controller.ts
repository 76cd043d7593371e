/**
 * Keeps a finalizer on each VolumeAttributesClass so that it is not deleted while a claim or volume uses it
 * (pkg/controller/volume/vacprotection).
 */

import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { persistentVolumeClaims, persistentVolumes, volumeAttributesClasses } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { volumeAttributesClassProtectionDefinition } from './definition.js'

const finalizer = 'kubernetes.io/vac-protection'
/** The interval between checks for users of a terminating class. That case is rare, so the controller polls instead of caching them. */
const retryMs = 5_000

export const volumeAttributesClassProtectionController: Controller = {
  name: volumeAttributesClassProtectionDefinition.name,
  workers: 1,
  start(kit) {
    const classes = kit.watch(volumeAttributesClasses)
    classes.addHandler(enqueueSelf(kit.queue))
    return async (name, kit) => {
      const found = classes.cache.get(name)
      if (!found) return undefined
      if (!found.metadata.deletionTimestamp) {
        await addFinalizer(kit, volumeAttributesClasses, found, finalizer)
        return undefined
      }
      if (!found.metadata.finalizers?.includes(finalizer)) return undefined
      const [claims, volumes] = await Promise.all([kit.client.list(persistentVolumeClaims), kit.client.list(persistentVolumes)])
      if ([...claims.items.flatMap(classesOfClaim), ...volumes.items.map(classOfVolume)].includes(name)) return { requeueAfterMs: retryMs }
      await removeFinalizer(kit, volumeAttributesClasses, found, finalizer)
      return undefined
    }
  },
}

const classOfVolume = ({ spec }: PersistentVolume): string | undefined => spec?.volumeAttributesClassName

/** Returns the claim's desired, current and target classes. */
function classesOfClaim({ spec, status }: PersistentVolumeClaim): (string | undefined)[] {
  return [
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ]
}
