import { deployments } from '../../client/resources.js'
import { manyPods } from '../framework/activation/trigger.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const deploymentDefinition = {
  name: 'deployment-controller',
  triggers: [{ resource: deployments }, manyPods],
} as const satisfies ControllerDefinition
