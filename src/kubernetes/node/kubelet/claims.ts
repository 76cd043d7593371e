/** From a pod's claim to its PersistentVolume, with the checks of upstream's volume manager (pkg/kubelet/volumemanager/populator). */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { matchesNodeSelector } from '../../api/meta/node-selector.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../api/types/core-v1.js'
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import type { KubeletParts } from './parts.js'
import type { PodState } from './pod-state.js'
import { usesOf } from './volume-uses.js'

/** A failure to set up a volume. Its message is the whole text of the event. */
export class VolumeError extends Error {
  readonly reason: 'FailedMount' | 'FailedMapVolume'

  constructor(message: string) {
    super(message)
    this.reason = message.startsWith('MapVolume.') && !message.startsWith('MapVolume.NodeAffinity') ? 'FailedMapVolume' : 'FailedMount'
  }

  /** `step` is upstream's name for it, such as 'MountVolume.SetUp'. */
  static at(step: string, volume: string, cause: unknown): VolumeError {
    return new VolumeError(`${step} failed for volume "${volume}" : ${messageOf(cause)}`)
  }
}

/**
 * The volumes that a container uses. The others are not set up, and cannot hold the pod back. Simulated pods are often written without
 * mounts, so all their volumes count.
 */
export function usedVolumes({ config }: KubeletParts, pod: Pod): Volume[] {
  const usesAll = config.runtime === 'sim' && !config.skipsUnusedVolumes
  const isUsed = ({ name }: Volume): boolean => {
    const { mountedBy, isMapped, isRead } = usesOf(pod, name)
    return mountedBy.length > 0 || isMapped || isRead
  }
  return (pod.spec?.volumes ?? []).filter((volume) => usesAll || isUsed(volume))
}

function claimNameOf({ metadata }: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): string | undefined {
  return ephemeral ? `${metadata.name}-${name}` : persistentVolumeClaim?.claimName
}

/** Of the node's pods that use this claim, the one that came first. It decides the volume's group, and holds a ReadWriteOncePod volume. */
export function firstUser(parts: KubeletParts, own: PodState, volume: Volume): PodState {
  const claim = claimNameOf(own.pod, volume)
  const uses = ({ pod, cleanup }: PodState) =>
    cleanup !== 'done' &&
    pod.metadata.namespace === own.pod.metadata.namespace &&
    usedVolumes(parts, pod).some((each) => claimNameOf(pod, each) === claim)
  // After a restart of the kubelet, start times are whole seconds.
  const hasSandbox = ({ sandbox }: PodState) => Number(sandbox === 'ready')
  const users = parts.pods().filter(uses)
  return users.sort((a, b) => a.startedAt - b.startedAt || hasSandbox(b) - hasSandbox(a))[0] ?? own
}

/** The PersistentVolume behind a pod's volume, or undefined if that is not a claim. Throws VolumeError if the pod may not use it here. */
export async function boundVolume(
  parts: KubeletParts,
  state: PodState,
  volume: Volume,
  since: number,
): Promise<PersistentVolume | undefined> {
  const claim = claimNameOf(state.pod, volume)
  if (claim === undefined) return undefined
  const persistent = await lookUp(parts, state.pod, volume, claim, since).catch((error: unknown) => {
    rethrowInvariant(error)
    const lists = `unmounted volumes=[${volume.name}], unattached volumes=[], failed to process volumes=[${volume.name}]`
    throw new VolumeError(`Unable to attach or mount volumes: ${lists}: ${messageOf(error)}`)
  })
  // A running pod keeps its volumes, whatever has changed since it started.
  if (state.sandbox !== 'ready') await checkUse(parts, state, volume, persistent)
  return persistent
}

async function lookUp({ objects }: KubeletParts, pod: Pod, volume: Volume, name: string, since: number): Promise<PersistentVolume> {
  const { namespace = '', name: podName, uid } = pod.metadata
  const unusable = (problem: string) => new Error(`error processing PVC ${namespace}/${name}: ${problem}`)
  const claim: PersistentVolumeClaim | undefined = await objects.get(persistentVolumeClaims, namespace, name, since)
  if (!claim) throw unusable(`failed to fetch PVC from API server: persistentvolumeclaims "${name}" not found`)
  const { deletionTimestamp, finalizers, ownerReferences } = claim.metadata
  if (deletionTimestamp && !finalizers?.includes('kubernetes.io/pvc-protection')) throw unusable('PVC is being deleted')
  const volumeName = claim.spec?.volumeName
  if (!volumeName || claim.status?.phase !== 'Bound') throw unusable('PVC is not bound')
  if (volume.ephemeral && ownerReferences?.find(({ controller }) => controller)?.uid !== uid)
    throw new Error(`PVC ${namespace}/${name} was not created for pod ${namespace}/${podName} (pod is not owner)`)
  const persistent = await objects.get(persistentVolumes, '', volumeName, since)
  if (!persistent) throw unusable(`failed to fetch PV ${volumeName} from API server: persistentvolumes "${volumeName}" not found`)
  const { claimRef, volumeMode = 'Filesystem' } = persistent.spec ?? {}
  if (claimRef?.uid !== claim.metadata.uid)
    throw unusable(
      `found PV object ${volumeName} but its pv.Spec.ClaimRef.UID ${claimRef?.uid ?? ''} does not point to claim.UID ${claim.metadata.uid}`,
    )
  const { mountedBy, isMapped } = usesOf(pod, volume.name)
  const isBlock = volumeMode === 'Block'
  if (isBlock ? mountedBy.length > 0 : isMapped)
    throw new Error(`volume ${volume.name} has volumeMode ${volumeMode}, but is specified in ${isBlock ? 'volumeMounts' : 'volumeDevices'}`)
  return persistent
}

async function checkUse(parts: KubeletParts, state: PodState, volume: Volume, { metadata, spec = {} }: PersistentVolume): Promise<void> {
  const operation = spec.volumeMode === 'Block' ? 'MapVolume' : 'MountVolume'
  const failure = (step: string, problem: string) => VolumeError.at(`${operation}.${step}`, metadata.name, problem)
  const { required } = spec.nodeAffinity ?? {}
  // The kubelet's copy of its Node may lack a label that was just added.
  if (
    required &&
    !matchesNodeSelector(required, parts.node()) &&
    !matchesNodeSelector(required, await parts.client.get(nodes, parts.config.node))
  )
    throw failure('NodeAffinity check', 'no matching NodeSelectorTerms')
  if (spec.hostPath && spec.mountOptions?.length && spec.volumeMode !== 'Block')
    throw failure('MountOptionSupport check', 'mount options are not supported for this volume type')
  if (spec.accessModes?.includes('ReadWriteOncePod') && firstUser(parts, state, volume) !== state)
    throw failure('SetUp', 'volume uses the ReadWriteOncePod access mode and is already in use by another pod')
}

/** The group of the annotation pv.beta.kubernetes.io/gid, which containers join. */
export function annotatedGroup(persistent: PersistentVolume | undefined): number | undefined {
  const text = persistent?.metadata.annotations?.['pv.beta.kubernetes.io/gid'] ?? ''
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined
}
