import type { ControllerDefinition } from '../framework/definition.js'

export const serviceAccountDefinition = {
  name: 'serviceaccount-controller',
  serviceAccount: 'service-account-controller',
  // No triggers: pods are rejected in a new namespace until this controller has acted, so it must not start late.
  runsOnHub: true,
} as const satisfies ControllerDefinition
