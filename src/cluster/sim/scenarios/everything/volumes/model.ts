/** Predicts what becomes of a claim and its volume. It follows the manual, and calls no code of the binder. */
import { Quantity } from '../../../../../kubernetes/api/meta/quantity.js'
import * as names from './draw.js'
import { builtIn, type Life, localPath, minikube } from './draw.js'
import type { Presence } from './installations.js'

interface ClaimSummary {
  readonly phase?: string | undefined
  readonly class?: string | undefined
  /** The provisioner that its annotation asks for a volume. */
  readonly provisioner?: string | undefined
  /** Whether the binder has chosen its volume. */
  readonly isChosen: boolean
  readonly capacity?: string | undefined
  readonly modes?: string | undefined
  readonly attributes?: string | undefined
}

export interface VolumeSummary {
  readonly phase?: string | undefined
  /** Its claimRef: 'bound' to this claim's uid, or 'reserved' by a name. */
  readonly reference?: 'bound' | 'reserved' | undefined
  readonly isChosen: boolean
  readonly policy?: string | undefined
  /** Whether it has the finalizer that waits for the removal of its folder. */
  readonly isHeld: boolean
  readonly capacity?: string | undefined
  /** Of a provisioned volume: its type, its node affinity, its class's provisioner and whether it loses data with the power. */
  readonly traits?: string | undefined
}

export interface Summary {
  readonly claim?: ClaimSummary | undefined
  readonly volume?: VolumeSummary | undefined
  readonly spare?: VolumeSummary | undefined
  /** The mode of the volume's folder, if that exists. */
  readonly folder?: number | undefined
  /** The reasons of the distinct Events of the claim and the volume. */
  readonly events: readonly string[]
}

/** The mode of the folders that the scenario creates for its own volumes. */
export const ownFolderMode = 0o700

const exceeds = (a = '0', b = '0'): boolean => Quantity.parse(a).cmp(Quantity.parse(b)) > 0
const isShared = ({ claim }: Life): boolean => claim.spec?.accessModes?.[0] === 'ReadWriteMany'

/** The state once the claim has been created. */
export function afterCreation(life: Life, presence: Presence): Summary {
  const { name, claim, volume } = life
  const { storageClassName, volumeName, volumeMode, selector } = claim.spec ?? {}
  const { claimRef, persistentVolumeReclaimPolicy: policy = 'Retain', capacity, hostPath } = volume?.spec ?? {}
  const free: VolumeSummary | undefined = volume && {
    phase: 'Available',
    reference: claimRef && 'reserved',
    isChosen: false,
    policy,
    isHeld: false,
    capacity: capacity?.['storage'],
  }
  const pending = (...events: string[]): Summary => ({
    claim: { phase: 'Pending', class: storageClassName, isChosen: false },
    volume: free,
    folder: hostPath && ownFolderMode,
    events,
  })
  const waits = life.class?.volumeBindingMode === 'WaitForFirstConsumer'
  const isAnyClaims = volume?.spec?.storageClassName === storageClassName && (volumeName || (!waits && !selector))
  if (free && (claimRef ? claimRef.name === name && !volumeMode : isAnyClaims)) {
    const size = volume?.metadata.annotations?.[names.preResize] ?? free.capacity
    const attributes = volume?.spec?.volumeAttributesClassName
    return {
      ...pending(),
      claim: { phase: 'Bound', class: storageClassName, isChosen: !volumeName, capacity: size, modes: 'ReadWriteOnce', attributes },
      volume: { ...free, phase: 'Bound', reference: 'bound', isChosen: !claimRef },
    }
  }
  if (volumeName) return volume ? pending(claimRef ? 'FailedBinding' : 'VolumeMismatch') : pending()
  if (!storageClassName) return pending('FailedBinding')
  if (waits && !claim.metadata.annotations?.[names.selectedNode])
    return pending(life.hasPod ? 'WaitForPodScheduled' : 'WaitForFirstConsumer')
  return afterProvisioning(life, presence, pending())
}

