/**
 * Completes a Node that has kwok's annotation. The user who creates such a Node chooses its labels and status. As in kwok's node-initialize
 * stage, the kubelet fills in only the missing fields.
 */
import { kwokCapacityDefault } from '../../api/meta/kwok.js'
import type { Node, NodeStatus } from '../../api/types/core-v1.js'

const labelValueLengthMax = 63

/** The labels that the Node should have: its own, and the well-known ones that manifests select. */
export function kwokLabels({ metadata: { name, labels }, status }: Node): Record<string, string> {
  return {
    ...(name.length <= labelValueLengthMax && { 'kubernetes.io/hostname': name }),
    'kubernetes.io/arch': status?.nodeInfo?.architecture || 'amd64',
    'kubernetes.io/os': status?.nodeInfo?.operatingSystem || 'linux',
    ...labels,
  }
}

/**
 * Returns the status that the kubelet patches into the Node. It omits `allocatable`, and also `capacity` if the Node already has one, so
 * that the patch cannot overwrite the user's changes to them.
 */
export function kwokStatus({ capacity: _, allocatable: __, nodeInfo, addresses = [], ...rest }: NodeStatus, node: Node): NodeStatus {
  const { status: given = {} } = node
  const labels = kwokLabels(node)
  const platform = { architecture: labels['kubernetes.io/arch'] ?? '', operatingSystem: labels['kubernetes.io/os'] ?? '' }
  // containerRuntimeVersion is always the kubelet's, because a cluster reset uses it to recognize nodes with simulated pods.
  const givenInfo = Object.entries(given.nodeInfo ?? {}).filter(([field, value]) => value && field !== 'containerRuntimeVersion')
  const missingAddresses = addresses.filter(({ type }) => !given.addresses?.some((one) => one.type === type))
  return {
    ...rest,
    phase: 'Running',
    ...(!given.capacity && { capacity: kwokCapacityDefault }),
    ...(missingAddresses.length > 0 && { addresses: missingAddresses }),
    ...(nodeInfo && { nodeInfo: { ...nodeInfo, ...platform, ...Object.fromEntries(givenInfo) } }),
  }
}
