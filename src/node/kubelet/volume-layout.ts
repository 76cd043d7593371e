/**
 * Where a pod's volumes are in its directory. The paths are upstream's (pkg/kubelet/kubelet_getters.go), because backup agents mount
 * /var/lib/kubelet/pods and look for them there. As upstream, hostPath and image volumes have no such path.
 */
import type { Pod, Volume } from '../../api/types/core-v1.js'
import type { Runtime } from '../runtime/runtime.js'
import { type KubeletConfig, runsContainers } from './config.js'
import type { Volumes } from './volumes.js'

interface LayoutParts {
  readonly config: KubeletConfig
  readonly runtime: Runtime
  readonly volumes: Volumes
}

type Plugin = 'empty-dir' | 'configmap' | 'secret' | 'downward-api' | 'projected' | 'local-volume' | 'csi'

/** `name` is that of the PersistentVolume, if there is one. */
export const volumePath = (plugin: Plugin, name: string): string =>
  `volumes/kubernetes.io~${plugin}/${name}${plugin === 'csi' ? '/mount' : ''}`

/** The link to the device of a volume in Block mode. */
export const devicePath = (plugin: Plugin, name: string): string => `volumeDevices/kubernetes.io~${plugin}/${name}`

/** Up to 0.4.0, the volumes of ownVolumeDirectory() were here. A volume's name has no tilde, so it is never that of a plugin. */
export const formerVolumePath = (name: string): string => `volumes/${name}`

export const inPodDirectory = ({ directory }: KubeletConfig, { metadata }: Pod, path: string): string =>
  `${directory}/pods/${metadata.uid ?? ''}/${path}`

/** For a volume whose files belong to the pod: an emptyDir, or one that is generated from API objects. */
export function ownVolumeDirectory(config: KubeletConfig, pod: Pod, volume: Volume): string {
  return inPodDirectory(config, pod, volumePath(pluginOf(volume), volume.name))
}

function pluginOf({ configMap, secret, downwardAPI, projected }: Volume): Plugin {
  if (configMap) return 'configmap'
  if (secret) return 'secret'
  if (downwardAPI) return 'downward-api'
  return projected ? 'projected' : 'empty-dir'
}

/**
 * The name of the empty directory that a pod of Troupe's own actors gets, because Velero's node-agent does not start unless each running
 * pod of its node has one. As upstream, a mirror pod's is named by its annotation. Undefined if that is not a plain name.
 */
export function actorDirectoryName({ metadata }: Pod): string | undefined {
  const name = metadata.annotations?.['kubernetes.io/config.mirror'] ?? metadata.uid ?? ''
  return /^[a-z0-9][-a-z0-9]*$/.test(name) ? name : undefined
}

export async function createActorDirectory({ config, volumes }: LayoutParts, pod: Pod): Promise<void> {
  const name = actorDirectoryName(pod)
  if (name && runsContainers(config)) await volumes.setUp(`${config.directory}/pods/${name}/volumes`, { type: 'empty' })
}

/**
 * Shows a directory that is stored elsewhere at `path` in the pod's directory. Containers still mount the source, with the mounts below
 * it. Resolves with whether the runtime has made a mount.
 */
export async function showInPodDirectory(
  { runtime, config }: LayoutParts,
  pod: Pod,
  path: string,
  { hostPath, readOnly = false }: { readonly hostPath: string; readonly readOnly?: boolean },
): Promise<boolean> {
  return (await runtime.bindVolume?.({ source: hostPath, target: inPodDirectory(config, pod, path), readOnly })) ?? false
}
