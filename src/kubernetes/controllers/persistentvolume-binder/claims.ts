/** Reconciles a PersistentVolumeClaim (pkg/controller/volume/persistentvolume syncUnboundClaim, syncBoundClaim). */
import { assert } from '../../../base/assert.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import { classOfClaim, findVolume, isVolumeOfClaim, selectedNodeAnnotation, volumeMismatchReason } from '../../api/volumes/matching.js'
import type { Informer } from '../../client/informer.js'
import { persistentVolumeClaims, pods } from '../../client/resources.js'
import { type Binder, bind, bindCompletedAnnotation, setClaimPhase } from './binding.js'
import { provision } from './provision.js'

export interface ClaimBinder extends Binder {
  readonly classes: Informer<StorageClass>
  /**
   * Claims to check again periodically, by queue key. The value is the UID and last event message of a claim that waits for its first
   * consumer, and '' for one that waits for a provisioner.
   */
  readonly waiting: Map<string, string>
}

const defaultAnnotations = ['storageclass.kubernetes.io/is-default-class', 'storageclass.beta.kubernetes.io/is-default-class']

/** `announced` is the claim's entry in `waiting` from its last reconcile. */
export async function syncClaim(binder: ClaimBinder, key: string, claim: PersistentVolumeClaim, announced?: string): Promise<void> {
  if (claim.metadata.annotations?.[bindCompletedAnnotation]) return syncBound(binder, key, claim)
  const { volumeName } = claim.spec ?? {}
  if (volumeName) return syncPrebound(binder, key, claim, binder.volumes.cache.get(volumeName))
  const storageClass = binder.classes.cache.get(classOfClaim(claim))
  const waits = storageClass?.volumeBindingMode === 'WaitForFirstConsumer'
  const volume = findVolume({ claim, volumes: binder.volumes.cache.list(), preBoundOnly: waits })
  if (volume) return bind(binder, key, volume, claim)
  if (await assignDefaultClass(binder, key, claim)) return
  const hasNode = claim.metadata.annotations?.[selectedNodeAnnotation] !== undefined
  if (waits && !hasNode) binder.waiting.set(key, await recordWaitEvent(binder, claim, announced))
  else if (classOfClaim(claim) === '')
    recordEvent(binder, claim, 'Normal', 'FailedBinding', 'no persistent volumes available for this claim and no storage class is set')
  else if ((await provision(binder, claim, storageClass)) === 'recheck') binder.waiting.set(key, '')
  await setClaimPhase(binder, key, claim, 'Pending')
}

/** Handles an unbound claim that requests a specific volume in spec.volumeName. */
async function syncPrebound(
  binder: ClaimBinder,
  key: string,
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
): Promise<void> {
  assert(claim.spec?.volumeName, 'a pre-bound claim names its volume')
  if (volume?.spec?.claimRef && !isVolumeOfClaim(volume, claim))
    recordEvent(binder, claim, 'Warning', 'FailedBinding', `volume "${volume.metadata.name}" already bound to a different claim.`)
  else if (volume) {
    const mismatch = volume.spec?.claimRef ? undefined : volumeMismatchReason(volume, claim)
    if (!mismatch) return bind(binder, key, volume, claim)
    recordEvent(binder, claim, 'Warning', 'VolumeMismatch', `Cannot bind to requested volume "${volume.metadata.name}": ${mismatch}`)
  }
  await setClaimPhase(binder, key, claim, 'Pending')
}

async function syncBound(binder: ClaimBinder, key: string, claim: PersistentVolumeClaim): Promise<void> {
  assert(claim.metadata.annotations?.[bindCompletedAnnotation], 'a bound claim has its annotation')
  const { volumeName } = claim.spec ?? {}
  const volume = volumeName ? binder.volumes.cache.get(volumeName) : undefined
  if (volume && (!volume.spec?.claimRef || volume.spec.claimRef.uid === claim.metadata.uid)) return bind(binder, key, volume, claim)
  const [reason, message] = volume
    ? ['ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly']
    : ['ClaimLost', `Bound claim has lost ${volumeName ? 'its' : 'reference to'} PersistentVolume. Data on the volume is lost!`]
  if (await setClaimPhase(binder, key, claim, 'Lost')) recordEvent(binder, claim, 'Warning', reason, message)
}

/** Assigns the default StorageClass to a claim that was created before one existed. Returns whether it did. */
async function assignDefaultClass({ kit, classes, claims }: ClaimBinder, key: string, claim: PersistentVolumeClaim): Promise<boolean> {
  if (claim.spec?.storageClassName !== undefined || classOfClaim(claim) !== '') return false
  const isDefault = ({ metadata }: StorageClass) => defaultAnnotations.some((name) => metadata.annotations?.[name] === 'true')
  const createdAt = ({ metadata }: StorageClass) => metadata.creationTimestamp ?? ''
  const defaults = classes.cache.list().filter(isDefault)
  const [newest] = defaults.sort((a, b) =>
    createdAt(a) === createdAt(b) ? (a.metadata.name < b.metadata.name ? -1 : 1) : createdAt(a) > createdAt(b) ? -1 : 1,
  )
  if (!newest) return false
  assert(
    defaults.every((one) => createdAt(one) <= createdAt(newest)),
    'the newest default class is chosen',
  )
  const spec = { ...claim.spec, storageClassName: newest.metadata.name }
  kit.writes.wrote(key, claims, await kit.client.update(persistentVolumeClaims, { ...claim, spec }))
  return true
}

async function recordWaitEvent(binder: ClaimBinder, claim: PersistentVolumeClaim, announced: string | undefined): Promise<string> {
  const { namespace = '', name, uid } = claim.metadata
  const { items } = await binder.kit.client.list(pods, { namespace, fieldSelector: 'spec.nodeName=' })
  const names = items.filter((pod) => !isPodTerminal(pod) && claimNames(pod).includes(name)).map(({ metadata }) => metadata.name)
  const [reason, message] =
    names.length === 0
      ? ['WaitForFirstConsumer', 'waiting for first consumer to be created before binding']
      : ['WaitForPodScheduled', `waiting for pod${names.length > 1 ? 's' : ''} ${names.join(',')} to be scheduled`]
  const entry = `${uid} ${message}`
  if (entry !== announced) recordEvent(binder, claim, 'Normal', reason, message)
  return entry
}

function recordEvent({ kit }: Binder, claim: PersistentVolumeClaim, type: 'Normal' | 'Warning', reason: string, message: string): void {
  kit.events.event(claim, type, reason, message)
}
