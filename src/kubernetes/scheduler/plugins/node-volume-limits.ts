/** NodeVolumeLimits: a node attaches at most as many volumes of a CSI driver as its CSINode allows. A driver can also require to be installed. */

import { findNamed } from '../../../base/memo.js'
import { isGateOn } from '../../api/gates/history.js'
import { classOfClaim } from '../../api/volumes/matching.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { skip, success, unschedulable } from '../framework/status.js'

const refusal = unschedulable('node(s) exceed max volume count')

export const nodeVolumeLimits: PluginFactory = (handle) => ({
  name: 'NodeVolumeLimits',
  events: [
    { type: 'CSINode', actions: ['Add', 'Update', 'Delete'] },
    { type: 'CSIDriver', actions: ['Update', 'Delete'] },
    { type: 'Node', actions: ['Add'] },
    { type: 'AssignedPod', actions: ['Delete'] },
    { type: 'PersistentVolumeClaim', actions: ['Add'] },
    { type: 'VolumeAttachment', actions: ['Delete'] },
  ],
  preFilter: (_state, { claims }) => ({ status: claims.length === 0 ? skip : success }),
  filter(_state, pod, node) {
    const missing = isGateOn('VolumeLimitScaling', handle.gates) && missingDriver(handle, pod.claims, node.name)
    if (missing) return unschedulable(`${missing} CSI driver is not installed on the node`)
    for (const { name: driver, allocatable } of handle.csiNode(node.name)?.spec.drivers ?? []) {
      if (allocatable?.count === undefined) continue
      const inUse = new Set(volumesOf(handle, driver, [...node.claimUsers.keys()]))
      const added = volumesOf(handle, driver, pod.claims).filter((id) => !inUse.has(id))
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

/** Returns a driver of the claims that sets preventPodSchedulingIfMissing, and that the node lacks. */
function missingDriver(handle: Handle, claims: readonly string[], node: string): string | undefined {
  const installed = handle.csiNode(node)?.spec.drivers ?? []
  return claims
    .flatMap((key) => driverOf(handle, key) ?? [])
    .find((driver) => handle.csiDriver(driver)?.spec.preventPodSchedulingIfMissing && !findNamed(installed, driver))
}

function driverOf(handle: Handle, key: string): string | undefined {
  const claim = handle.persistentVolumeClaim(key)
  const volume = handle.persistentVolume(claim?.spec?.volumeName ?? '')
  return volume ? volume.spec?.csi?.driver : claim && handle.storageClass(classOfClaim(claim))?.provisioner
}

/** An id for each of the driver's volumes behind `claims`. An unbound claim stands for the volume that will be provisioned. */
function volumesOf(handle: Handle, driver: string, claims: readonly string[]): string[] {
  return claims.flatMap((key) => {
    if (driverOf(handle, key) !== driver) return []
    return handle.persistentVolume(handle.persistentVolumeClaim(key)?.spec?.volumeName ?? '')?.spec?.csi?.volumeHandle ?? `unbound ${key}`
  })
}
