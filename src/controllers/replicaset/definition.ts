import { limits } from '../../base/limits.js'
import { deployments, pods, replicaSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const replicaSetDefinition = {
  name: 'replicaset-controller',
  // A ReplicaSet follows each Deployment, so both controllers start together.
  triggers: [{ resource: replicaSets }, { resource: deployments }, { resource: pods, moreThan: limits.cheapListMax }],
} as const satisfies ControllerDefinition
