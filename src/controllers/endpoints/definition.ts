import { endpoints, services } from '../../client/resources.js'
import { manyQuietPods } from '../framework/activation/trigger.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const endpointsDefinition = {
  name: 'endpoints-controller',
  serviceAccount: 'endpoint-controller',
  triggers: [
    { resource: services, has: 'spec.selector' },
    { resource: endpoints, select: { labelSelector: 'endpoints.kubernetes.io/managed-by' } },
    { resource: endpoints, select: { labelSelector: 'endpointslice.kubernetes.io/skip-mirror!=true,!endpoints.kubernetes.io/managed-by' } },
    manyQuietPods,
  ],
} as const satisfies ControllerDefinition
