import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const persistentVolumeBinderDefinition = {
  name: 'persistentvolume-binder-controller',
  serviceAccount: 'persistent-volume-binder',
  triggers: [{ resource: persistentVolumeClaims }, { resource: persistentVolumes }],
  privateSettings: ['volumeDirectory', 'nodeLocalVolumes', 'powerLossObstacle'],
} as const satisfies ControllerDefinition
