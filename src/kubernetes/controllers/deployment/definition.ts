import { deployments } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const deploymentDefinition = {
  name: 'deployment-controller',
  triggers: [{ resource: deployments }],
} as const satisfies ControllerDefinition
