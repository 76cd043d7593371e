/** The StorageClass that claims get where the cluster makes directories of its machines into volumes. */
import { hostPathProvisioner } from '../../api/volumes/provisioned.js'
import type { BootstrapObject } from '../resource/options.js'

/** On one machine every pod reaches every volume. With several, a volume is made on the node of its first pod. */
export function defaultStorageClass(isNodeLocal: boolean, provisioner = hostPathProvisioner): BootstrapObject {
  const isKinds = provisioner !== hostPathProvisioner
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner,
    reclaimPolicy: 'Delete',
    volumeBindingMode: isNodeLocal || isKinds ? 'WaitForFirstConsumer' : 'Immediate',
    ...(!isKinds && { allowVolumeExpansion: true }),
  }
}
