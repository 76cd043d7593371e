import { jobs } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const ttlAfterFinishedDefinition = {
  name: 'ttl-after-finished-controller',
  triggers: [{ resource: jobs, has: 'spec.ttlSecondsAfterFinished' }],
} as const satisfies ControllerDefinition
