import { pods, resourceClaims, resourceClaimTemplates } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const resourceClaimDefinition = {
  name: 'resourceclaim-controller',
  serviceAccount: 'resource-claim-controller',
  requiresGate: 'DynamicResourceAllocation',
  triggers: [{ resource: resourceClaims }, { resource: resourceClaimTemplates }, { resource: pods, has: 'spec.resourceClaims' }],
} as const satisfies ControllerDefinition
