/** The ReplicaSet controller. The implementation is in framework/replica-controller.ts. */

import { replicaSets } from '../../client/resources.js'
import { replicaController } from '../framework/replica-controller.js'
import { replicaSetDefinition } from './definition.js'

export const replicaSetController = replicaController({
  name: replicaSetDefinition.name,
  resource: replicaSets,
  selectorOf: ({ spec }) => spec?.selector,
  statusOf: (status) => status,
})
