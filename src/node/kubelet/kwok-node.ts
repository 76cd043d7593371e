/** A Node with kwok's annotation is described by its creator. As in kwok's node-initialize stage, the kubelet fills in only what it lacks. */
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

/** A size that the Node has is left out, so that no patch can overwrite a change to it. */
export function kwokStatus({ capacity: _, allocatable: __, nodeInfo, addresses = [], ...rest }: NodeStatus, node: Node): NodeStatus {
  const { status: given = {} } = node
  const labels = kwokLabels(node)
  const platform = { architecture: labels['kubernetes.io/arch'] ?? '', operatingSystem: labels['kubernetes.io/os'] ?? '' }
  // A reset recognizes simulated pods by the runtime's version.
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
