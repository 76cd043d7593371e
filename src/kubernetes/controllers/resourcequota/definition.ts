import { resourceQuotas } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const resourceQuotaDefinition = {
  name: 'resourcequota-controller',
  triggers: [{ resource: resourceQuotas }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
