import { namespaces } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const namespaceDefinition = {
  name: 'namespace-controller',
  triggers: [{ resource: namespaces, has: 'metadata.deletionTimestamp' }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
