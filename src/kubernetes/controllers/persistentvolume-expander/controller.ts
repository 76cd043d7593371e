/**
 * Expands claims that request more storage than they have (pkg/controller/volume/expand). A hostPath volume has no size limit, so only its
 * recorded capacity changes. Other volumes are left to an external resizer.
 */

import { Quantity } from '../../api/meta/quantity.js'
import type { PersistentVolumeClaim } from '../../api/types/core-v1.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { volumeExpanderDefinition } from './definition.js'

const hostPathProvisioner = 'kubernetes.io/host-path'

export const volumeExpanderController: Controller = {
  name: volumeExpanderDefinition.name,
  component: 'volume_expand',
  start(kit) {
    const claims = kit.watch(persistentVolumeClaims)
    claims.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const claim = claims.cache.get(key)
      if (!claim || !needsExpansion(claim)) return undefined
      const storage = claim.spec?.resources?.requests?.['storage'] ?? '0'
      const volume = await kit.client.get(persistentVolumes, claim.spec?.volumeName ?? '')
      if (volume.spec?.claimRef?.uid !== claim.metadata.uid) return undefined
      if (volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] !== hostPathProvisioner) {
        const message = 'waiting for an external controller to expand this PVC'
        kit.events.event(claim, 'Normal', 'ExternalExpanding', message)
        return undefined
      }
      if (isPowerLossVolume(volume)) {
        kit.events.event(claim, 'Warning', 'VolumeResizeFailed', 'A volume of a StorageClass with powerLoss cannot be expanded')
        return undefined
      }
      if (Quantity.parse(volume.spec?.capacity?.['storage'] ?? '0').cmp(Quantity.parse(storage)) < 0)
        await kit.client.update(persistentVolumes, { ...volume, spec: { ...volume.spec, capacity: { ...volume.spec?.capacity, storage } } })
      const status = { ...claim.status, capacity: { ...claim.status?.capacity, storage } }
      kit.writes.wrote(key, claims, await kit.client.updateStatus(persistentVolumeClaims, { ...claim, status }))
      kit.events.event(claim, 'Normal', 'VolumeResizeSuccessful', `ExpandVolume succeeded for volume ${key}`)
      return undefined
    }
  },
}

function needsExpansion({ spec, status }: PersistentVolumeClaim): boolean {
  const wanted = spec?.resources?.requests?.['storage']
  const has = status?.capacity?.['storage']
  return status?.phase === 'Bound' && wanted !== undefined && has !== undefined && Quantity.parse(wanted).cmp(Quantity.parse(has)) > 0
}
