import { configMaps } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const bootstrapSignerDefinition = {
  name: 'bootstrap-signer-controller',
  serviceAccount: 'bootstrap-signer',
  triggers: [{ resource: configMaps, select: { namespace: 'kube-public', fieldSelector: 'metadata.name=cluster-info' } }],
} as const satisfies ControllerDefinition
