/** The StorageClass that claims get where the cluster makes directories of its machines into volumes. */
import type { BootstrapObject } from '../resource/options.js'

/** On one machine every pod reaches every volume. With several, a volume is made on the node of its first pod. */
export function defaultStorageClass(isNodeLocal: boolean): BootstrapObject {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/host-path',
    reclaimPolicy: 'Delete',
    volumeBindingMode: isNodeLocal ? 'WaitForFirstConsumer' : 'Immediate',
    allowVolumeExpansion: true,
  }
}
