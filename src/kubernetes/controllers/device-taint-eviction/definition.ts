import { deviceTaintRules, resourceClaims } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const deviceTaintEvictionDefinition = {
  name: 'device-taint-eviction-controller',
  since: '1.36',
  requiresGate: 'DRADeviceTaints',
  triggers: [{ resource: resourceClaims }, { resource: deviceTaintRules, since: '1.37' }],
  // It also writes the status of DeviceTaintRules, which before 1.37 only optional versions of their group serve.
  alwaysActiveWithGroup: 'resource.k8s.io',
} as const satisfies ControllerDefinition
