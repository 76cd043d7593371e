import { clusterRoles } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const clusterRoleAggregationDefinition = {
  name: 'clusterrole-aggregation-controller',
  triggers: [{ resource: clusterRoles, onChange: 'metadata.resourceVersion' }],
  isPrefilled: true,
  runsOnHub: true,
} as const satisfies ControllerDefinition
