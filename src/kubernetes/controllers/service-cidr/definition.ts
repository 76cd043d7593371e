import { serviceCidrs } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const serviceCidrDefinition = {
  name: 'service-cidr-controller',
  serviceAccount: 'service-cidrs-controller',
  triggers: [
    { resource: serviceCidrs, onChange: 'metadata.resourceVersion' },
    { resource: serviceCidrs, has: 'metadata.deletionTimestamp' },
  ],
  isPrefilled: true,
  runsOnHub: true,
} as const satisfies ControllerDefinition
