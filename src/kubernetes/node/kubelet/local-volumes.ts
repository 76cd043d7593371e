/** Sets up local and power-loss PersistentVolumes, and hostPath ones in Block mode. The runtime checks the path and does the mounting. */

import { codeOf, messageOf } from '../../../base/errors.js'
import { mountAdvice, ownRootOf } from '../../../base/node-layout.js'
import type { PersistentVolume, Volume } from '../../api/types/core-v1.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import { provisionedPath } from '../../api/volumes/provisioned.js'
import type { LocalVolume } from '../runtime/runtime.js'
import { firstUser, VolumeError } from './claims.js'
import { completeResize } from './expansion.js'
import { locateOnNode, nodePathOf } from './host-paths.js'
import type { KubeletParts } from './parts.js'
import { bytesOf } from './pod-resources.js'
import { type PodState, podReference } from './pod-state.js'
import { devicePath, inPodDirectory, showInPodDirectory, volumePath } from './volume-layout.js'
import type { MountedVolume, VolumeContent } from './volumes.js'

export async function setUpLocal(
  parts: KubeletParts,
  state: PodState,
  volume: Volume,
  { persistent, path, isOnMachine }: Extract<VolumeContent, { type: 'local' }>,
): Promise<MountedVolume> {
  const { runtime, config, recorder } = parts
  if (!runtime.mountLocal) return { hostPath: path }
  const { name } = persistent.metadata
  const { volumeMode, mountOptions = [], local } = persistent.spec ?? {}
  const block = volumeMode === 'Block'
  if (block && persistent.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] === 'kubernetes.io/host-path')
    throw new Error('the provisioner kubernetes.io/host-path makes directories, not block devices. Use a local PersistentVolume')
  const onNode = config.runtime === 'oci' && !isOnMachine ? nodePathOf(parts, path) : undefined
  // Like a provisioned hostPath volume, a local one gets its folder on first use.
  if (local && !onNode && provisionedPath(persistent) && !isPowerLossVolume(persistent))
    await parts.volumes.setUp(path, { type: 'host', path, hostType: 'DirectoryOrCreate', managed: true })
  const located = isOnMachine ? { location: path, readOnly: false } : locateOnNode(parts, path)
  // Only the runtime sees the links in a folder that belongs to a container's user.
  const location = (onNode && (await runtime.prepareHostPath?.(onNode))) ?? located.location
  const readOnly = located.readOnly || volume.persistentVolumeClaim?.readOnly === true || (!block && mountOptions.includes('ro'))
  const request: LocalVolume = {
    name,
    path: location,
    block,
    readOnly,
    mountOptions,
    fsType: local?.fsType || 'ext4',
    nodeDirectory: config.directory,
    podUid: state.pod.metadata.uid ?? '',
    ...(isPowerLossVolume(persistent) ? { imageBytes: imageBytes(parts, state, persistent) } : {}),
  }
  const { path: hostPath, mounted } = await runtime.mountLocal(request).catch((error: unknown) => {
    const isMissing = onNode && codeOf(error) === 'VolumePath' && location.startsWith(ownRootOf(config.directory))
    const cause = isMissing ? `${messageOf(error).replace(location, () => path)}. ${mountAdvice(path)}` : error
    throw VolumeError.at(failedStep(block, codeOf(error)), name, cause)
  })
  const warn = (reason: string, message: string) => recorder.event(podReference(state.pod), 'Warning', reason, message)
  if (!block && mountOptions.length > 0 && !mounted)
    warn('UnsupportedField', `Cannot apply the mountOptions of volume "${name}": not supported by the process runtime; use --runtime oci`)
  if (block) await parts.volumes.link(inPodDirectory(config, state.pod, devicePath('local-volume', name)), hostPath)
  const isShown =
    !block && !mounted && (await showInPodDirectory(parts, state.pod, volumePath('local-volume', name), { hostPath, readOnly }))
  const source = { hostPath, mounted: mounted || isShown, ...(onNode && !mounted && { onNode }) }
  if (readOnly) return { ...source, readOnly }
  const expand = () => completeResize(parts, state.pod, persistent, 'capacity', async () => runtime.expandLocal?.(request))
  // Changing the group would lock out the pod that came first.
  const first = firstUser(parts, state, volume)
  const [wanted, given] = [state, first].map(({ pod }) => pod.spec?.securityContext?.fsGroup)
  if (!block && wanted !== undefined && wanted !== given) {
    const has = given === undefined ? 'is used by a pod without one' : `has GID ${given}`
    warn('AlreadyMountedVolume', `The requested fsGroup is ${wanted}, but the volume ${name} ${has}. The volume may not be shareable.`)
  }
  return { ...source, expand, managed: wanted === given, shared: first !== state }
}

/** Throws if the power-loss volume must not be mounted. */
function imageBytes({ config, pods }: KubeletParts, state: PodState, { spec }: PersistentVolume): number {
  if (config.runtime !== 'oci') throw new Error(`a power-loss volume needs the oci runtime as root; this node uses ${config.runtime}`)
  // A node that was powered off meanwhile would keep the disk from the others.
  if (!pods().includes(state)) throw new Error('the pod no longer runs on this node')
  return bytesOf(spec?.capacity?.['storage'])
}

function failedStep(block: boolean, code: string | undefined): string {
  if (block) return code === 'VolumePath' ? 'MapVolume.EvalHostSymlinks' : 'MapVolume.MapBlockVolume'
  if (code === 'VolumePath') return 'MountVolume.NewMounter initialization'
  return code === 'MountDevice' ? 'MountVolume.MountDevice' : 'MountVolume.SetUp'
}
