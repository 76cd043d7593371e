import { nodes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const nodeLifecycleDefinition = {
  name: 'node-lifecycle-controller',
  serviceAccount: 'node-controller',
  triggers: [{ resource: nodes }],
  startsWithNodes: true,
  // Its timers measure missed heartbeats.
  clockAdvance: 'wall',
} as const satisfies ControllerDefinition
