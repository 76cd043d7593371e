import { replicationControllers } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const replicationControllerDefinition = {
  name: 'replicationcontroller-controller',
  serviceAccount: 'replication-controller',
  triggers: [{ resource: replicationControllers }],
} as const satisfies ControllerDefinition
