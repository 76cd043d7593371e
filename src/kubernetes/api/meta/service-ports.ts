/** The ports of a Service. */

import { memoized } from '../../../base/memo.js'
import type { Pod, PodSpec, ServicePort, ServiceSpec } from '../types/core-v1.js'

/** Reports whether a Service gets node ports (pkg/registry/core/service/storage shouldAllocateNodePorts). */
export function needsNodePorts({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)
}

/** Resolves a Service port's targetPort on `pod`. Returns undefined if the pod has no port with that name. */
export function targetPortOf(pod: Pod, { targetPort, port, protocol = 'TCP' }: ServicePort): number | undefined {
  if (typeof targetPort === 'number') return targetPort
  if (targetPort === undefined || targetPort === '') return port
  return pod.spec && namedPortsOf(pod.spec).get(`${targetPort}/${protocol}`)
}

/** The numbers of a pod's named ports, by name and protocol. The first declaration wins. */
const namedPortsOf = memoized(({ containers = [], initContainers = [] }: PodSpec): ReadonlyMap<string, number> => {
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')
  const numbers = new Map<string, number>()
  for (const { ports = [] } of [...containers, ...sidecars])
    for (const { name, protocol = 'TCP', containerPort } of ports)
      if (name && !numbers.has(`${name}/${protocol}`)) numbers.set(`${name}/${protocol}`, containerPort)
  return numbers
})

/**
 * Returns `derive` with a cache for pods that declare the same named ports. targetPortOf() gives the same results for those, so a Service's
 * ports are resolved once for all replicas.
 */
export function oncePerNamedPorts<T extends object>(derive: (pod: Pod) => T): (pod: Pod) => T {
  const results = new Map<string, T>()
  return (pod) => {
    const key = pod.spec ? [...namedPortsOf(pod.spec)].join() : ''
    const result = results.get(key) ?? derive(pod)
    results.set(key, result)
    return result
  }
}
