import { services } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const serviceLbDefinition = {
  name: 'service-lb-controller',
  serviceAccount: 'service-controller',
  triggers: [{ resource: services, has: 'spec.type', equals: 'LoadBalancer' }],
  requiresSetting: 'couldUseCloudAddon',
} as const satisfies ControllerDefinition
