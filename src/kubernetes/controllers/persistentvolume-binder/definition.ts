import { persistentVolumeClaims, persistentVolumes, statefulSets } from '../../client/resources.js'
import { type ControllerDefinition, ephemeralVolumeHints } from '../framework/definition.js'

export const persistentVolumeBinderDefinition = {
  name: 'persistentvolume-binder-controller',
  serviceAccount: 'persistent-volume-binder',
  triggers: [{ resource: persistentVolumeClaims }, { resource: persistentVolumes }],
  hints: [{ resource: statefulSets, has: 'spec.volumeClaimTemplates' }, ...ephemeralVolumeHints],
  privateSettings: [
    'volumeDirectory',
    'localPathDirectory',
    'nodeLocalVolumes',
    'createsVolumeFolders',
    'simulatesPods',
    'powerLossObstacle',
  ],
} as const satisfies ControllerDefinition
