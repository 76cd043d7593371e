/** From a pod's CSI volume and its CSIDriver object to the requests for the driver (pkg/volume/csi). */

import { decodeText } from '../../../api/pods/environment.js'
import type { CSIPersistentVolumeSource, PersistentVolume, Pod, SecretReference, Volume } from '../../../api/types/core-v1.js'
import type { CSIDriverSpec } from '../../../api/types/storage-v1.js'
import { secrets } from '../../../client/resources.js'
import type { Sent } from '../../runtime/message-table.js'
import type { ObjectCache } from '../object-cache.js'
import type { TokenSource } from '../tokens.js'
import { volumePath } from '../volume-layout.js'
import type { CsiHost } from './host.js'
import { accessModes, type capability, type publishRequest, type stageRequest } from './messages.js'
import type { Plugin } from './plugins.js'

export interface RequestParts {
  readonly objects: ObjectCache
  readonly tokens: TokenSource
}

/** A persistent or inline volume, as one pod uses it. Paths are relative to the kubelet's directory. */
export interface CsiVolume {
  readonly pod: Pod
  readonly source: CSIPersistentVolumeSource
  /** Absent for an inline volume. */
  readonly persistent?: PersistentVolume
  readonly readOnly: boolean
  readonly target: string
  readonly staging?: string | undefined
}

export interface Publication extends CsiVolume {
  readonly driverSpec: CSIDriverSpec
  readonly publishContext: Readonly<Record<string, string>>
}

const prefix = 'csi.storage.k8s.io'
const pluginDirectory = 'plugins/kubernetes.io/csi'

/** Handles and paths are upstream's, because drivers and backup tools parse them. */
export function describeVolume(pod: Pod, volume: Volume, persistent: PersistentVolume | undefined, { sha256 }: CsiHost): CsiVolume {
  const { uid, namespace } = pod.metadata
  const name = persistent?.metadata.name ?? volume.name
  const target = `pods/${uid}/${volumePath('csi', name)}`
  const source = persistent?.spec?.csi
  if (!source) {
    const { driver = '', nodePublishSecretRef: secret, readOnly = false, ...rest } = volume.csi ?? {}
    const volumeHandle = `csi-${sha256(uid + name)}`
    return { pod, target, readOnly, source: { ...rest, driver, volumeHandle, nodePublishSecretRef: secret && { ...secret, namespace } } }
  }
  // A claim that the pod lists twice is published once.
  const claim = volume.persistentVolumeClaim
  const isWritten =
    !claim || pod.spec?.volumes?.some(({ persistentVolumeClaim: use }) => use?.claimName === claim.claimName && !use.readOnly)
  const paths =
    persistent.spec?.volumeMode === 'Block'
      ? { target: `${pluginDirectory}/volumeDevices/publish/${name}/${uid}`, staging: `${pluginDirectory}/volumeDevices/staging/${name}` }
      : { target, staging: `${pluginDirectory}/${source.driver}/${sha256(source.volumeHandle)}/globalmount` }
  return { pod, source, persistent, readOnly: source.readOnly || !isWritten, ...paths }
}

export function checkLifecycleMode({ source, persistent }: CsiVolume, { volumeLifecycleModes = ['Persistent'] }: CSIDriverSpec): void {
  const mode = persistent ? 'Persistent' : 'Ephemeral'
  if (!volumeLifecycleModes.includes(mode))
    throw new Error(`volume mode "${mode}" not supported by driver ${source.driver}: no CSIDriver lists it in volumeLifecycleModes`)
}

/** Whether the kubelet gives the volume's files to the pod's fsGroup. */
export function needsOwnership({ driverSpec: { fsGroupPolicy }, source, persistent, readOnly }: Publication, plugin: Plugin): boolean {
  if (readOnly || fsGroupPolicy === 'None' || plugin.supports('mountGroup')) return false
  const isSingleNode = persistent?.spec?.accessModes?.some((mode) => mode.startsWith('ReadWriteOnce')) ?? true
  return fsGroupPolicy === 'File' || (Boolean(source.fsType) && isSingleNode)
}

