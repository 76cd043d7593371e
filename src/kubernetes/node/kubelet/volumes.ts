/**
 * Computes the contents of a pod's volumes from API objects, and declares the Volumes port that creates them. The port writes files so that
 * a reader sees either all old or all new ones (upstream's atomic writer).
 */

import { bytesOfBase64 } from '../../../base/bytes.js'
import type { MachinePath } from '../../../base/node-mappings.js'
import { Quantity } from '../../api/meta/quantity.js'
import { ConfigError } from '../../api/pods/config-error.js'
import { fieldValue, resourceValue } from '../../api/pods/environment.js'
import type { ClusterTrustBundle } from '../../api/types/certificates-v1beta1.js'
import type { ConfigMap, KeyToPath, PersistentVolume, Pod, PodCertificateProjection, Secret, Volume } from '../../api/types/core-v1.js'
import { type CsiVolumeId, cloudDiskDriver } from '../../api/volumes/attachment.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import type { MemoryOptions, NodeLocation, NodePath } from '../runtime/runtime.js'
import type { PodCredentials } from './pod-certificates.js'
import { podLimits, podRequests } from './pod-resources.js'
import { containerSpec } from './pod-state.js'
import { trustAnchors } from './trust-bundles.js'

export interface VolumeFile {
  /** Relative, without '..'. */
  readonly path: string
  readonly bytes: Uint8Array
  /** Permission bits. */
  readonly mode: number
  /** Set for credentials. If the kubelet may change owners, only this user and the fsGroup can read the file, and `mode` does not apply. */
  readonly owner?: number
}

export type VolumeContent =
  | { readonly type: 'empty'; readonly memory?: MemoryOptions }
  | {
      readonly type: 'files'
      readonly files: readonly VolumeFile[]
      readonly fsGroup?: number
      /** The mode of the root directory. The default is 01777, like the tmpfs on which upstream keeps these files. */
      readonly mode?: number
      /** Directories to create for mounts nested in this volume, which is read-only by the time the runtime needs them. */
      readonly mountPoints?: readonly string[]
    }
  | {
      readonly type: 'host'
      readonly path: string
      readonly hostType: string
      /** A provisioned PersistentVolume: fsGroup applies, and a new directory is writable by any user. */
      readonly managed?: boolean
      readonly readOnly?: boolean
      /** The name of a cloud disk's PersistentVolume, which is a CSI volume to other programs. */
      readonly csiName?: string
      /** The path is this machine's and not the oci node's, because Troupe keeps the volume. */
      readonly isOnMachine?: boolean
    }
  /** A local or power-loss PersistentVolume, or a hostPath one in Block mode. */
  | { readonly type: 'local'; readonly path: string; readonly persistent: PersistentVolume; readonly isOnMachine?: boolean }
  /** A volume type without a driver. Only simulated nodes can set it up. */
  | { readonly type: 'unsupported'; readonly message: string }
  /** Without `persistent`, an inline volume. */
  | { readonly type: 'csi'; readonly persistent?: PersistentVolume }
  | { readonly type: 'image'; readonly image: string; readonly pullPolicy: string | undefined }

/** A volume that has been set up, ready for the runtime to mount. */
export interface MountedVolume {
  /** Empty for an image volume. */
  readonly hostPath: string
  /** See Mount.onNode. */
  readonly onNode?: NodePath
  /** Generated from API objects: refreshed while the pod runs, and always mounted read-only. */
  readonly generated?: boolean
  readonly isEmptyDir?: boolean
  readonly readOnly?: boolean
  /** The pod's fsGroup applies to it. */
  readonly managed?: boolean
  /** Another pod was there first, and has applied the same fsGroup or is about to. */
  readonly shared?: boolean
  /** A supplemental group for all of the pod's containers. */
  readonly group?: number | undefined
  /** Completes a resize, if one is due. */
  readonly expand?: () => Promise<void>
  /** Throws if the volume's files have gone since it was set up. */
  readonly verify?: () => Promise<void>
  /** A mount, which can be lost together with the runtime. */
  readonly mounted?: boolean
  readonly image?: { readonly name: string; readonly pullPolicy: string | undefined }
}

interface ProvisionedVolume {
  /** The path in the PersistentVolume. */
  readonly path: string
  readonly isDiskImage: boolean
  /** The pod's status shows that a container has had this volume. */
  readonly hasRun: boolean
}

