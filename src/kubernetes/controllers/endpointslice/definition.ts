import { endpointSlices, services } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const endpointSliceDefinition = {
  name: 'endpointslice-controller',
  triggers: [
    { resource: services, has: 'spec.selector' },
    { resource: endpointSlices, select: { labelSelector: 'endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io' } },
  ],
} as const satisfies ControllerDefinition
