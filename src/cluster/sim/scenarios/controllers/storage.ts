/** Tasks for the volume and device controllers. */
import { attachmentName, cloudDiskDriver } from '../../../../kubernetes/api/volumes/attachment.js'
import * as api from '../../../../kubernetes/client/resources.js'
import { template, type User } from './user.js'

const requesting = (storage: string) => ({ resources: { requests: { storage } } })

async function ephemeralVolume(user: User): Promise<void> {
  await user.create(api.storageClasses, 'growing', {
    provisioner: 'kubernetes.io/host-path',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  })
  const spec = { storageClassName: 'growing', accessModes: ['ReadWriteOncePod'], ...requesting('1Gi') }
  await user.create(api.pods, 'scratch', {
    spec: template('scratch', { volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec } } }] }).spec,
  })
  await user.expect(api.pods, 'scratch', 'is scheduled', (pod) => pod.spec?.nodeName)
  await user.patch(api.persistentVolumeClaims, 'scratch-data', { spec: requesting('2Gi') })
  await user.expect(api.persistentVolumeClaims, 'scratch-data', 'is expanded', ({ status }) => status?.capacity?.['storage'] === '2Gi')
  await user.delete(api.pods, 'scratch')
  await user.expectGone(api.persistentVolumeClaims, 'scratch-data')
  await user.expectList(api.persistentVolumes, '', 'none of the class left', (all) =>
    all.every((one) => one.spec?.storageClassName !== 'growing'),
  )
}

/** The task acts as the volume's attacher. */
async function attachedVolume(user: User): Promise<void> {
  const csi = { driver: cloudDiskDriver, volumeHandle: 'disk' }
  const attachment = attachmentName(csi, 'node-1')
  const common = { storageClassName: '', accessModes: ['ReadWriteOnce'] }
  await user.create(api.persistentVolumes, 'disk', { spec: { ...common, csi, capacity: { storage: '1Gi' } } })
  await user.create(api.persistentVolumeClaims, 'disk', { spec: { ...common, ...requesting('1Gi') } })
  await user.create(api.pods, 'writer', {
    spec: template('writer', { nodeName: 'node-1', volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'disk' } }] }).spec,
  })
  await user.patch(api.volumeAttachments, attachment, { status: { attached: true } }, { subresource: 'status' })
  await user.expect(api.pods, 'writer', 'runs', ({ status }) => status?.phase === 'Running')
  await user.delete(api.pods, 'writer')
  await user.expectGone(api.volumeAttachments, attachment)
}

async function attributesClass(user: User): Promise<void> {
  await user.create(api.volumeAttributesClasses, 'fast', { driverName: 'disk.example.com', parameters: { iops: '100' } })
  await user.expect(api.volumeAttributesClasses, 'fast', 'is protected', ({ metadata }) => metadata.finalizers?.length)
  await user.delete(api.volumeAttributesClasses, 'fast')
  await user.expectGone(api.volumeAttributesClasses, 'fast')
}

async function taintedDevice(user: User): Promise<void> {
  const pool = { name: 'shared', generation: 1, resourceSliceCount: 1 }
  await user.create(api.deviceClasses, 'gpu', { spec: {} })
  await user.create(api.resourceSlices, 'gpus', { spec: { driver: 'gpu.example.com', allNodes: true, pool, devices: [{ name: 'gpu-0' }] } })
  await user.create(api.resourceClaimTemplates, 'gpu', {
    spec: { spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }] } } },
  })
  await user.create(api.pods, 'trainer', {
    spec: template('trainer', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }).spec,
  })
  await user.expect(api.pods, 'trainer', 'is scheduled', ({ spec }) => spec?.nodeName)
  // Eviction waits for timeAdded, which a skewed API server would set in the future.
  await user.patch(api.resourceSlices, 'gpus', {
    spec: { devices: [{ name: 'gpu-0', taints: [{ key: 'example.com/broken', effect: 'NoExecute', timeAdded: '2000-01-01T00:00:00Z' }] }] },
  })
  await user.expectGone(api.pods, 'trainer')
  await user.expectList(api.resourceClaims, '', 'none left', ({ length }) => length === 0)
}

export const storageTasks = [ephemeralVolume, attachedVolume, attributesClass, taintedDevice]
