import { nodeTtlAnnotation, zeroTtlNodesMax } from '../../api/meta/controller-defaults.js'
import { nodes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const ttlDefinition = {
  name: 'ttl-controller',
  triggers: [
    { resource: nodes, unlessAnnotated: [nodeTtlAnnotation, '0'] },
    { resource: nodes, moreThan: zeroTtlNodesMax },
  ],
} as const satisfies ControllerDefinition
