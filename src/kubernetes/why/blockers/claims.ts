/** Why a PersistentVolumeClaim is not bound. */
import { matchesLabels } from '../../api/meta/labels.js'
import { queryOf } from '../../api/scheduling/pod-info.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { classOfClaim, classOfVolume, isVolumeOfClaim, selectedNodeAnnotation, volumeMismatchReason } from '../../api/volumes/matching.js'
import {
  core,
  type Finding,
  followAll,
  type Inquiry,
  isActive,
  isOverdue,
  lastEvent,
  listed,
  missing,
  named,
  type Rule,
  withDetail,
} from './inquiry.js'
import { binderWork, claimUsers, provisionerWork, volumeNamed } from './volumes.js'

const classType = { group: 'storage.k8s.io', kind: 'StorageClass' }
const noProvisioner = 'kubernetes.io/no-provisioner'

export const claimRule: Rule<PersistentVolumeClaim> = async (inquiry, claim, object) => {
  if (claim.status?.phase === 'Bound') return []
  const event = await lastEvent(inquiry, claim, /Provisioning|^FailedBinding$|^VolumeMismatch$|^Claim(Lost|Misbound)$/)
  const hasFailed = event?.type === 'Warning' || event?.reason === 'FailedBinding'
  const stuck = hasFailed || isOverdue(inquiry, event?.metadata.creationTimestamp)
  const unbound = { object, reason: 'Unbound', message: withDetail('is not bound', event?.message), stuck }
  return [await (claim.spec?.volumeName ? byName(inquiry, claim, unbound) : byClass(inquiry, claim, unbound, event?.message))]
}

const bindable = ({ object, reason }: Finding): Finding => ({
  object,
  reason,
  message: 'is not bound yet, although a volume fits',
  awaits: binderWork,
})

/** For a claim that names its volume. */
async function byName(inquiry: Inquiry, claim: PersistentVolumeClaim, unbound: Finding): Promise<Finding> {
  const name = volumeNamed(claim.spec?.volumeName ?? '')
  const volume = await inquiry.get<PersistentVolume>(name)
  if (volume === 'forbidden') return unbound
  const blockers = volume === 'absent' ? [missing(name)] : misfit(volume, claim)
  return blockers.length > 0 ? { ...unbound, blockers } : bindable(unbound)
}

async function byClass(inquiry: Inquiry, claim: PersistentVolumeClaim, unbound: Finding, reported: string | undefined): Promise<Finding> {
  const volumes = await inquiry.list<PersistentVolume>(core('PersistentVolume'), '')
  const candidates = candidatesFor(claim, volumes ?? [])
  const fitting = candidates.filter((volume) => misfit(volume, claim).length === 0)
  const className = { ...classType, namespace: '', name: classOfClaim(claim) }
  const found = className.name ? await inquiry.get<StorageClass>(className) : undefined
  if (found === 'forbidden') return unbound
  const { provisioner = noProvisioner, volumeBindingMode = 'Immediate' } = typeof found === 'object' ? found : {}
  if (provisioner === noProvisioner && volumes && fitting.length === 0) {
    // A claim can bind to an existing volume of a class that has no object. If there is such a volume, that was the intention.
    const lacksClass = found === 'absent' && !volumes.some((volume) => classOfVolume(volume) === className.name)
    const cause = className.name ? 'it has no StorageClass that provisions one' : await withoutClass(inquiry, claim)
    const message = `is not bound: no PersistentVolume fits, and ${cause}${reported ? `. The controller reported: ${reported}` : ''}`
    const field = 'spec.storageClassName'
    const misfits = candidates.flatMap((volume) => misfit(volume, claim))
    return { ...unbound, message, field, stuck: true, blockers: lacksClass ? [missing(className), ...misfits] : misfits }
  }
  const { annotations = {} } = claim.metadata
  if (volumeBindingMode === 'WaitForFirstConsumer' && !annotations[selectedNodeAnnotation])
    return fitting.some((volume) => isVolumeOfClaim(volume, claim)) ? bindable(unbound) : firstConsumer(inquiry, unbound)
  const chosen = annotations['volume.kubernetes.io/storage-provisioner']
  if (chosen) return { ...unbound, awaits: provisionerWork(chosen) }
  return fitting.length > 0 ? bindable(unbound) : { ...unbound, awaits: binderWork }
}

/** An empty class is not the same as none: only a claim without the field gets the default. */
async function withoutClass(inquiry: Inquiry, { spec }: PersistentVolumeClaim): Promise<string> {
  const classes = await inquiry.list<StorageClass>(classType, '', 'hint')
  const fallback = classes?.find(({ metadata }) => metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true')
  if (spec?.storageClassName !== '')
    return `it has no spec.storageClassName${classes && !fallback ? ', while no StorageClass is the default' : ''}`
  const remedy = fallback ? ` (leave the field out to get the default StorageClass ${fallback.metadata.name})` : ''
  return `its spec.storageClassName is "", which turns provisioning off${remedy}`
}

async function firstConsumer(inquiry: Inquiry, { object }: Finding): Promise<Finding> {
  const users = await claimUsers(inquiry, object)
  const active = users.filter(isActive)
  // The scheduler gives a pod its node only after it has chosen one for the pod's claims.
  if (active.length > 0 && active.every(({ spec }) => spec?.nodeName)) {
    const pods = listed(active.map(({ metadata }) => metadata.name))
    const message = `is not bound: its StorageClass waits for the scheduler to choose a node, but Pod ${pods} sets spec.nodeName, which bypasses the scheduler`
    return { object, reason: 'SchedulerBypassed', message, stuck: true }
  }
  const blockers = await followAll(inquiry, core('Pod'), users)
  return { object, reason: 'WaitForFirstConsumer', message: 'is not bound until a pod that uses it is scheduled', blockers }
}

const isTaken = (volume: PersistentVolume, claim: PersistentVolumeClaim): boolean =>
  volume.spec?.claimRef !== undefined && !isVolumeOfClaim(volume, claim)

/** The volumes that the claim may be meant for. A volume without a class is often meant for a claim with one, and the reverse. */
function candidatesFor(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]): PersistentVolume[] {
  const ofClass = volumes.filter((volume) => classOfVolume(volume) === classOfClaim(claim))
  const similar = ofClass.length > 0 ? ofClass : volumes.filter((volume) => !classOfVolume(volume) || !classOfClaim(claim))
  return similar.filter((volume) => !isTaken(volume, claim) || !volumeMismatchReason(volume, claim))
}

/** Empty if the volume fits. */
function misfit(volume: PersistentVolume, claim: PersistentVolumeClaim): Finding[] {
  const reason = isTaken(volume, claim) ? reservationOf(volume) : mismatchOf(volume, claim)
  return reason ? [{ object: named(core('PersistentVolume'), volume), reason: 'VolumeMismatch', message: `does not fit: ${reason}` }] : []
}

function reservationOf({ spec, status }: PersistentVolume): string {
  const holder = status?.phase === 'Released' ? 'the deleted claim' : 'the claim'
  return `it is ${status?.phase}, and its claimRef reserves it for ${holder} ${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`
}

function mismatchOf(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const { selector, volumeName } = claim.spec ?? {}
  const isSelected = !selector || volumeName || volume.spec?.claimRef || matchesLabels(queryOf(selector), volume.metadata.labels)
  return volumeMismatchReason(volume, claim) ?? (isSelected ? undefined : "the claim's selector does not match its labels")
}
