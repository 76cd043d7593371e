import { limits } from '../../base/limits.js'
import { daemonSets, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const daemonSetDefinition = {
  name: 'daemonset-controller',
  serviceAccount: 'daemon-set-controller',
  triggers: [{ resource: daemonSets }, { resource: pods, moreThan: limits.cheapListMax, whenQuiet: true }],
} as const satisfies ControllerDefinition
