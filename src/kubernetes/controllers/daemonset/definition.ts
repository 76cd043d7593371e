import { daemonSets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const daemonSetDefinition = {
  name: 'daemonset-controller',
  serviceAccount: 'daemon-set-controller',
  triggers: [{ resource: daemonSets }],
} as const satisfies ControllerDefinition
