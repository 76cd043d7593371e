/** Recognizes block storage, which attaches to one node at a time, by the name of its driver. Manifests seldom include a CSIDriver. */
import type { PersistentVolumeSpec, Volume } from '../../kubernetes/api/types/core-v1.js'
import { cloudDiskDriver } from '../../kubernetes/api/volumes/attachment.js'

/** The check gives each StorageClass the built-in provisioner, and keeps the original one in this annotation. */
export const provisionerAnnotation = 'troupe.dev/provisioner'

/** The drivers whose disks can usually be attached only within one zone. */
export const zonalDrivers: readonly string[] = [
  'kubernetes.io/aws-ebs',
  'kubernetes.io/azure-disk',
  'kubernetes.io/cinder',
  'kubernetes.io/gce-pd',
  'blockvolume.csi.oraclecloud.com',
  'cinder.csi.openstack.org',
  'csi.hetzner.cloud',
  'csi.scaleway.com',
  'disk.csi.azure.com',
  'diskplugin.csi.alibabacloud.com',
  'ebs.csi.aws.com',
  'ebs.csi.eks.amazonaws.com',
  'pd.csi.storage.gke.io',
  cloudDiskDriver,
]

const otherDiskDrivers: readonly string[] = [
  'kubernetes.io/rbd',
  'kubernetes.io/vsphere-volume',
  'csi.vsphere.vmware.com',
  'dobs.csi.digitalocean.com',
  'driver.longhorn.io',
  'linodebs.csi.linode.com',
]

/** Whether a driver provides block storage. Rook prefixes Ceph's driver with a namespace, as in rook-ceph.rbd.csi.ceph.com. */
export const isDiskDriver = (name: string): boolean =>
  zonalDrivers.includes(name) || otherDiskDrivers.includes(name) || `.${name}`.endsWith('.rbd.csi.ceph.com')

const inTreeDisks = ['awsElasticBlockStore', 'azureDisk', 'cinder', 'fc', 'gcePersistentDisk', 'iscsi', 'rbd', 'vsphereVolume'] as const

export const isInTreeDisk = (spec: PersistentVolumeSpec): boolean => inTreeDisks.some((source) => spec[source])

/** Returns the id of a cloud disk that a pod names without a claim. Returns undefined for a volume that several nodes can share. */
export function inlineDiskOf({ awsElasticBlockStore, azureDisk, cinder, gcePersistentDisk, vsphereVolume }: Volume): string | undefined {
  if (gcePersistentDisk) return gcePersistentDisk.readOnly ? undefined : gcePersistentDisk.pdName
  return awsElasticBlockStore?.volumeID ?? azureDisk?.diskURI ?? cinder?.volumeID ?? vsphereVolume?.volumePath
}
