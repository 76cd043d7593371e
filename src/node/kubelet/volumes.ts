/**
 * What a pod's volumes hold (pure) and the Volumes port that makes them exist. Contents are computed from API objects; the
 * port writes them so that a reader sees the old files or the new ones, never a mixture (upstream's atomic writer).
 */

import { Quantity } from '../../api/meta/quantity.js'
import type { ClusterTrustBundle } from '../../api/types/certificates-v1beta1.js'
import type {
  ConfigMap,
  KeyToPath,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodCertificateProjection,
  Secret,
  Volume,
} from '../../api/types/core-v1.js'
import { type CsiVolumeId, cloudDiskDriver } from '../../api/volumes/attachment.js'
import type { MemoryOptions } from '../runtime/runtime.js'
import { ConfigError, decodeBase64, fieldValue, resourceValue } from './environment.js'
import type { PodCredentials } from './pod-certificates.js'
import { containerSpec } from './pod-state.js'
import { trustAnchors } from './trust-bundles.js'

export interface VolumeFile {
  /** Relative, without '..'. */
  readonly path: string
  readonly bytes: Uint8Array
  /** Permission bits. */
  readonly mode: number
  /** A credential: where the kubelet may change owners, only this user and the fsGroup can read it, and `mode` does not apply. */
  readonly owner?: number
}

export type VolumeContent =
  | { readonly type: 'empty'; readonly memory?: MemoryOptions }
  | {
      readonly type: 'files'
      readonly files: readonly VolumeFile[]
      readonly fsGroup?: number
      /** Of the root directory. Default 01777, as the tmpfs has that upstream keeps these files on. */
      readonly mode?: number
      /** Directories to create for mounts nested in this volume, which is read-only by the time the runtime needs them. */
      readonly mountPoints?: readonly string[]
    }
  | {
      readonly type: 'host'
      readonly path: string
      readonly hostType: string
      /** A provisioned or local PersistentVolume: fsGroup applies, and a new directory is writable by any user. */
      readonly managed?: boolean
      readonly readOnly?: boolean
    }
  /** A volume type without a driver. Only simulated nodes can set it up. */
  | { readonly type: 'unsupported'; readonly message: string }
  /** Without `persistent`, an inline volume. */
  | { readonly type: 'csi'; readonly persistent?: PersistentVolume }
  | { readonly type: 'image'; readonly image: string; readonly pullPolicy: string | undefined }

/** Where a container's runtime finds a volume. */
export interface VolumePlace {
  /** Empty for an image's files. */
  readonly hostPath: string
  /** Generated from API objects: refreshed while the pod runs, and always mounted read-only. */
  readonly generated?: boolean
  readonly readOnly?: boolean
  /** The pod's fsGroup applies to it. */
  readonly managed?: boolean
  /** A mount, which can be lost together with the runtime. */
  readonly mounted?: boolean
  readonly image?: { readonly name: string; readonly pullPolicy: string | undefined }
}

/** The port: makes a pod's directories and files, given absolute paths. Rejects with an Error whose message users see. */
export interface Volumes {
  /** Makes or refreshes one volume in `directory`; returns the host path to mount. */
  setUp(directory: string, content: Exclude<VolumeContent, { type: 'image' }>): Promise<string>
  /** Writes a single file whose inode stays the same: containers have it mounted. */
  writeFile(path: string, text: string): Promise<void>
  /** A file of the host; empty when there is none. */
  readFile(path: string): Promise<string>
  /** Removes a pod's directory and everything in it, but nothing that hostPath leads to. */
  remove(directory: string): Promise<void>
  /** Names in a directory; empty when there is none. */
  list(directory: string): Promise<readonly string[]>
}

/** Where contents come from. Absent objects are undefined. */
export interface VolumeSources {
  readonly pod: Pod
  readonly podIp: string
  readonly hostIp: string
  readonly allocatable: Readonly<Record<string, string>>
  configMap(name: string): Promise<ConfigMap | undefined>
  secret(name: string): Promise<Secret | undefined>
  /** Where this node has the file that a hostPath volume names. */
  hostPath(path: string): string
  claim(name: string): Promise<PersistentVolumeClaim | undefined>
  persistentVolume(name: string): Promise<PersistentVolume | undefined>
  /** Waits until the volume is attached to this node, and returns the attacher's metadata. */
  attached(volume: CsiVolumeId): Promise<Readonly<Record<string, string>>>
  /** All of them; undefined where the API has no such thing. */
  trustBundles(): Promise<readonly ClusterTrustBundle[] | undefined>
  /** By its place among the pod's volumes. */
  podCertificate(place: string, projection: PodCertificateProjection): Promise<PodCredentials>
  token(request: { readonly audience: string | undefined; readonly expirationSeconds: number }): Promise<string>
}

