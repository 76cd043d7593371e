import { nodes, persistentVolumes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const attachDetachDefinition = {
  name: 'persistentvolume-attach-detach-controller',
  serviceAccount: 'attachdetach-controller',
  triggers: [
    { resource: persistentVolumes, has: 'spec.csi' },
    { resource: nodes, has: 'status.volumesAttached' },
  ],
} as const satisfies ControllerDefinition
