import { limits } from '../../base/limits.js'
import { pods, statefulSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const statefulSetDefinition = {
  name: 'statefulset-controller',
  triggers: [{ resource: statefulSets }, { resource: pods, moreThan: limits.cheapListMax, whenQuiet: true }],
} as const satisfies ControllerDefinition
