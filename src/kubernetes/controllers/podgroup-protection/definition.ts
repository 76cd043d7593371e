import { podGroups } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const podGroupProtectionDefinition = {
  name: 'podgroup-protection-controller',
  requiresApi: ['scheduling.k8s.io/v1alpha2'],
  requiresGate: 'GenericWorkload',
  rules: [
    { apiGroups: ['scheduling.k8s.io'], resources: ['podgroups'], verbs: ['get', 'list', 'update', 'watch'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch'] },
  ],
  triggers: [{ resource: podGroups }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
