/**
 * The ReplicationController controller. It shares framework/replica-controller.ts with ReplicaSets, but its selector is a map of labels.
 */

import { replicationControllers } from '../../client/resources.js'
import { replicaController } from '../framework/replica-controller.js'
import { replicationControllerDefinition } from './definition.js'

export const replicationControllerController = replicaController({
  name: replicationControllerDefinition.name,
  component: 'replication-controller',
  resource: replicationControllers,
  selectorOf: ({ spec }) => spec?.selector && { matchLabels: spec.selector },
  statusOf: ({ terminatingReplicas: _, ...status }) => status,
})
