import { daemonSets } from '../../client/resources.js'
import { manyQuietPods } from '../framework/activation/trigger.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const daemonSetDefinition = {
  name: 'daemonset-controller',
  serviceAccount: 'daemon-set-controller',
  triggers: [{ resource: daemonSets }, manyQuietPods],
} as const satisfies ControllerDefinition
