/** What the cluster and the cloud add-on share. The cluster runs the instances, and lists them in a file for the local provider. */

import type { Protocol } from '../../../kernel/protocol.js'
import type { ControllerProtocol } from '../../controllers/framework/activation/idle.js'

/** The machine behind a Node. */
export interface CloudInstance {
  /** Also the name of its Node. */
  readonly name: string
  /** The Node's `spec.providerID`. */
  readonly providerID: string
  /** Whether the machine is powered on. */
  readonly state: 'running' | 'stopped'
  /** The instance type, which names the runtime, such as 'troupe.sim'. */
  readonly type: string
  /** Always 'local'. */
  readonly region: string
  /** The machine's topology zone. */
  readonly zone: string
  /** The node's IP address. */
  readonly address: string
  /** The range from which its pods get their addresses. */
  readonly podCidr: string
}

export interface CloudProtocol extends Protocol {
  calls: ControllerProtocol['calls'] & { instancesChanged: { params: Record<string, never>; result: undefined } }
}

export const localProviderPrefix = 'troupe://'
/** In the add-on's directory: a JSON array of CloudInstance. */
export const instancesFile = 'instances.json'
