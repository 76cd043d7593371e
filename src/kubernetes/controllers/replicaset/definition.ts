import { deployments, replicaSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const replicaSetDefinition = {
  name: 'replicaset-controller',
  // A ReplicaSet follows each Deployment, so both controllers start together.
  triggers: [{ resource: replicaSets }, { resource: deployments }],
} as const satisfies ControllerDefinition
