import { endpointSlices, endpoints } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const endpointSliceMirroringDefinition = {
  name: 'endpointslice-mirroring-controller',
  serviceAccount: 'endpointslicemirroring-controller',
  triggers: [
    { resource: endpoints, select: { labelSelector: 'endpointslice.kubernetes.io/skip-mirror!=true' } },
    {
      resource: endpointSlices,
      select: { labelSelector: 'endpointslice.kubernetes.io/managed-by=endpointslicemirroring-controller.k8s.io' },
    },
  ],
} as const satisfies ControllerDefinition
