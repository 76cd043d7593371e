/**
 * Dynamic provisioning. The built-in provisioner creates hostPath volumes, as kube-controller-manager does with
 * --enable-hostpath-provisioner. It also serves the classes of stand-in.ts. For any other provisioner, the claim is only annotated.
 */
import { assert } from '../../../base/assert.js'
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumeSpec } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { boundByControllerAnnotation, classOfClaim, selectedNodeAnnotation } from '../../api/volumes/matching.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import { hostPathProvisioner, provisionedByAnnotation, provisionedForAnnotation } from '../../api/volumes/provisioned.js'
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import type { Binder } from './binding.js'
import { powerLossRefusal, withPowerLoss } from './power-loss.js'
import { canStandIn, findRealProvisioner, traitsOf, type VolumeTraits } from './stand-in.js'

/** Keeps a PersistentVolume until its directory is removed. */
export const deletionFinalizer = 'kubernetes.io/pv-controller'
const provisionerAnnotations = ['volume.beta.kubernetes.io/storage-provisioner', 'volume.kubernetes.io/storage-provisioner']

/** A local volume must have a node affinity, even if all nodes share it. */
const anyNode = {
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' as const }] }] },
}

const builtInTraits: VolumeTraits = { warnings: [], parameters: [] }

const fail = ({ kit }: Binder, claim: PersistentVolumeClaim, message: string): undefined =>
  void kit.events.event(claim, 'Warning', 'ProvisioningFailed', message)

/** Resolves with 'recheck' if the outcome depends on whether the real provisioner is installed, which no watch reports. */
export async function provision(
  binder: Binder,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
): Promise<'recheck' | undefined> {
  const hasNode = claim.metadata.annotations?.[selectedNodeAnnotation] !== undefined
  assert(!claim.spec?.volumeName && classOfClaim(claim) !== '', 'a volume is provisioned only for an unbound claim with a class')
  assert(hasNode || storageClass?.volumeBindingMode !== 'WaitForFirstConsumer', 'delayed binding waits for the scheduler')
  if (!storageClass) return fail(binder, claim, `storageclass.storage.k8s.io "${classOfClaim(claim)}" not found`)
  const { provisioner, metadata, mountOptions = [] } = storageClass
  const { volumeDirectory } = binder.kit.settings
  if (volumeDirectory && canStandIn(storageClass)) return standIn(binder, claim, storageClass)
  if (!provisioner.startsWith('kubernetes.io/')) {
    await leaveTo(binder, claim, provisioner)
    return undefined
  }
  if (provisioner !== hostPathProvisioner || !volumeDirectory) return fail(binder, claim, `no volume plugin matched name: ${provisioner}`)
  if (claim.spec?.dataSource)
    return fail(binder, claim, `plugin "${provisioner}" is not a CSI plugin. Only CSI plugin can provision a claim with a datasource`)
  const annotated = await setProvisioner(binder, claim, provisioner)
  if (mountOptions.length === 0) return createVolume(binder, annotated, storageClass, builtInTraits)
  const has = `StorageClass "${metadata.name}" has mount options [${mountOptions.join(' ')}]`
  return fail(binder, claim, `Mount options are not supported by the provisioner but ${has}`)
}

async function leaveTo(binder: Binder, claim: PersistentVolumeClaim, provisioner: string, detail = ''): Promise<void> {
  const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`
  binder.kit.events.event(await setProvisioner(binder, claim, provisioner), 'Normal', 'ExternalProvisioning', message + detail)
}

/** Both provisioners name the volume after the claim's UID, so even a real one that starts at this moment cannot add a second. */
async function standIn(binder: Binder, claim: PersistentVolumeClaim, storageClass: StorageClass): Promise<'recheck' | undefined> {
  const { provisioner } = storageClass
  const real = await findRealProvisioner(binder, claim, provisioner)
  if (real && !real.failure) {
    await leaveTo(binder, claim, provisioner, ` The provisioner is ${real.object}.`)
    return 'recheck'
  }
  const traits = traitsOf(claim, storageClass)
  if (traits.refusal) {
    fail(binder, claim, traits.refusal)
    return 'recheck'
  }
  const replaced = real ? [`${real.object} cannot start (${real.failure}), so the built-in provisioner stands in for ${provisioner}`] : []
  const annotated = await setProvisioner(binder, claim, hostPathProvisioner)
  return createVolume(binder, annotated, storageClass, { ...traits, warnings: [...replaced, ...traits.warnings] })
}

async function createVolume(
  binder: Binder,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  traits: VolumeTraits,
): Promise<undefined> {
  const { kit } = binder
  const { volumeDirectory = '', localPathDirectory, nodeLocalVolumes } = kit.settings
  const { provisioner, metadata, parameters } = storageClass
  const node = claim.metadata.annotations?.[selectedNodeAnnotation]
  const ofClass = `StorageClass "${metadata.name}"`
  if (nodeLocalVolumes && !node)
    return fail(binder, claim, `${ofClass} needs volumeBindingMode WaitForFirstConsumer: a directory is on one host only`)
  const refusal = checkParameters(binder, claim, storageClass, traits)
  if (refusal) return fail(binder, claim, `The parameter powerLoss of ${ofClass} ${refusal}`)
  const path = `${localPathDirectory ?? volumeDirectory}/${volumeNameOf(claim)}`
  const plain = volumeFor(claim, storageClass, {
    ...(traits.isLocal ? { local: { path }, nodeAffinity: anyNode } : { hostPath: { path, type: 'DirectoryOrCreate' } }),
    ...(node && (await affinityTo(binder, node, traits))),
  })
  const volume = parameters?.['powerLoss'] === 'true' ? withPowerLoss(plain) : plain
  assert(!nodeLocalVolumes || volume.spec?.nodeAffinity, "a directory on one host is tied to that host's node")
  try {
    await kit.client.create(persistentVolumes, volume)
  } catch (error) {
    // The name contains the claim's UID, so an earlier attempt created the volume.
    if (!isAlreadyExists(error)) throw error
    return
  }
  // Create the folder now. A snapshot restore treats a missing folder as lost data, even if no pod has used the volume. Errors are ignored,
  // because the kubelet tries again and reports them.
  if (kit.settings.createsVolumeFolders) await kit.volumeFolders?.create(path, isPowerLossVolume(volume) ? 0o750 : 0o777).catch(() => {})
  for (const warning of traits.warnings) kit.events.event(claim, 'Warning', 'ProvisionerStandIn', warning)
  const using = provisioner === hostPathProvisioner ? provisioner : `${hostPathProvisioner} in place of ${provisioner}`
  kit.events.event(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${volume.metadata.name} using ${using}`)
}

