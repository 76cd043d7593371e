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

/**
 * Returns a volume's path relative to the pod's directory. `name` is the PersistentVolume's name, or else the pod's name for the volume.
 */
export const volumePath = (plugin: Plugin, name: string): string =>
  `volumes/kubernetes.io~${plugin}/${name}${plugin === 'csi' ? '/mount' : ''}`

/** Returns the path of the link to a Block volume's device, relative to the pod's directory. */
export const devicePath = (plugin: Plugin, name: string): string => `volumeDevices/kubernetes.io~${plugin}/${name}`

/**
 * The path at which Troupe 0.4.0 and earlier kept the volumes that are now in ownVolumeDirectory(). It cannot collide with a plugin's
 * directory, because a volume's name has no tilde.
 */
export const formerVolumePath = (name: string): string => `volumes/${name}`

export const inPodDirectory = ({ directory }: KubeletConfig, { metadata }: Pod, path: string): string =>
  `${directory}/pods/${metadata.uid ?? ''}/${path}`

/** Returns the directory of a volume whose files belong to the pod: an emptyDir, ConfigMap, Secret, downward API or projected volume. */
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
 * Returns the directory name for a pod that represents one of Troupe's own actors. Such a pod has no volumes, but it gets an empty
 * directory, because Velero's node-agent does not start unless each running pod of its node has one. As upstream, the name is the mirror
 * pod annotation if there is one, and otherwise the uid. Returns undefined if that text is not safe as a file name.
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
 * Bind-mounts a directory that is stored elsewhere at `path` in the pod's directory. Containers still mount the original `hostPath`, with
 * the mounts below it. Resolves with whether the runtime has made a mount.
 */
export async function showInPodDirectory(
  { runtime, config }: LayoutParts,
  pod: Pod,
  path: string,
  { hostPath, readOnly = false }: { readonly hostPath: string; readonly readOnly?: boolean },
): Promise<boolean> {
  return (await runtime.bindVolume?.({ source: hostPath, target: inPodDirectory(config, pod, path), readOnly })) ?? false
}
