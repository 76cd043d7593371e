import { secrets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const legacyTokenCleanerDefinition = {
  name: 'legacy-serviceaccount-token-cleaner-controller',
  serviceAccount: 'legacy-service-account-token-cleaner',
  triggers: [{ resource: secrets, select: { fieldSelector: 'type=kubernetes.io/service-account-token' } }],
} as const satisfies ControllerDefinition
