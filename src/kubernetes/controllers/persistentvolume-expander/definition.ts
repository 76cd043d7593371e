import { persistentVolumeClaims } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const volumeExpanderDefinition = {
  name: 'persistentvolume-expander-controller',
  serviceAccount: 'expand-controller',
  triggers: [{ resource: persistentVolumeClaims }],
} as const satisfies ControllerDefinition
