import { volumeAttributesClasses } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const volumeAttributesClassProtectionDefinition = {
  name: 'volumeattributesclass-protection-controller',
  requiresGate: 'VolumeAttributesClass',
  triggers: [{ resource: volumeAttributesClasses }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
