import { pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const ephemeralVolumeDefinition = {
  name: 'ephemeral-volume-controller',
  triggers: [{ resource: pods, has: 'spec.volumes.ephemeral' }],
} as const satisfies ControllerDefinition