const encoder = new TextEncoder()

/** What this volume is to hold now. Throws ConfigError when that cannot be known (yet). */
export async function volumeContent(volume: Volume, sources: VolumeSources): Promise<VolumeContent> {
  const group = sources.pod.spec?.securityContext?.fsGroup
  const fsGroup = group === undefined ? {} : { fsGroup: group }
  if (volume.hostPath) return { type: 'host', path: sources.hostPath(volume.hostPath.path), hostType: volume.hostPath.type ?? '' }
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
  if (volume.persistentVolumeClaim) return claimContent(volume.persistentVolumeClaim.claimName, sources)
  if (volume.ephemeral) return claimContent(`${sources.pod.metadata.name}-${volume.name}`, sources)
  if (volume.emptyDir?.medium && volume.emptyDir.medium !== 'Memory')
    return { type: 'unsupported', message: `emptyDir.medium "${volume.emptyDir.medium}" is not supported` }
  if (volume.emptyDir || Object.keys(volume).every((key) => key === 'name'))
    return { type: 'empty', ...(volume.emptyDir?.medium === 'Memory' ? { memory: memoryOf(volume.emptyDir, sources) } : {}) }
  const kind = Object.keys(volume).find((key) => key !== 'name') ?? ''
  return { type: 'unsupported', message: `this node has no driver for volumes of type ${kind}` }
}

/** It may grow to its own limit, its pod's or what the node has, whichever is least (pkg/volume/emptydir calculateEmptyDirMemorySize). */
function memoryOf({ sizeLimit }: NonNullable<Volume['emptyDir']>, { pod, allocatable }: VolumeSources): MemoryOptions {
  const limits = (pod.spec?.containers ?? []).map(({ resources }) => Quantity.tryParse(resources?.limits?.['memory']))
  const ofPod = limits.every((limit) => limit !== undefined) ? limits.reduce((sum, limit) => sum.add(limit), Quantity.zero) : undefined
  const sizes = [sizeLimit, allocatable['memory']].map((text) => Quantity.tryParse(text))
  const bytes = [...sizes, ofPod].flatMap((size) => (size && !size.isZero() ? [Number(size.value())] : []))
  const group = pod.spec?.securityContext?.fsGroup
  return { ...(bytes.length ? { sizeBytes: Math.min(...bytes) } : {}), ...(group === undefined ? {} : { group }) }
}

async function claimContent(name: string, sources: VolumeSources): Promise<VolumeContent> {
  const claim = await sources.claim(name)
  if (!claim)
    throw new ConfigError(`error processing PVC ${sources.pod.metadata.namespace}/${name}: persistentvolumeclaim "${name}" not found`)
  const volumeName = claim.spec?.volumeName
  if (!volumeName || claim.status?.phase !== 'Bound')
    throw new ConfigError(`error processing PVC ${sources.pod.metadata.namespace}/${name}: PVC is not bound`)
  const volume = await sources.persistentVolume(volumeName)
  if (!volume) throw new ConfigError(`persistentvolume "${volumeName}" not found`)
  if (volume.spec?.csi?.driver === cloudDiskDriver) {
    const { devicePath = '' } = await sources.attached(volume.spec.csi)
    return { type: 'host', path: devicePath, hostType: 'Directory', managed: true, readOnly: volume.spec.csi.readOnly === true }
  }
  if (volume.spec?.csi) return { type: 'csi', persistent: volume }
  const path = volume.spec?.hostPath?.path ?? volume.spec?.local?.path
  if (path === undefined) return { type: 'unsupported', message: `this node has no driver for persistent volume "${volumeName}"` }
  if (volume.spec?.volumeMode === 'Block') return { type: 'host', path, hostType: 'BlockDevice' }
  const managed = volume.spec?.local !== undefined || volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined
  return { type: 'host', path, hostType: volume.spec?.hostPath?.type || 'DirectoryOrCreate', managed }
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
  for (const [key, value] of Object.entries(found?.binaryData ?? {})) data.set(key, decodeBase64(value))
  return keyedFiles(data, source, mode, 'configmap')
}

async function secretFiles(source: KeyedSource, mode: number, sources: VolumeSources): Promise<VolumeFile[]> {
  const found = await sources.secret(source.name ?? '')
  if (!found && !source.optional) throw new ConfigError(`secret "${source.name}" not found`)
  return keyedFiles(new Map(Object.entries(found?.data ?? {}).map(([key, value]) => [key, decodeBase64(value)])), source, mode, 'secret')
}

