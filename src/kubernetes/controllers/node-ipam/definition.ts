import { nodes } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const nodeIpamDefinition = {
  name: 'node-ipam-controller',
  serviceAccount: 'node-controller',
  triggers: [{ resource: nodes, onChange: 'spec.podCIDR' }],
  requiresSetting: 'nodeIpam',
  privateSettings: ['nodeIpam'],
} as const satisfies ControllerDefinition