/**
 * The volumes in the cluster's data directory. Each lookup takes a path from an object, and returns the path to mount. It throws if the
 * files are not where they should be.
 */
export interface DataVolumes {
  provisioned(volume: ProvisionedVolume): Promise<string>
  /** Records that a provisioned volume has been mounted. From then on, its files must exist. */
  markUsed(path: string): Promise<void>
  /** `path` is the device path of the disk's VolumeAttachment. */
  cloudDisk(path: string): string
  /** For a hostPath or local volume of the user's. A path outside the data directory stays as it is. */
  userPath(path: string): string
  /** See NodePath.inherited. Throws during the first start of an older data directory, until they are known. */
  inheritedPaths(): readonly MachinePath[]
}

/** Creates a pod's directories and files. Paths are absolute. Error messages are shown to users. */
export interface Volumes {
  /** Stands in for the storage drivers in a simulation. Throws if this node cannot have the volume yet. */
  readonly attach?: ((pod: Pod, volume: Volume) => void) | undefined
  /** Absent where volumes have no files. */
  readonly data?: DataVolumes
  /** Creates or refreshes one volume in `directory`, and returns the host path to mount. */
  setUp(directory: string, content: Exclude<VolumeContent, { type: 'image' | 'local' }>): Promise<string>
  /** Renames a volume's directory, with its mount if it is one. Does nothing if `from` is missing or `to` has files. */
  move?(from: string, to: string): Promise<void>
  /** Writes a file in place. Its inode must stay the same, because containers have it bind-mounted. */
  writeFile(path: string, text: string): Promise<void>
  /** Where a path of the node is on this machine. */
  locate(path: NodePath): NodeLocation
  /** Creates or replaces a symbolic link, and creates its directory. */
  link(path: string, target: string): Promise<void>
  /** Reads a host file. Returns '' if it does not exist. */
  readFile(path: string): Promise<string>
  /** Removes a pod's directory recursively, but never the target of a hostPath volume. */
  remove(directory: string): Promise<void>
  /** Lists a directory. Returns an empty list if it does not exist. */
  list(directory: string): Promise<readonly string[]>
}

/** The inputs for volume contents. Lookups return undefined for missing objects. */
export interface VolumeSources {
  readonly pod: Pod
  readonly podIp: string
  readonly hostIp: string
  readonly allocatable: Readonly<Record<string, string>>
  configMap(name: string): Promise<ConfigMap | undefined>
  secret(name: string): Promise<Secret | undefined>
  /** Waits until the volume is attached to this node, and returns the attacher's metadata. */
  attached(volume: CsiVolumeId): Promise<Readonly<Record<string, string>>>
  /** Returns all ClusterTrustBundles, or undefined if that API is not served. */
  trustBundles(): Promise<readonly ClusterTrustBundle[] | undefined>
  /** The first argument identifies the projection within the pod. */
  podCertificate(place: string, projection: PodCertificateProjection): Promise<PodCredentials>
  token(request: { readonly audience: string | undefined; readonly expirationSeconds: number }): Promise<string>
}

const encoder = new TextEncoder()

/** Returns the current content of a volume other than a claim. Throws ConfigError if a source is missing or not ready. */
export async function volumeContent(volume: Volume, sources: VolumeSources): Promise<VolumeContent> {
  const group = sources.pod.spec?.securityContext?.fsGroup
  const fsGroup = group === undefined ? {} : { fsGroup: group }
  if (volume.hostPath) return { type: 'host', path: volume.hostPath.path, hostType: volume.hostPath.type ?? '' }
  if (volume.configMap)
    return {
      type: 'files',
      ...fsGroup,
      mode: 0o777,
      files: await configMapFiles(volume.configMap, volume.configMap.defaultMode ?? 0o644, sources),
    }
  if (volume.secret)
    return {
      type: 'files',
      ...fsGroup,
      files: await secretFiles({ ...volume.secret, name: volume.secret.secretName }, volume.secret.defaultMode ?? 0o644, sources),
    }
  if (volume.downwardAPI)
    return {
      type: 'files',
      ...fsGroup,
      files: downwardFiles(volume.downwardAPI.items ?? [], volume.downwardAPI.defaultMode ?? 0o644, sources),
    }
  if (volume.projected) return { type: 'files', ...fsGroup, files: await projectedFiles(volume, sources) }
  if (volume.csi) return { type: 'csi' }
  if (volume.image) return { type: 'image', image: volume.image.reference ?? '', pullPolicy: volume.image.pullPolicy }
  if (volume.emptyDir?.medium && volume.emptyDir.medium !== 'Memory') return hugePagesContent(volume.emptyDir.medium, sources.pod)
  if (volume.emptyDir || Object.keys(volume).every((key) => key === 'name'))
    return { type: 'empty', ...(volume.emptyDir?.medium === 'Memory' ? { memory: memoryOf(volume.emptyDir, sources) } : {}) }
  const kind = Object.keys(volume).find((key) => key !== 'name') ?? ''
  return { type: 'unsupported', message: `this node has no driver for volumes of type ${kind}` }
}

