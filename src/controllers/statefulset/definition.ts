import { statefulSets } from '../../client/resources.js'
import { manyQuietPods } from '../framework/activation/trigger.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const statefulSetDefinition = {
  name: 'statefulset-controller',
  triggers: [{ resource: statefulSets }, manyQuietPods],
} as const satisfies ControllerDefinition
