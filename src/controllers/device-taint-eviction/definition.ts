import { resourceClaims } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const deviceTaintEvictionDefinition = {
  name: 'device-taint-eviction-controller',
  since: '1.36',
  requiresGate: 'DRADeviceTaints',
  triggers: [{ resource: resourceClaims }],
  // It also writes the status of DeviceTaintRules, which only optional versions of their group serve.
  alwaysActiveWithGroup: 'resource.k8s.io',
} as const satisfies ControllerDefinition