/** Throws for a medium that no node could provide. */
function hugePagesContent(medium: string, pod: Pod): VolumeContent {
  if (!/^HugePages(-|$)/.test(medium)) throw new ConfigError(`unknown storage medium "${medium}"`)
  if (!Object.keys(podRequests(pod)).some((name) => name.startsWith('hugepages-')))
    throw new ConfigError(`medium ${medium}: hugePages storage requested, but there is no resource request for huge pages`)
  return { type: 'unsupported', message: `emptyDir.medium "${medium}" is not supported` }
}

/**
 * The size of a memory-backed emptyDir is the least of its sizeLimit, the pod's memory limit and the node's allocatable memory
 * (pkg/volume/emptydir calculateEmptyDirMemorySize).
 */
function memoryOf({ sizeLimit }: NonNullable<Volume['emptyDir']>, { pod, allocatable }: VolumeSources): MemoryOptions {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]
  const isLimited = pod.spec?.resources?.limits?.['memory'] || containers.every(({ resources }) => resources?.limits?.['memory'])
  const ofPod = isLimited ? podLimits(pod)['memory'] : undefined
  const sizes = [sizeLimit, allocatable['memory']].map((text) => Quantity.tryParse(text))
  const bytes = [...sizes, ofPod].flatMap((size) => (size && !size.isZero() ? [Number(size.value())] : []))
  const group = pod.spec?.securityContext?.fsGroup
  return { ...(bytes.length ? { sizeBytes: Math.min(...bytes) } : {}), ...(group === undefined ? {} : { group }) }
}

export async function persistentContent(volume: PersistentVolume, sources: VolumeSources): Promise<VolumeContent> {
  if (volume.spec?.csi?.driver === cloudDiskDriver) {
    const { devicePath = '' } = await sources.attached(volume.spec.csi)
    const readOnly = volume.spec.csi.readOnly === true
    return { type: 'host', path: devicePath, hostType: 'Directory', managed: true, readOnly, csiName: volume.metadata.name }
  }
  if (volume.spec?.csi) return { type: 'csi', persistent: volume }
  const path = volume.spec?.hostPath?.path ?? volume.spec?.local?.path
  if (path === undefined) return { type: 'unsupported', message: `this node has no driver for persistent volume "${volume.metadata.name}"` }
  if (volume.spec?.local || volume.spec?.volumeMode === 'Block' || isPowerLossVolume(volume))
    return { type: 'local', path, persistent: volume }
  const managed = volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined
  return { type: 'host', path, hostType: volume.spec?.hostPath?.type || (managed ? 'DirectoryOrCreate' : ''), managed }
}

interface KeyedSource {
  readonly name?: string | undefined
  readonly items?: readonly KeyToPath[] | undefined
  readonly optional?: boolean | undefined
}

async function configMapFiles(source: KeyedSource, mode: number, sources: VolumeSources): Promise<VolumeFile[]> {
  const found = await sources.configMap(source.name ?? '')
  if (!found && !source.optional) throw new ConfigError(`configmap "${source.name}" not found`)
  const data = new Map<string, Uint8Array>()
  for (const [key, value] of Object.entries(found?.data ?? {})) data.set(key, encoder.encode(value))
  for (const [key, value] of Object.entries(found?.binaryData ?? {})) data.set(key, bytesOfBase64(value))
  return keyedFiles(data, source, mode, 'configmap')
}

