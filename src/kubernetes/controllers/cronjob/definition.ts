import { cronJobs } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const cronJobDefinition = {
  name: 'cronjob-controller',
  triggers: [{ resource: cronJobs }],
} as const satisfies ControllerDefinition
