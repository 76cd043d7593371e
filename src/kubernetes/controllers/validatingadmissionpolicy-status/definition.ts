import { validatingAdmissionPolicies } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const policyStatusDefinition = {
  name: 'validatingadmissionpolicy-status-controller',
  triggers: [{ resource: validatingAdmissionPolicies }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
