/** Reports whether a Service gets node ports (pkg/registry/core/service/storage shouldAllocateNodePorts). */
import type { ServiceSpec } from '../types/core-v1.js'

export function needsNodePorts({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)
}
