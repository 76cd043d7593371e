/**
 * Dynamic provisioning. The built-in provisioner creates hostPath volumes, as kube-controller-manager does with
 * --enable-hostpath-provisioner. For an external provisioner, the claim is only annotated.
 */
import type { PersistentVolume, PersistentVolumeClaim, VolumeNodeAffinity } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { boundByControllerAnnotation, classOfClaim, selectedNodeAnnotation } from '../../api/volumes/matching.js'
import { isPowerLossVolume } from '../../api/volumes/power-loss.js'
import { hostPathProvisioner, provisionedByAnnotation } from '../../api/volumes/provisioned.js'
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import type { Binder } from './binding.js'
import { powerLossRefusal, withPowerLoss } from './power-loss.js'

/** Keeps a PersistentVolume until its directory is removed. */
export const deletionFinalizer = 'kubernetes.io/pv-controller'
const provisionerAnnotations = ['volume.beta.kubernetes.io/storage-provisioner', 'volume.kubernetes.io/storage-provisioner']

export async function provision(binder: Binder, claim: PersistentVolumeClaim, storageClass: StorageClass | undefined): Promise<void> {
  const { kit } = binder
  const fail = (message: string) => kit.events.event(claim, 'Warning', 'ProvisioningFailed', message)
  if (!storageClass) return fail(`storageclass.storage.k8s.io "${classOfClaim(claim)}" not found`)
  const { provisioner } = storageClass
  const { volumeDirectory, localPathDirectory, nodeLocalVolumes } = kit.settings
  if (provisioner.startsWith('kubernetes.io/') && (provisioner !== hostPathProvisioner || !volumeDirectory))
    return fail(`no volume plugin matched name: ${provisioner}`)
  if (provisioner === hostPathProvisioner && claim.spec?.dataSource)
    return fail(`plugin "${provisioner}" is not a CSI plugin. Only CSI plugin can provision a claim with a datasource`)
  const annotated = await setProvisioner(binder, claim, provisioner)
  if (provisioner !== hostPathProvisioner) {
    const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`
    return kit.events.event(annotated, 'Normal', 'ExternalProvisioning', message)
  }
  if (storageClass.mountOptions?.length) {
    const options = `[${storageClass.mountOptions.join(' ')}]`
    return fail(
      `Mount options are not supported by the provisioner but StorageClass "${storageClass.metadata.name}" has mount options ${options}`,
    )
  }
  const node = nodeLocalVolumes ? annotated.metadata.annotations?.[selectedNodeAnnotation] : undefined
  if (nodeLocalVolumes && !node)
    return fail(
      `StorageClass "${storageClass.metadata.name}" needs volumeBindingMode WaitForFirstConsumer: a directory is on one host only`,
    )
  const refusal = checkParameters(binder, annotated, storageClass)
  if (refusal) return fail(`The parameter powerLoss of StorageClass "${storageClass.metadata.name}" ${refusal}`)
  const plain = volumeFor(annotated, storageClass, localPathDirectory ?? volumeDirectory ?? '', node)
  const volume = storageClass.parameters?.['powerLoss'] === 'true' ? withPowerLoss(plain) : plain
  try {
    await kit.client.create(persistentVolumes, volume)
  } catch (error) {
    // The name contains the claim's UID, so an earlier attempt created the volume.
    if (!isAlreadyExists(error)) throw error
    return
  }
  // Create the folder now. A snapshot restore treats a missing folder as lost data, even if no pod has used the volume. Errors are ignored,
  // because the kubelet tries again and reports them.
  if (kit.settings.createsVolumeFolders)
    await kit.volumeFolders?.create(volume.spec?.hostPath?.path ?? '', isPowerLossVolume(volume) ? 0o750 : 0o777).catch(() => {})
  kit.events.event(
    annotated,
    'Normal',
    'ProvisioningSucceeded',
    `Successfully provisioned volume ${volume.metadata.name} using ${provisioner}`,
  )
}

/** Warns of unknown parameters, and returns why `powerLoss` cannot be honoured. */
function checkParameters({ kit }: Binder, claim: PersistentVolumeClaim, { metadata, parameters = {} }: StorageClass): string | undefined {
  const { powerLoss = 'false', ...unknown } = parameters
  const names = Object.keys(unknown).join(', ')
  const warning = `StorageClass "${metadata.name}" has parameters without effect: ${names}. The provisioner knows only powerLoss`
  if (names) kit.events.event(claim, 'Warning', 'UnknownParameter', warning)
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

function volumeFor(
  claim: PersistentVolumeClaim,
  { metadata, reclaimPolicy = 'Delete' }: StorageClass,
  directory: string,
  node: string | undefined,
): PersistentVolume {
  const { uid = '', name, namespace, resourceVersion } = claim.metadata
  const volumeName = `pvc-${uid}`
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: volumeName,
      annotations: { [boundByControllerAnnotation]: 'yes', [provisionedByAnnotation]: hostPathProvisioner },
      ...(reclaimPolicy === 'Delete' ? { finalizers: [deletionFinalizer] } : {}),
    },
    spec: {
      accessModes: claim.spec?.accessModes,
      capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid, resourceVersion },
      hostPath: { path: `${directory}/${volumeName}`, type: 'DirectoryOrCreate' },
      ...(node ? { nodeAffinity: affinityTo(node) } : {}),
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: metadata.name,
      volumeMode: claim.spec?.volumeMode,
    },
  }
}

function affinityTo(node: string): VolumeNodeAffinity {
  return { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }] } }
}
