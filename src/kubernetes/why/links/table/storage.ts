/** The links of claims, volumes, devices and their classes. */
import type { Link, Site } from '../link.js'
import { namespaceBeside, referencedType, typeOfKey, valueAt } from '../sites.js'
import { labelSelector } from './placement.js'

const claim = '/PersistentVolumeClaim'
const volume = '/PersistentVolume'
const storageClass = typeOfKey('storage.k8s.io/StorageClass')
const attributesClass = typeOfKey('storage.k8s.io/VolumeAttributesClass')
const deviceClass = typeOfKey('resource.k8s.io/DeviceClass')

const isUnbound = ({ object }: Site): boolean => valueAt(object, ['status', 'phase']) !== 'Bound'

/** Returns the links of a claim spec, which is at the path `spec` in the kinds `from`. */
const claimLinks = (from: Link['from'], spec: string): Link[] => [
  // The class is optional, because a claim can bind to a volume with the same class name even if no such StorageClass exists.
  { from, path: `${spec}.storageClassName`, by: 'name', to: storageClass, effect: 'optional' },
  { from, path: `${spec}.volumeAttributesClassName`, by: 'name', to: attributesClass, effect: 'note' },
  { from, path: `${spec}.volumeName`, by: 'name', to: typeOfKey(volume), effect: 'blocks', consequence: 'the claim cannot be bound' },
  { from, path: `${spec}.selector`, by: 'selector', to: typeOfKey(volume), queries: labelSelector, when: isUnbound, effect: 'note' },
  {
    from,
    path: `${spec}.{dataSource,dataSourceRef}.name`,
    by: 'name',
    to: referencedType(),
    namespace: namespaceBeside,
    when: isUnbound,
    effect: 'note',
    consequence: 'the volume cannot be filled',
  },
]

const deviceLinks = (from: string, spec: string): Link[] =>
  ['exactly', 'firstAvailable[]'].map((request) => ({
    from: [from],
    path: `${spec}.devices.requests[].${request}.deviceClassName`,
    by: 'name',
    to: deviceClass,
    when: ({ object }) => !valueAt(object, ['status', 'allocation']),
    effect: 'blocks',
    consequence: 'no device can be allocated',
    reason: 'Unallocated',
  }))

export const deviceClassLinks: readonly Link[] = [
  ...deviceLinks('resource.k8s.io/ResourceClaim', 'spec'),
  ...deviceLinks('resource.k8s.io/ResourceClaimTemplate', 'spec.spec'),
]

const ofVolume = { from: [volume], by: 'name', namespace: namespaceBeside } as const
const attachment = { from: ['storage.k8s.io/VolumeAttachment'], by: 'name', effect: 'note' } as const
const csiSecrets = ['controllerPublish', 'controllerExpand', 'nodeStage', 'nodePublish', 'nodeExpand'].map((step) => `${step}SecretRef`)

export const storageLinks: readonly Link[] = [
  ...claimLinks([claim], 'spec'),
  ...claimLinks(['apps/StatefulSet'], 'spec.volumeClaimTemplates[].spec'),
  ...claimLinks('pods', 'volumes[].ephemeral.volumeClaimTemplate.spec'),
  // The claim is optional, because a volume can be reserved for a future claim, and can outlive its claim.
  { ...ofVolume, path: 'spec.claimRef.name', to: typeOfKey(claim), effect: 'optional' },
  { ...ofVolume, path: 'spec.storageClassName', to: storageClass, effect: 'optional' },
  { ...ofVolume, path: 'spec.volumeAttributesClassName', to: attributesClass, effect: 'optional' },
  { ...ofVolume, path: 'spec.csi.driver', to: typeOfKey('storage.k8s.io/CSIDriver'), effect: 'optional' },
  { ...ofVolume, path: `spec.csi.{${csiSecrets}}.name`, to: typeOfKey('/Secret'), effect: 'note' },
  {
    ...ofVolume,
    path: 'spec.{cephfs,cinder,flexVolume,iscsi,rbd,scaleIO,storageos}.secretRef.name',
    to: typeOfKey('/Secret'),
    effect: 'note',
  },
  { ...attachment, path: 'spec.source.persistentVolumeName', to: typeOfKey(volume) },
  { ...attachment, path: 'spec.nodeName', to: typeOfKey('/Node') },
  { from: ['storage.k8s.io/StorageClass'], path: 'provisioner', by: 'name', to: typeOfKey('storage.k8s.io/CSIDriver'), effect: 'optional' },
  { from: ['storage.k8s.io/CSIStorageCapacity'], path: 'storageClassName', by: 'name', to: storageClass, effect: 'note' },
  ...deviceClassLinks,
  { from: ['resource.k8s.io/ResourceSlice'], path: 'spec.nodeName', by: 'name', to: typeOfKey('/Node'), effect: 'note' },
]
