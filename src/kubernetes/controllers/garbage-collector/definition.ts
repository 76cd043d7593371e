import type { ControllerDefinition } from '../framework/definition.js'

export const garbageCollectorDefinition = {
  name: 'garbage-collector-controller',
  serviceAccount: 'generic-garbage-collector',
  // No triggers: they would have to watch every resource, as the controller itself does.
  runsOnHub: true,
} as const satisfies ControllerDefinition