/** Warns of unknown parameters, and returns why `powerLoss` cannot be honoured. */
function checkParameters(
  { kit }: Binder,
  claim: PersistentVolumeClaim,
  { metadata, parameters = {} }: StorageClass,
  traits: VolumeTraits,
): string | undefined {
  const { powerLoss = 'false' } = parameters
  const known = [...traits.parameters, 'powerLoss']
  const unknown = Object.keys(parameters).filter((name) => !known.includes(name))
  const warning = `StorageClass "${metadata.name}" has parameters without effect: ${unknown.join(', ')}`
  if (unknown.length > 0)
    kit.events.event(claim, 'Warning', 'UnknownParameter', `${warning}. The provisioner knows only ${known.join(' and ')}`)
  if (powerLoss === 'false') return undefined
  if (powerLoss !== 'true') return `is "${powerLoss}", but must be "true" or "false"`
  return kit.settings.powerLossObstacle ?? powerLossRefusal(claim)
}

/** Annotates the claim with its provisioner, which signals an external provisioner to act. */
async function setProvisioner({ kit, claims }: Binder, claim: PersistentVolumeClaim, provisioner: string): Promise<PersistentVolumeClaim> {
  const { annotations = {} } = claim.metadata
  if (provisionerAnnotations.every((name) => annotations[name] === provisioner)) return claim
  const added = Object.fromEntries(provisionerAnnotations.map((name) => [name, provisioner]))
  const metadata = { ...claim.metadata, annotations: { ...annotations, ...added } }
  const written = await kit.client.update(persistentVolumeClaims, { ...claim, metadata })
  kit.writes.wrote(`claim ${claim.metadata.namespace}/${claim.metadata.name}`, claims, written)
  return written
}

const volumeNameOf = ({ metadata }: PersistentVolumeClaim): string => `pvc-${metadata.uid ?? ''}`

function volumeFor(
  claim: PersistentVolumeClaim,
  { metadata, provisioner, reclaimPolicy = 'Delete' }: StorageClass,
  place: PersistentVolumeSpec,
): PersistentVolume {
  const { uid = '', name, namespace, resourceVersion } = claim.metadata
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: volumeNameOf(claim),
      annotations: {
        [boundByControllerAnnotation]: 'yes',
        [provisionedByAnnotation]: hostPathProvisioner,
        ...(provisioner !== hostPathProvisioner && { [provisionedForAnnotation]: provisioner }),
      },
      ...(reclaimPolicy === 'Delete' ? { finalizers: [deletionFinalizer] } : {}),
    },
    spec: {
      accessModes: claim.spec?.accessModes,
      capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid, resourceVersion },
      ...place,
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: metadata.name,
      volumeMode: claim.spec?.volumeMode,
    },
  }
}

/** With several hosts, a volume is tied to its node whatever the class asks for. */
async function affinityTo({ kit }: Binder, node: string, { affinityKey }: VolumeTraits): Promise<PersistentVolumeSpec> {
  const only = (key: string, value: string): PersistentVolumeSpec => ({
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }] } },
  })
  if (kit.settings.nodeLocalVolumes) return only('kubernetes.io/hostname', node)
  if (!affinityKey) return {}
  const { items } = await kit.client.list(nodes, { fieldSelector: `metadata.name=${node}` })
  return only(affinityKey, items[0]?.metadata.labels?.[affinityKey] ?? node)
}
