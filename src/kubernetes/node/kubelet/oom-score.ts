/** Makes the kernel's OOM killer prefer BestEffort pods, then Burstable ones with small requests (pkg/kubelet/qos). */

import { minOf } from '../../../base/lists.js'
import { findNamed, memoized } from '../../../base/memo.js'
import type { Container, Pod } from '../../api/types/core-v1.js'
import { bytesOf, podRequests } from './pod-resources.js'
import { qosClassOf } from './status.js'

const memoryRequest = ({ resources }: Pick<Container, 'resources'>): number => bytesOf(resources?.requests?.['memory'])

export function oomScoreAdjust(pod: Pod, container: Container, capacityBytes: number): number {
  const qosClass = pod.status?.qosClass ?? qosClassOf(pod)
  if (qosClass === 'Guaranteed' || pod.spec?.priorityClassName === 'system-node-critical') return -997
  if (qosClass === 'BestEffort') return 1000
  const { containers = [], initContainers = [] } = pod.spec ?? {}
  // A sidecar is at least as safe as the smallest container that it serves.
  const isSidecar = findNamed(initContainers, container.name)?.restartPolicy === 'Always'
  const own = Math.max(memoryRequest(container), isSidecar ? leastMemory(containers) : 0)
  const share = Math.floor(unclaimedMemory(pod) / (containers.length + initContainers.length))
  return Math.min(Math.max(1000 - Math.floor((1000 * (own + share)) / capacityBytes), 3), 999)
}

/** The part of the pod-level memory request that no container requests. */
const unclaimedMemory = memoized((pod: Pod): number => {
  if (!pod.spec || !memoryRequest(pod.spec)) return 0
  const claimed = podRequests({ ...pod, spec: { ...pod.spec, resources: {}, overhead: {} } })['memory']
  return memoryRequest(pod.spec) - Number(claimed?.value() ?? 0)
})

const leastMemory = memoized((containers: readonly Container[]): number => minOf(containers.map(memoryRequest)))
