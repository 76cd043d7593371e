/** Sets up the volumes that are a path on the node. runtime/drivers/node-files.ts decides where such a path is on this machine. */

import { kubeletPath, mountAdvice, ownRootOf, volumeMountsFor } from '../../../base/node-layout.js'
import type { ContainerConfig, NodeLocation, NodePath } from '../runtime/runtime.js'
import { runsContainers } from './config.js'
import type { KubeletParts } from './parts.js'
import { type PodState, podReference } from './pod-state.js'
import type { MountedVolume, VolumeContent } from './volumes.js'

export function nodePathOf({ config, volumes }: KubeletParts, path: string): NodePath {
  const { directory, runtime, mounts = [], volumeFolders = [] } = config
  if (runtime !== 'oci') return { directory, path }
  const inherited = volumes.data?.inheritedPaths() ?? []
  return { directory, path, hasOwnRoot: true, inherited, mounts: [...mounts, ...volumeMountsFor([path], volumeFolders)] }
}

/** Where a path that the kubelet reads, such as a device's, is on this machine. A pod may have created it through a hostPath. */
export const locateOnNode = (parts: KubeletParts, path: string): NodeLocation =>
  runsContainers(parts.config) ? parts.volumes.locate(nodePathOf(parts, path)) : { location: path, readOnly: false }

/** A Localhost seccomp profile lies in the kubelet's directory, unless the node has a mount there. */
export function withMountedProfile(parts: KubeletParts, container: ContainerConfig): ContainerConfig {
  const { directory, mounts } = parts.config
  const { seccomp } = container.security
  if (!mounts?.length || seccomp?.type !== 'Localhost') return container
  const localhostRef = locateOnNode(parts, seccomp.localhostRef.replace(directory, kubeletPath)).location
  return { ...container, security: { ...container.security, seccomp: { ...seccomp, localhostRef } } }
}

export async function setUpHostPath(
  parts: KubeletParts,
  state: PodState,
  content: Extract<VolumeContent, { type: 'host' }>,
  readOnly: boolean,
): Promise<MountedVolume> {
  const { config, runtime, volumes, recorder } = parts
  const { path, hostType: type, managed = false, isOnMachine } = content
  const access = readOnly || content.readOnly ? { readOnly: true } : { managed }
  if (isOnMachine || !runsContainers(config) || !runtime.prepareHostPath) return { hostPath: await volumes.setUp(path, content), ...access }
  const onNode = nodePathOf(parts, path)
  const hostPath = await runtime.prepareHostPath(onNode, { type, shared: managed })
  if (hostPath.startsWith(`${ownRootOf(config.directory)}/`)) {
    const message = `The hostPath ${path} of this node is stored in ${hostPath}`
    recorder.event(podReference(state.pod), 'Normal', 'HostPathOnNode', onNode.hasOwnRoot ? `${message}. ${mountAdvice(path)}` : message)
  }
  return { hostPath, onNode, ...access }
}
