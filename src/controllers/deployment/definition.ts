import { limits } from '../../base/limits.js'
import { deployments, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const deploymentDefinition = {
  name: 'deployment-controller',
  triggers: [{ resource: deployments }, { resource: pods, moreThan: limits.cheapListMax }],
} as const satisfies ControllerDefinition