function accessModeOf(mode: string | undefined, plugin: Plugin): number {
  if (mode === 'ReadOnlyMany') return accessModes.multiNodeReaderOnly
  if (mode === 'ReadWriteMany') return accessModes.multiNodeMultiWriter
  if (!plugin.supports('multiWriter')) return accessModes.singleNodeWriter
  return mode === 'ReadWriteOncePod' ? accessModes.singleNodeSingleWriter : accessModes.singleNodeMultiWriter
}

function capabilityOf({ pod, source, persistent }: CsiVolume, plugin: Plugin): Sent<typeof capability> {
  const accessMode = { mode: accessModeOf(persistent?.spec?.accessModes?.[0], plugin) }
  if (persistent?.spec?.volumeMode === 'Block') return { accessMode, block: {} }
  const mountGroup = plugin.supports('mountGroup') ? pod.spec?.securityContext?.fsGroup?.toString() : undefined
  return { accessMode, mount: { fsType: source.fsType, mountFlags: persistent?.spec?.mountOptions, mountGroup } }
}

/** The fields that stage, publish and expand requests draw from. */
export async function commonFields({ objects }: RequestParts, volume: Publication, plugin: Plugin, secret: SecretReference | undefined) {
  const found = secret && (await objects.get(secrets, secret.namespace ?? '', secret.name ?? ''))
  if (secret && !found) throw new Error(`secret "${secret.namespace}/${secret.name}" not found`)
  return {
    volumeId: volume.source.volumeHandle,
    publishContext: volume.publishContext,
    stagingPath: volume.staging && `${plugin.root}/${volume.staging}`,
    targetPath: `${plugin.root}/${volume.target}`,
    capability: capabilityOf(volume, plugin),
    secrets: Object.fromEntries(Object.entries(found?.data ?? {}).map(([key, value]) => [key, decodeText(value)])),
    volumeContext: volume.source.volumeAttributes,
  }
}

export function stageRequestOf(parts: RequestParts, volume: Publication, plugin: Plugin): Promise<Sent<typeof stageRequest>> {
  return commonFields(parts, volume, plugin, volume.source.nodeStageSecretRef)
}

export async function publishRequestOf(parts: RequestParts, volume: Publication, plugin: Plugin): Promise<Sent<typeof publishRequest>> {
  const { podInfoOnMount, serviceAccountTokenInSecrets } = volume.driverSpec
  const common = await commonFields(parts, volume, plugin, volume.source.nodePublishSecretRef)
  const tokens = await tokensOf(parts, volume)
  return {
    ...common,
    readOnly: volume.readOnly,
    secrets: { ...common.secrets, ...(serviceAccountTokenInSecrets && tokens) },
    volumeContext: { ...common.volumeContext, ...(podInfoOnMount && podInfoOf(volume)), ...(!serviceAccountTokenInSecrets && tokens) },
  }
}

function podInfoOf({ pod: { metadata, spec }, persistent }: CsiVolume): Record<string, string> {
  return {
    [`${prefix}/pod.name`]: metadata.name,
    [`${prefix}/pod.namespace`]: metadata.namespace ?? '',
    [`${prefix}/pod.uid`]: metadata.uid ?? '',
    [`${prefix}/serviceAccount.name`]: spec?.serviceAccountName ?? '',
    [`${prefix}/ephemeral`]: String(!persistent),
  }
}

async function tokensOf(
  { tokens }: RequestParts,
  { pod, driverSpec: { tokenRequests = [] } }: Publication,
): Promise<Record<string, string>> {
  if (tokenRequests.length === 0) return {}
  const issued = tokenRequests.map(async ({ audience, expirationSeconds = 3600 }) => [
    audience,
    await tokens.issue(pod, { audience, expirationSeconds }),
  ])
  return { [`${prefix}/serviceAccount.tokens`]: JSON.stringify(Object.fromEntries(await Promise.all(issued))) }
}
