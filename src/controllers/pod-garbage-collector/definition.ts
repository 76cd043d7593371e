import { pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const podGarbageCollectorDefinition = {
  name: 'pod-garbage-collector-controller',
  serviceAccount: 'pod-garbage-collector',
  triggers: [{ resource: pods }],
} as const satisfies ControllerDefinition
