import { jobs, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const jobDefinition = {
  name: 'job-controller',
  triggers: [{ resource: jobs }, { resource: pods, has: 'metadata.finalizers', equals: 'batch.kubernetes.io/job-tracking' }],
} as const satisfies ControllerDefinition
