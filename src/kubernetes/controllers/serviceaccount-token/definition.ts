import { secrets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const serviceAccountTokenDefinition = {
  name: 'serviceaccount-token-controller',
  triggers: [{ resource: secrets, select: { fieldSelector: 'type=kubernetes.io/service-account-token' } }],
  // As upstream, it has no service account, because it creates the tokens for the other controllers' accounts.
  user: 'system:kube-controller-manager',
  runsOnHub: true,
} as const satisfies ControllerDefinition
