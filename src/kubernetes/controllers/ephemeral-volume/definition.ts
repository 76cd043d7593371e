import { pods } from '../../client/resources.js'
import { type ControllerDefinition, ephemeralVolumeHints } from '../framework/definition.js'

export const ephemeralVolumeDefinition = {
  name: 'ephemeral-volume-controller',
  triggers: [{ resource: pods, has: 'spec.volumes.ephemeral' }],
  hints: ephemeralVolumeHints,
} as const satisfies ControllerDefinition
