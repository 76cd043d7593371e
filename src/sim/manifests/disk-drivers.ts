/** What is known about storage drivers without their CSIDriver object. */
import type { PersistentVolumeSpec, Volume } from '../../api/types/core-v1.js'
import { cloudDiskDriver } from '../../api/volumes/attachment.js'

/** A StorageClass keeps its own provisioner in this annotation when it gets the built-in one. */
export const provisionerAnnotation = 'troupe.dev/provisioner'

/** A disk that these provision usually stays in one zone. */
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

/** Rook prefixes the name of Ceph's driver with a namespace. */
export const isDiskDriver = (name: string): boolean =>
  zonalDrivers.includes(name) || otherDiskDrivers.includes(name) || `.${name}`.endsWith('.rbd.csi.ceph.com')

const inTreeDisks = ['awsElasticBlockStore', 'azureDisk', 'cinder', 'fc', 'gcePersistentDisk', 'iscsi', 'rbd', 'vsphereVolume'] as const

export const isInTreeDisk = (spec: PersistentVolumeSpec): boolean => inTreeDisks.some((source) => spec[source])

/** The id of a cloud disk that a pod names without a claim, and that only one node can have. */
export function inlineDiskOf({ awsElasticBlockStore, azureDisk, cinder, gcePersistentDisk, vsphereVolume }: Volume): string | undefined {
  if (gcePersistentDisk) return gcePersistentDisk.readOnly ? undefined : gcePersistentDisk.pdName
  return awsElasticBlockStore?.volumeID ?? azureDisk?.diskURI ?? cinder?.volumeID ?? vsphereVolume?.volumePath
}
