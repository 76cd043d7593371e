import { persistentVolumes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const volumeProtectionDefinition = {
  name: 'persistentvolume-protection-controller',
  serviceAccount: 'pv-protection-controller',
  triggers: [{ resource: persistentVolumes }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
