import { certificateSigningRequests } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const certificateCleanerDefinition = {
  name: 'certificatesigningrequest-cleaner-controller',
  serviceAccount: 'certificate-controller',
  triggers: [{ resource: certificateSigningRequests }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
