import { endpoints, services } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const endpointsDefinition = {
  name: 'endpoints-controller',
  serviceAccount: 'endpoint-controller',
  triggers: [
    { resource: services, has: 'spec.selector' },
    { resource: endpoints, select: { labelSelector: 'endpoints.kubernetes.io/managed-by' } },
    { resource: endpoints, select: { labelSelector: 'endpointslice.kubernetes.io/skip-mirror!=true,!endpoints.kubernetes.io/managed-by' } },
  ],
} as const satisfies ControllerDefinition
