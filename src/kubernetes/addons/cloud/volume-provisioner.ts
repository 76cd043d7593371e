/** Creates disks for claims and deletes those of released volumes, as CSI's external-provisioner does. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { messageOf } from '../../../base/errors.js'
import type { NodeSelectorTerm, PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import { classOfClaim, selectedNodeAnnotation } from '../../api/volumes/matching.js'
import { referenceTo } from '../../client/events.js'
import * as api from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../../controllers/framework/controller.js'
import { enqueueKeys } from '../../controllers/framework/enqueue.js'
import { addFinalizer, removeFinalizer } from '../../controllers/framework/finalizers.js'
import { diskFinalizer } from './markers.js'
import type { Disks } from './provider.js'

const provisionedBy = 'pv.kubernetes.io/provisioned-by'
const retryMs = 5_000
const volumeNameOf = ({ metadata }: PersistentVolumeClaim): string => `pvc-${metadata.uid}`

export const volumeProvisioner = (disks: Disks): Controller => ({
  name: 'cloud-volume-provisioner',
  start(kit) {
    const claims = kit.watch(api.persistentVolumeClaims)
    const volumes = kit.watch(api.persistentVolumes)
    const attachments = kit.watch(api.volumeAttachments, { indexes: { source: ({ spec }) => [spec.source.persistentVolumeName ?? ''] } })
    // Only the keys of claims contain a slash, so both kinds can share the queue.
    claims.addHandler(enqueueSelf(kit.queue))
    volumes.addHandler(enqueueSelf(kit.queue))
    enqueueKeys(kit, attachments, ({ spec }) => [spec.source.persistentVolumeName ?? ''])
    return async (key, kit) => {
      const volume = volumes.cache.get(key)
      if (volume?.metadata.annotations?.[provisionedBy] === disks.driver && volume.status?.phase === 'Bound')
        await restoreDisk(kit, disks, volume.spec?.csi?.volumeHandle ?? '')
      if (volume?.spec?.csi?.driver === disks.driver && attachments.cache.byIndex('source', key).length === 0)
        await reclaim(kit, disks, volume)
      const claim = claims.cache.get(key)
      if (claim?.metadata.annotations?.['volume.kubernetes.io/storage-provisioner'] !== disks.driver) return undefined
      if (claim.spec?.volumeName || claim.metadata.deletionTimestamp || volumes.cache.get(volumeNameOf(claim))) return undefined
      try {
        kit.writes.wrote(key, volumes, await provision(kit, disks, claim))
        kit.events.event(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${volumeNameOf(claim)}`)
        return undefined
      } catch (error) {
        const message = `failed to provision volume with StorageClass "${classOfClaim(claim)}": ${messageOf(error)}`
        kit.events.event(claim, 'Warning', 'ProvisioningFailed', message)
        return { requeueAfterMs: retryMs }
      }
    }
  },
})

/** A reset can bring back a volume whose disk has been deleted. It gets an empty one. */
export async function restoreDisk({ context }: ControllerKit, disks: Disks, disk: string): Promise<void> {
  if (context.resets.state.phase === 'restarted') await disks.create(disk)
}

async function provision(kit: ControllerKit, disks: Disks, claim: PersistentVolumeClaim): Promise<PersistentVolume> {
  const storageClass = await kit.client.get(api.storageClasses, classOfClaim(claim))
  const unsupported = unsupportedFields(claim, storageClass)
  if (unsupported.length > 0) throw new Error(`cloud disks do not support ${unsupported.join(', ')}`)
  const nodeSelectorTerms = await topologyOf(kit, claim, storageClass)
  const name = volumeNameOf(claim)
  await disks.create(name)
  return kit.client.create(api.persistentVolumes, {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [provisionedBy]: disks.driver }, finalizers: [diskFinalizer] },
    spec: {
      accessModes: claim.spec?.accessModes,
      capacity: { storage: claim.spec?.resources?.requests?.['storage'] ?? '0' },
      claimRef: referenceTo(claim),
      csi: { driver: disks.driver, volumeHandle: name },
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy,
      storageClassName: storageClass.metadata.name,
      ...(nodeSelectorTerms.length > 0 ? { nodeAffinity: { required: { nodeSelectorTerms } } } : {}),
    },
  })
}

function unsupportedFields(
  { spec = {} }: PersistentVolumeClaim,
  { parameters = {}, mountOptions, allowVolumeExpansion }: StorageClass,
): string[] {
  const fields = {
    'volumeMode Block': spec.volumeMode === 'Block',
    dataSource: spec.dataSource ?? spec.dataSourceRef,
    selector: spec.selector,
    volumeAttributesClassName: spec.volumeAttributesClassName,
    mountOptions: mountOptions?.length,
    allowVolumeExpansion,
  }
  const unknown = Object.entries(parameters).filter(([name, value]) => name !== 'zonal' || (value !== 'true' && value !== 'false'))
  return [
    ...Object.entries(fields).flatMap(([name, isSet]) => (isSet ? [name] : [])),
    ...unknown.map(([name, value]) => `parameter ${name}=${value}`),
  ]
}

/** The nodes that can attach the disk. No terms: all of them. */
async function topologyOf(
  { client }: ControllerKit,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
): Promise<NodeSelectorTerm[]> {
  if (storageClass.parameters?.['zonal'] !== 'true')
    return (storageClass.allowedTopologies ?? []).map(({ matchLabelExpressions = [] }) => ({
      matchExpressions: matchLabelExpressions.map(({ key, values }) => ({ key, operator: 'In', values })),
    }))
  const node = claim.metadata.annotations?.[selectedNodeAnnotation]
  if (!node) throw new Error('zonal disks need volumeBindingMode WaitForFirstConsumer')
  const zone = (await client.get(api.nodes, node)).metadata.labels?.[zoneLabel]
  if (!zone) throw new Error(`node "${node}" has no zone`)
  return [{ matchExpressions: [{ key: zoneLabel, operator: 'In', values: [zone] }] }]
}

/** Deletes the volume first and the disk second. The precondition keeps a stale cache from destroying a disk that is wanted again. */
async function reclaim(kit: ControllerKit, disks: Disks, volume: PersistentVolume): Promise<void> {
  const { name, resourceVersion = '', deletionTimestamp, finalizers = [] } = volume.metadata
  const isUnwanted = volume.status?.phase === 'Released' && volume.spec?.persistentVolumeReclaimPolicy === 'Delete'
  if (!deletionTimestamp) {
    if (volume.metadata.annotations?.[provisionedBy] !== disks.driver) return
    if (!finalizers.includes(diskFinalizer)) await addFinalizer(kit, api.persistentVolumes, volume, diskFinalizer)
    else if (isUnwanted) await kit.client.delete(api.persistentVolumes, name, { preconditions: { resourceVersion } })
  } else if (volume.status?.phase !== 'Bound' && finalizers.includes(diskFinalizer)) {
    if (isUnwanted) await disks.delete(volume.spec?.csi?.volumeHandle ?? '')
    await removeFinalizer(kit, api.persistentVolumes, volume, diskFinalizer)
  }
}
