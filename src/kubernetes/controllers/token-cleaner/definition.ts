import { secrets } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const tokenCleanerDefinition = {
  name: 'token-cleaner-controller',
  serviceAccount: 'token-cleaner',
  triggers: [{ resource: secrets, select: { namespace: 'kube-system', fieldSelector: 'type=bootstrap.kubernetes.io/token' } }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
