import { replicaSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const replicaSetDefinition = {
  name: 'replicaset-controller',
  triggers: [{ resource: replicaSets }],
} as const satisfies ControllerDefinition
