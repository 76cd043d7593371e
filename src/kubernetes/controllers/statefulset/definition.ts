import { statefulSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const statefulSetDefinition = {
  name: 'statefulset-controller',
  triggers: [{ resource: statefulSets }],
} as const satisfies ControllerDefinition
