/** Which clusters run the Nodes with kwok's annotation, and with which addresses. */

import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import type { ClusterSettings } from '../../config/options.js'

interface NodeAddresses {
  readonly podCidr: string
  readonly nodeIp: string
}

/** Returns why the cluster cannot run kwok nodes, as the end of a sentence. Undefined if it can. */
export function kwokObstacle({ runtime, components, advertiseAddress }: ClusterSettings): string | undefined {
  if (components?.hasKubelets === false) return 'while the kubelets are disabled'
  if (advertiseAddress) return 'in a cluster that spans hosts'
  return runtime === 'sim' ? undefined : `on the ${runtime} runtime, whose pods are real; use --runtime sim`
}

/**
 * Returns the default addresses of the kwok node with this index: a /21 of 100.64.0.0/10, as such nodes often allow more pods than a /24
 * holds.
 */
function defaultAddresses(index: number): NodeAddresses {
  const prefix = `100.${64 + (index >> 5)}.${(index & 31) << 3}`
  return { podCidr: `${prefix}.0/21`, nodeIp: `${prefix}.1` }
}

let defaults: readonly NodeAddresses[] | undefined

const isIPv4 = (text: string): boolean => /^\d+(\.\d+){3}(\/\d+)?$/.test(text)

/**
 * Returns the Node's own IP address and pod range, or else free default ones. `taken` has the other nodes' addresses and ranges. A Node's
 * own range is not used if it is taken, because Cluster Autoscaler copies one template's range to all of its nodes.
 */
export function kwokAddresses({ spec, status }: Node, taken: ReadonlySet<string>): NodeAddresses {
  const ownIp = status?.addresses?.find(({ type, address }) => type === 'InternalIP' && isIPv4(address))?.address
  const ownCidr = spec?.podCIDRs?.find((cidr) => isIPv4(cidr) && !taken.has(cidr))
  defaults ??= Array.from({ length: limits.simulatedNodesMax }, (_, index) => defaultAddresses(index))
  const free = defaults.filter(({ podCidr, nodeIp }) => !taken.has(podCidr) && !taken.has(nodeIp))
  // After a restart, a Node still has its default IP address, and so gets the same default range as before.
  const chosen = free.find(({ nodeIp }) => nodeIp === ownIp) ?? free[0]
  if (!chosen) throw new CodedError('InvalidOption', `a cluster runs at most ${limits.simulatedNodesMax} such nodes`)
  return { podCidr: ownCidr ?? chosen.podCidr, nodeIp: ownIp ?? chosen.nodeIp }
}
