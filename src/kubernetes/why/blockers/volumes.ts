/** Why a PersistentVolume is not available, reclaimed or attached. */
import { isPodTerminal } from '../../api/pods/phase.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { CSIDriver, VolumeAttachment } from '../../api/types/storage-v1.js'
import { cloudDiskDriver } from '../../api/volumes/attachment.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import type { ObjectName } from '../explanation.js'
import { type Work, workOf } from '../work.js'
import { core, type Finding, type Inquiry, isOverdue, named, type Rule, withDetail } from './inquiry.js'

const attachmentType = { group: 'storage.k8s.io', kind: 'VolumeAttachment' }
export const hostPath = 'kubernetes.io/host-path'

export const binderWork = workOf('persistentvolume-binder-controller', 'PersistentVolume', 'PersistentVolumeClaim', 'StorageClass')

export const volumeNamed = (name: string): ObjectName => ({ ...core('PersistentVolume'), namespace: '', name })

export const provisionerOf = ({ metadata, spec }: PersistentVolume): string =>
  spec?.csi?.driver ?? metadata.annotations?.['pv.kubernetes.io/provisioned-by'] ?? hostPath

/** The work awaited from the component that implements a volume driver. It is empty if Troupe does not provide the driver. */
export const provisionerWork = (driver: string): Work[] =>
  driver === hostPath ? binderWork : driver === cloudDiskDriver ? workOf('cloud-addon', 'PersistentVolume') : []

export const claimUsers = async (inquiry: Inquiry, { namespace, name }: ObjectName): Promise<Pod[]> =>
  (await inquiry.list<Pod>(core('Pod'), namespace))?.filter((pod) => claimNames(pod).includes(name)) ?? []

export const volumeRule: Rule<PersistentVolume> = async (inquiry, volume, object) => {
  const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec ?? {}
  const { phase, message, lastPhaseTransitionTime } = volume.status ?? {}
  const outdated = { object, reason: 'NotObserved', message: `is still marked ${phase}`, awaits: binderWork }
  if (!claimRef?.uid) return phase === 'Available' ? [] : [outdated]
  if (phase === 'Failed') return [{ object, reason: 'Failed', message: withDetail('could not be reclaimed', message), stuck: true }]
  const { namespace = '', name = '', uid } = claimRef
  if (phase !== 'Released') {
    const claim = await inquiry.get({ ...core('PersistentVolumeClaim'), namespace, name })
    return phase === 'Bound' && (claim === 'forbidden' || (claim !== 'absent' && claim.metadata.uid === uid)) ? [] : [outdated]
  }
  const released = `was released by the claim ${namespace}/${name}`
  if (policy === 'Retain')
    return [
      {
        object,
        reason: 'Released',
        message: `${released}. With the reclaim policy Retain, no claim binds it until its claimRef is removed`,
      },
    ]
  const driver = provisionerOf(volume)
  const stuck = isOverdue(inquiry, lastPhaseTransitionTime)
  return [
    { object, reason: 'Released', message: `${released}, and waits for ${driver} to delete it`, stuck, awaits: provisionerWork(driver) },
  ]
}

export const attachmentRule: Rule<VolumeAttachment> = async (inquiry, { metadata, spec, status }, object) => {
  if (status?.attached) return []
  const message = withDetail(`waits for ${spec.attacher} to attach its volume to ${spec.nodeName}`, status?.attachError?.message)
  const stuck = status?.attachError !== undefined || isOverdue(inquiry, metadata.creationTimestamp)
  return [{ object, reason: 'NotAttached', message, stuck, awaits: provisionerWork(spec.attacher) }]
}

/** The CSI volumes of a scheduled pod that are not attached to its node. */
export const podVolumesRule: Rule<Pod> = async (inquiry, pod, { namespace }) => {
  const found: Finding[] = []
  for (const name of new Set(claimNames(pod))) {
    const claim = await inquiry.get<PersistentVolumeClaim>({ ...core('PersistentVolumeClaim'), namespace, name })
    const volume =
      typeof claim === 'object' && claim.spec?.volumeName && (await inquiry.get<PersistentVolume>(volumeNamed(claim.spec.volumeName)))
    if (typeof volume !== 'object' || !volume.spec?.csi) continue
    const driver = await inquiry.get<CSIDriver>({ ...attachmentType, kind: 'CSIDriver', namespace: '', name: volume.spec.csi.driver })
    if (driver === 'absent' || (driver !== 'forbidden' && driver.spec.attachRequired !== false))
      found.push(...(await unattached(inquiry, volume, name, pod)))
  }
  return found
}

async function unattached(inquiry: Inquiry, volume: PersistentVolume, claim: string, pod: Pod): Promise<Finding[]> {
  const object = named(core('PersistentVolume'), volume)
  const all = (await inquiry.list<VolumeAttachment>(attachmentType, ''))?.filter(
    ({ spec }) => spec.source.persistentVolumeName === object.name,
  )
  if (!all) return []
  const own = all.find(({ spec }) => spec.nodeName === pod.spec?.nodeName)
  if (own) return inquiry.follow(attachmentType, own)
  const awaits = workOf('persistentvolume-attach-detach-controller', 'VolumeAttachment', 'Node', 'Pod')
  const other = volume.spec?.accessModes?.some((mode) => mode.endsWith('Many')) ? undefined : all[0]
  if (!other) return [{ object, reason: 'NotAttached', message: `is not attached to ${pod.spec?.nodeName} yet`, awaits }]
  const blockers = await inquiry.follow(attachmentType, other)
  for (const user of (await inquiry.list<Pod>(core('Pod'), pod.metadata.namespace ?? '')) ?? [])
    if (user.spec?.nodeName === other.spec.nodeName && !isPodTerminal(user) && claimNames(user).includes(claim))
      blockers.push({
        object: named(core('Pod'), user),
        reason: 'InUse',
        message: 'uses it there',
        blockers: await inquiry.follow(core('Pod'), user),
      })
  const message = `can be attached to only one node, which is ${other.spec.nodeName}`
  return [{ object, reason: 'NotAttached', message, blockers, awaits: blockers.length > 0 ? [] : awaits }]
}
