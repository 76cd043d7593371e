import { certificateSigningRequests } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const certificateSigningDefinition = {
  name: 'certificatesigningrequest-signing-controller',
  serviceAccount: 'certificate-controller',
  triggers: [{ resource: certificateSigningRequests }],
  privateSettings: ['signing'],
  // TLS checks new certificates against the machine's clock.
  clockAdvance: 'none',
  runsOnHub: true,
} as const satisfies ControllerDefinition
