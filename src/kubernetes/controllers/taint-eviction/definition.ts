import { nodes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const taintEvictionDefinition = {
  name: 'taint-eviction-controller',
  serviceAccount: 'node-controller',
  triggers: [{ resource: nodes, has: 'spec.taints.effect', equals: 'NoExecute' }],
} as const satisfies ControllerDefinition