function keyedFiles(data: ReadonlyMap<string, Uint8Array>, { items, optional }: KeyedSource, mode: number, what: string): VolumeFile[] {
  if (!items?.length) return [...data].map(([path, bytes]) => ({ path, bytes, mode }))
  return items.flatMap((item) => {
    const bytes = data.get(item.key)
    if (bytes) return [{ path: item.path, bytes, mode: item.mode ?? mode }]
    if (optional) return []
    throw new ConfigError(`${what} references non-existent ${what === 'secret' ? 'secret' : 'config'} key: ${item.key}`)
  })
}

type DownwardItem = NonNullable<NonNullable<Volume['downwardAPI']>['items']>[number]

function downwardFiles(items: readonly DownwardItem[], mode: number, sources: VolumeSources): VolumeFile[] {
  return items.map((item) => {
    const ref = item.resourceFieldRef
    const container = containerSpec(sources.pod, ref?.containerName ?? '')
    const text = item.fieldRef
      ? fieldValue(item.fieldRef.fieldPath, sources)
      : ref
        ? resourceValue(ref.resource, ref.divisor, container, sources.allocatable)
        : ''
    return { path: item.path, bytes: encoder.encode(text), mode: item.mode ?? mode }
  })
}

async function projectedFiles({ name, projected }: Volume, sources: VolumeSources): Promise<VolumeFile[]> {
  const mode = projected?.defaultMode ?? 0o644
  const files: VolumeFile[] = []
  for (const [i, source] of (projected?.sources ?? []).entries()) {
    if (source.configMap) files.push(...(await configMapFiles(source.configMap, mode, sources)))
    if (source.secret) files.push(...(await secretFiles(source.secret, mode, sources)))
    if (source.downwardAPI) files.push(...downwardFiles(source.downwardAPI.items ?? [], mode, sources))
    if (source.clusterTrustBundle) {
      const anchors = trustAnchors(source.clusterTrustBundle, await sources.trustBundles())
      files.push({ path: source.clusterTrustBundle.path, bytes: encoder.encode(anchors), ...credentialAccess(sources.pod, mode) })
    }
    if (source.podCertificate) {
      const { key, certificates } = await sources.podCertificate(`${name}/${i}`, source.podCertificate)
      const { credentialBundlePath, keyPath, certificateChainPath } = source.podCertificate
      for (const [path, text] of [
        [credentialBundlePath, key + certificates],
        [keyPath, key],
        [certificateChainPath, certificates],
      ] as const)
        if (path) files.push({ path, bytes: encoder.encode(text), ...credentialAccess(sources.pod, mode) })
    }
    if (source.serviceAccountToken) {
      const { path, audience, expirationSeconds } = source.serviceAccountToken
      const token = await sources.token({ audience, expirationSeconds: expirationSeconds ?? 3600 })
      files.push({ path, bytes: encoder.encode(token), ...credentialAccess(sources.pod, mode) })
    }
  }
  // Of two sources with the same path, the later one wins.
  return [...new Map(files.map((file) => [file.path, file])).values()]
}

/** Credentials are private when the pod has an fsGroup or all its containers run as one user (upstream's FsUserFrom). */
function credentialAccess({ spec }: Pod, mode: number): Pick<VolumeFile, 'mode' | 'owner'> {
  const { runAsUser, fsGroup } = spec?.securityContext ?? {}
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? []), ...(spec?.ephemeralContainers ?? [])]
  const users = new Set(containers.map(({ securityContext }) => securityContext?.runAsUser ?? runAsUser))
  const [user] = users.size === 1 ? users : []
  return user === undefined && fsGroup === undefined ? { mode } : { mode: 0o644, owner: user ?? 0 }
}

/** The paths, relative to this volume, at which containers mount other volumes. */
export function nestedMountPoints({ spec }: Pod, volume: string): string[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(({ volumeMounts = [] }) =>
    volumeMounts
      .filter(({ name, subPath, subPathExpr }) => name === volume && !subPath && !subPathExpr)
      .map(({ mountPath }) => mountPath.replace(/\/?$/, '/'))
      .flatMap((root) => volumeMounts.flatMap(({ mountPath }) => (mountPath.startsWith(root) ? [mountPath.slice(root.length)] : [])))
      .filter((path) => path && !path.split('/').some((part) => part.startsWith('..'))),
  )
}
