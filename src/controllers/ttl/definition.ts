import { nodes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const ttlDefinition = {
  name: 'ttl-controller',
  triggers: [{ resource: nodes, onChange: 'metadata.annotations' }],
} as const satisfies ControllerDefinition