async function secretFiles(source: KeyedSource, mode: number, sources: VolumeSources): Promise<VolumeFile[]> {
  const found = await sources.secret(source.name ?? '')
  if (!found && !source.optional) throw new ConfigError(`secret "${source.name}" not found`)
  return keyedFiles(new Map(Object.entries(found?.data ?? {}).map(([key, value]) => [key, bytesOfBase64(value)])), source, mode, 'secret')
}

function keyedFiles(data: ReadonlyMap<string, Uint8Array>, { items, optional }: KeyedSource, mode: number, what: string): VolumeFile[] {
  if (!items?.length) return [...data].map(([path, bytes]) => ({ path, bytes, mode }))
  return items.flatMap((item) => {
    const bytes = data.get(item.key)
    if (bytes) return [{ path: item.path, bytes, mode: item.mode ?? mode }]
    if (optional) return []
    throw new ConfigError(
      `${what === 'secret' ? 'references non-existent secret' : 'configmap references non-existent config'} key: ${item.key}`,
    )
  })
}

type DownwardItem = NonNullable<NonNullable<Volume['downwardAPI']>['items']>[number]

function downwardFiles(items: readonly DownwardItem[], mode: number, sources: VolumeSources): VolumeFile[] {
  // Many items can name one large field.
  const encoded = new Map<string, Uint8Array>()
  const fieldBytes = (path: string): Uint8Array => {
    const bytes = encoded.get(path) ?? encoder.encode(fieldValue(path, sources))
    encoded.set(path, bytes)
    return bytes
  }
  return items.map((item) => {
    const ref = item.resourceFieldRef
    const container = containerSpec(sources.pod, ref?.containerName ?? '')
    const amount = ref ? resourceValue(ref.resource, ref.divisor, container, sources.allocatable) : ''
    const bytes = item.fieldRef ? fieldBytes(item.fieldRef.fieldPath) : encoder.encode(amount)
    return { path: item.path, bytes, mode: item.mode ?? mode }
  })
}

async function projectedFiles({ name, projected }: Volume, sources: VolumeSources): Promise<VolumeFile[]> {
  const mode = projected?.defaultMode ?? 0o644
  const files = new Map<string, VolumeFile>()
  const add = (more: readonly VolumeFile[]): void => {
    for (const file of more) files.set(file.path, file)
  }
  for (const [i, source] of (projected?.sources ?? []).entries()) {
    if (source.configMap) add(await configMapFiles(source.configMap, mode, sources))
    if (source.secret) add(await secretFiles(source.secret, mode, sources))
    if (source.downwardAPI) add(downwardFiles(source.downwardAPI.items ?? [], mode, sources))
    if (source.clusterTrustBundle) {
      const anchors = trustAnchors(source.clusterTrustBundle, await sources.trustBundles())
      add([{ path: source.clusterTrustBundle.path, bytes: encoder.encode(anchors), ...credentialAccess(sources.pod, mode) }])
    }
    if (source.podCertificate) {
      const { key, certificates } = await sources.podCertificate(`${name}/${i}`, source.podCertificate)
      const { credentialBundlePath, keyPath, certificateChainPath } = source.podCertificate
      for (const [path, text] of [
        [credentialBundlePath, key + certificates],
        [keyPath, key],
        [certificateChainPath, certificates],
      ] as const)
        if (path) add([{ path, bytes: encoder.encode(text), ...credentialAccess(sources.pod, mode) }])
    }
    if (source.serviceAccountToken) {
      const { path, audience, expirationSeconds } = source.serviceAccountToken
      const token = await sources.token({ audience, expirationSeconds: expirationSeconds ?? 3600 })
      add([{ path, bytes: encoder.encode(token), ...credentialAccess(sources.pod, mode) }])
    }
  }
  // Of two sources with the same path, the later one wins.
  return [...files.values()]
}

/** Credentials are private when the pod has an fsGroup or all its containers run as one user (upstream's FsUserFrom). */
function credentialAccess({ spec }: Pod, mode: number): Pick<VolumeFile, 'mode' | 'owner'> {
  const { runAsUser, fsGroup } = spec?.securityContext ?? {}
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? []), ...(spec?.ephemeralContainers ?? [])]
  const users = new Set(containers.map(({ securityContext }) => securityContext?.runAsUser ?? runAsUser))
  const [user] = users.size === 1 ? users : []
  return user === undefined && fsGroup === undefined ? { mode } : { mode: 0o644, owner: user ?? 0 }
}
