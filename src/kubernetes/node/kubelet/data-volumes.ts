/**
 * Mounts volumes whose files are in the cluster's data directory. That directory can be moved or copied, while a volume's API object keeps
 * its original path. So the kubelet looks up where the files are now, and refuses a provisioned volume whose files are gone.
 */

import { findNamed } from '../../../base/memo.js'
import type { PersistentVolume, Pod, Volume } from '../../api/types/core-v1.js'
import { cloudDiskDriver } from '../../api/volumes/attachment.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import { provisionedPath } from '../../api/volumes/provisioned.js'
import type { KubeletParts } from './parts.js'
import { type PodState, podReference } from './pod-state.js'
import { usesOf } from './volume-uses.js'
import type { MountedVolume, VolumeContent } from './volumes.js'

function hasRunWith(pod: Pod, volume: string): boolean {
  const { initContainerStatuses, containerStatuses } = pod.status ?? {}
  return usesOf(pod, volume).mountedBy.some((name) => {
    const status = findNamed(initContainerStatuses, name) ?? findNamed(containerStatuses, name)
    return status?.containerID || status?.lastState?.terminated
  })
}

/** Calls `mount` with the volume's path replaced by the current location of its files, and records an event if the two differ. */
export async function mountInPlace(
  { config, volumes: { data }, recorder }: KubeletParts,
  { pod }: PodState,
  {
    volume,
    persistent,
    content,
  }: { readonly volume: Volume; readonly persistent: PersistentVolume | undefined; readonly content: VolumeContent },
  mount: (content: VolumeContent) => Promise<MountedVolume>,
): Promise<MountedVolume> {
  if (!data || (content.type !== 'host' && content.type !== 'local')) return mount(content)
  const hasOwnRoot = config.runtime === 'oci'
  if (persistent?.spec?.csi?.driver === cloudDiskDriver)
    return mount({ ...content, path: data.cloudDisk(content.path), isOnMachine: hasOwnRoot })
  const provisioned = persistent &&
    provisionedPath(persistent) && { path: content.path, isDiskImage: isPowerLossVolume(persistent), hasRun: hasRunWith(pod, volume.name) }
  const path = provisioned ? await data.provisioned(provisioned) : data.userPath(content.path)
  // A PersistentVolume that was written by hand can have the provisioner's annotation, with any path.
  const isKept = /\/pvc-[-0-9a-f]{36}$/.test(path) || path === `${config.dataDirectory}/volumes/${persistent?.metadata.name}`
  const mounted = await mount({ ...content, path, isOnMachine: hasOwnRoot && Boolean(provisioned) && isKept })
  if (path !== content.path)
    recorder.event(
      podReference(pod),
      'Normal',
      'VolumeMoved',
      `Volume "${volume.name}" has the path ${content.path}, and is now in ${path}`,
    )
  if (!provisioned) return mounted
  await data.markUsed(path)
  return { ...mounted, verify: async () => void (await data.provisioned({ ...provisioned, path })) }
}
