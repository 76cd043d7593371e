import { limits } from '../../base/limits.js'
import { jobs, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const jobDefinition = {
  name: 'job-controller',
  triggers: [
    { resource: jobs },
    { resource: pods, has: 'metadata.finalizers', equals: 'batch.kubernetes.io/job-tracking' },
    { resource: pods, moreThan: limits.cheapListMax, whenQuiet: true },
  ],
} as const satisfies ControllerDefinition
