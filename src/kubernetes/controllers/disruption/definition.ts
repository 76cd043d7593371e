import { podDisruptionBudgets, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const disruptionDefinition = {
  name: 'disruption-controller',
  triggers: [{ resource: podDisruptionBudgets }, { resource: pods, has: 'status.conditions.type', equals: 'DisruptionTarget' }],
} as const satisfies ControllerDefinition