function afterProvisioning(life: Life, presence: Presence, pending: Summary): Summary {
  const { provisioner = 'kubernetes.io/none', metadata, mountOptions, parameters = {}, reclaimPolicy: policy = 'Delete' } = life.class ?? {}
  const { volumeMode, dataSource, selector, resources, accessModes } = life.claim.spec ?? {}
  const ended = (asked: string | undefined, ...events: string[]): Summary => ({
    ...pending,
    claim: pending.claim && { ...pending.claim, provisioner: asked },
    events,
  })
  const standsIn = [localPath, minikube].includes(provisioner) && !metadata?.annotations?.[names.leftAlone]
  if (standsIn ? presence === 'present' : !provisioner.startsWith('kubernetes.io/')) return ended(provisioner, 'ExternalProvisioning')
  const isLocalPath = provisioner === localPath
  const asked = life.claim.metadata.annotations?.['volumeType'] ?? metadata?.annotations?.['defaultVolumeType']
  const type = isLocalPath && asked ? asked.toLowerCase() : 'hostPath'
  const isRefused = standsIn ? volumeMode || type === 'other' || (isLocalPath && selector) : provisioner !== builtIn
  if (isRefused || dataSource) return ended(undefined, 'ProvisioningFailed')
  if (mountOptions && !standsIn) return ended(builtIn, 'ProvisioningFailed')
  const { powerLoss = 'false', nodeAffinityKey } = parameters
  const request = resources?.requests?.['storage']
  const unknown = nodeAffinityKey && !isLocalPath ? ['UnknownParameter'] : []
  const suitsDisk = powerLoss === 'true' && !volumeMode && !isShared(life) && !exceeds(request, '1Ti')
  if (powerLoss !== 'false' && !suitsDisk) return ended(builtIn, ...unknown, 'ProvisioningFailed')
  const isTied = isLocalPath && life.claim.metadata.annotations?.[names.selectedNode] && !isShared(life)
  const affinity = isTied ? `${nodeAffinityKey ?? 'kubernetes.io/hostname'}=node-1` : type === 'local' ? 'kubernetes.io/hostname=' : ''
  const warnings = [presence === 'broken', mountOptions, isLocalPath && !isTied, metadata?.annotations?.['userPattern']].filter(Boolean)
  const capacity = suitsDisk && exceeds('16Mi', request) ? '16Mi' : request
  const traits = [type, affinity, standsIn ? provisioner : '', suitsDisk].join()
  return {
    claim: { phase: 'Bound', class: life.name, provisioner: builtIn, isChosen: true, capacity, modes: accessModes?.join() },
    volume: { phase: 'Bound', reference: 'bound', isChosen: true, policy, isHeld: policy === 'Delete', capacity, traits },
    folder: suitsDisk ? 0o750 : 0o777,
    events: [...unknown, ...warnings.map(() => 'ProvisionerStandIn'), 'ProvisioningSucceeded'],
  }
}

/** The state once the claim's class has become the default, or a user has changed its bound volume. */
export function afterSequel(life: Life, before: Summary): Summary {
  const { claim, volume, events } = before
  if (claim && claim.class === undefined) {
    const classed = afterCreation(
      { ...life, claim: { ...life.claim, spec: { ...life.claim.spec, storageClassName: life.name } } },
      'absent',
    )
    return { ...classed, events: [...events, ...classed.events] }
  }
  if (claim?.phase !== 'Bound' || !volume) return before
  const lost = { ...claim, phase: 'Lost', capacity: undefined, modes: undefined, attributes: undefined }
  const spare = { phase: 'Available', isChosen: false, policy: 'Delete', isHeld: false, capacity: '1Gi' }
  const policy = volume.policy === 'Retain' ? 'Delete' : 'Retain'
  switch (life.sequel) {
    case 'removed':
      return { ...before, claim: lost, volume: undefined, events: [...events, 'ClaimLost'] }
    case 'unbound':
      return { ...before, volume: { ...volume, isChosen: true } }
    case 'taken':
      return {
        ...before,
        claim: lost,
        volume: { ...volume, phase: 'Available', reference: 'reserved' },
        events: [...events, 'ClaimMisbound'],
      }
    case 'other policy':
      return { ...before, volume: { ...volume, policy, isHeld: policy === 'Delete' && !life.volume } }
    case 'grown':
      return { ...before, claim: { ...claim, modes: 'ReadWriteOnce,ReadWriteMany' }, volume: { ...volume, capacity: '3Ti' } }
    case 'spare':
      return { ...before, spare: { ...spare, reference: 'reserved' } }
    case 'bound spare':
      return { ...before, spare }
    case 'provisioned spare':
      return { ...before, spare: { ...spare, phase: 'Released', reference: 'bound' } }
    default:
      return before
  }
}

/** The state once the claim has been deleted. Only a folder that the provisioner has created may be removed. */
export function afterDeletion(life: Life, before: Summary, isBusy: boolean): Summary {
  const { volume, events } = before
  const unclaimed = { ...before, claim: undefined }
  if (volume?.reference !== 'bound') return unclaimed
  const { metadata, spec } = life.volume ?? {}
  const annotations = metadata?.annotations ?? {}
  const failed = (reason: string): Summary => ({ ...unclaimed, volume: { ...volume, phase: 'Failed' }, events: [...events, reason] })
  const isOthers = spec?.csi || names.provisionedBy in annotations || names.migratedTo in annotations
  if (volume.policy === 'Retain' || isOthers) return { ...unclaimed, volume: { ...volume, phase: 'Released' } }
  if (volume.policy === 'Recycle') return failed('VolumeFailedRecycle')
  if (spec ? !spec.hostPath?.path.startsWith('/tmp/') : isBusy) return failed('VolumeFailedDelete')
  return { ...unclaimed, volume: undefined, folder: spec && before.folder }
}
