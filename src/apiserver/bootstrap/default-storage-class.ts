/** The StorageClass that claims get where the cluster makes directories of its machine into volumes. */
import type { BootstrapObject } from '../resource/options.js'

export const defaultStorageClass: BootstrapObject = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'kubernetes.io/host-path',
  reclaimPolicy: 'Delete',
  // All nodes are on one machine: every Pod reaches every volume.
  volumeBindingMode: 'Immediate',
  allowVolumeExpansion: true,
}
