/** NodeVolumeLimits: a node attaches at most as many volumes of a CSI driver as its CSINode allows. */

import { classOfClaim } from '../../api/volumes/matching.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { skip, success, unschedulable } from '../framework/status.js'

const refusal = unschedulable('node(s) exceed max volume count')

export const nodeVolumeLimits: PluginFactory = (handle) => ({
  name: 'NodeVolumeLimits',
  events: [
    { type: 'CSINode', actions: ['Add', 'Update', 'Delete'] },
    { type: 'Node', actions: ['Add'] },
    { type: 'AssignedPod', actions: ['Delete'] },
    { type: 'PersistentVolumeClaim', actions: ['Add'] },
    { type: 'VolumeAttachment', actions: ['Delete'] },
  ],
  preFilter: (_state, { claims }) => ({ status: claims.length === 0 ? skip : success }),
  filter(_state, pod, node) {
    for (const { name: driver, allocatable } of handle.csiNode(node.name)?.spec.drivers ?? []) {
      if (allocatable?.count === undefined) continue
      const inUse = volumesOf(handle, driver, [...node.claimUsers.keys()])
      const added = volumesOf(handle, driver, pod.claims).filter((id) => !inUse.includes(id))
      if (added.length === 0) continue
      // A volume stays attached for a while after its pod is gone.
      const attached = handle
        .volumeAttachments(node.name)
        .filter(({ spec }) => spec.attacher === driver)
        .flatMap(({ spec }) => handle.persistentVolume(spec.source.persistentVolumeName ?? '')?.spec?.csi?.volumeHandle ?? [])
      if (new Set([...inUse, ...attached, ...added]).size > allocatable.count) return refusal
    }
    return success
  },
})

/** An id for each of the driver's volumes behind `claims`. An unbound claim stands for the volume that will be provisioned. */
function volumesOf(handle: Handle, driver: string, claims: readonly string[]): string[] {
  return claims.flatMap((key) => {
    const claim = handle.persistentVolumeClaim(key)
    const volume = handle.persistentVolume(claim?.spec?.volumeName ?? '')
    if (volume) return volume.spec?.csi?.driver === driver ? [volume.spec.csi.volumeHandle] : []
    return claim && handle.storageClass(classOfClaim(claim))?.provisioner === driver ? [`unbound ${key}`] : []
  })
}
