/** Sets up the volumes that are a path on the node. runtime/drivers/node-files.ts decides where such a path is on this machine. */

import { kubeletPath, ownRootOf } from '../runtime/node-layout.js'
import type { ContainerConfig, NodeLocation, NodePath } from '../runtime/runtime.js'
import { type KubeletConfig, runsContainers } from './config.js'
import type { KubeletParts } from './parts.js'
import { type PodState, podReference } from './pod-state.js'
import type { MountedVolume, VolumeContent } from './volumes.js'

export function nodePathOf({ directory, mounts, machinePaths = [] }: KubeletConfig, path: string): NodePath {
  const isMachinePath = machinePaths.some((prefix) => path.startsWith(prefix))
  return { directory, path, ...(mounts && !isMachinePath && { mounts }) }
}

/** Where a path that the kubelet reads, such as a local volume's, is on this machine. A pod may have created it through a hostPath. */
export const locateOnNode = ({ config, volumes }: KubeletParts, path: string): NodeLocation =>
  runsContainers(config) ? volumes.locate(nodePathOf(config, path)) : { location: path, readOnly: false }

/** A Localhost seccomp profile lies in the kubelet's directory, unless the node has a mount there. */
export function withMountedProfile(parts: KubeletParts, container: ContainerConfig): ContainerConfig {
  const { directory, mounts } = parts.config
  const { seccomp } = container.security
  if (!mounts || seccomp?.type !== 'Localhost') return container
  const localhostRef = locateOnNode(parts, seccomp.localhostRef.replace(directory, kubeletPath)).location
  return { ...container, security: { ...container.security, seccomp: { ...seccomp, localhostRef } } }
}

export async function setUpHostPath(
  { config, runtime, volumes, recorder }: KubeletParts,
  state: PodState,
  content: Extract<VolumeContent, { type: 'host' }>,
  readOnly: boolean,
): Promise<MountedVolume> {
  const { path, hostType: type, managed = false } = content
  const access = readOnly || content.readOnly ? { readOnly: true } : { managed }
  if (!runsContainers(config) || !runtime.prepareHostPath) return { hostPath: await volumes.setUp(path, content), ...access }
  const onNode = nodePathOf(config, path)
  const hostPath = await runtime.prepareHostPath(onNode, { type, shared: managed })
  if (hostPath.startsWith(`${ownRootOf(config.directory)}/`))
    recorder.event(podReference(state.pod), 'Normal', 'HostPathOnNode', `The hostPath ${path} of this node is stored in ${hostPath}`)
  return { hostPath, onNode, ...access }
}
