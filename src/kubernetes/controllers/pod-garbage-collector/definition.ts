import { nodes, pods } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const podGarbageCollectorDefinition = {
  name: 'pod-garbage-collector-controller',
  serviceAccount: 'pod-garbage-collector',
  triggers: [
    { resource: pods, has: 'spec.nodeName', absentFrom: nodes },
    { resource: pods, has: 'status.phase', equals: 'Succeeded' },
    { resource: pods, has: 'status.phase', equals: 'Failed' },
    { resource: pods, has: 'metadata.deletionTimestamp' },
  ],
} as const satisfies ControllerDefinition
