import { persistentVolumeClaims } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const claimProtectionDefinition = {
  name: 'persistentvolumeclaim-protection-controller',
  serviceAccount: 'pvc-protection-controller',
  triggers: [{ resource: persistentVolumeClaims }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
