/**
 * Helpers that the Endpoints and EndpointSlice controllers share: which pods back a Service, and on which ports
 * (staging/src/k8s.io/endpointslice util, pkg/api/v1/endpoints).
 */

import { maxOf } from '../../../base/lists.js'
import type { InterestTerm } from '../../api/meta/interest.js'
import { parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Container, Pod, Service } from '../../api/types/core-v1.js'
import type { Informer, InformerHandler } from '../../client/informer.js'
import { keyOf } from '../../client/resources.js'
import type { WorkQueue } from '../../client/workqueue.js'
import { isPodReady, podCondition } from './pods.js'
import { matcherOfPairs } from './selector.js'

/** Reports whether the pod has an IP and is not terminal. */
export function isEndpointPod(pod: Pod, includeTerminating: boolean): boolean {
  if (isPodTerminal(pod)) return false
  if (podIps(pod).length === 0) return false
  return includeTerminating || pod.metadata.deletionTimestamp === undefined
}

export function podIps({ status }: Pod): string[] {
  const ips = (status?.podIPs ?? []).map(({ ip }) => ip)
  return ips.length > 0 ? ips : status?.podIP ? [status.podIP] : []
}

export function isIpv6(ip: string): boolean {
  return ip.includes(':')
}

export function isHeadless({ spec }: Service): boolean {
  return spec?.clusterIP === 'None'
}

/** Returns the pod's hostname in the DNS records of a headless Service, if its subdomain is that Service. */
export function endpointHostname(pod: Pod, service: Service): string | undefined {
  const { hostname, subdomain } = pod.spec ?? {}
  return hostname && subdomain === service.metadata.name && service.metadata.namespace === pod.metadata.namespace ? hostname : undefined
}

/** The pods that back a Service. Undefined if no controller maintains its endpoints. */
export function podsOfService({ metadata, spec: { selector = {}, type } = {} }: Service): InterestTerm | undefined {
  return Object.keys(selector).length === 0 || type === 'ExternalName' ? undefined : { namespace: metadata.namespace, labels: selector }
}

/** Reports whether a pod update affects endpoints. */
function endpointsChanged(old: Pod, pod: Pod): boolean {
  return (
    old.metadata.deletionTimestamp !== pod.metadata.deletionTimestamp ||
    old.status?.phase !== pod.status?.phase ||
    isPodReady(old) !== isPodReady(pod) ||
    old.spec?.nodeName !== pod.spec?.nodeName ||
    podIps(old).join() !== podIps(pod).join() ||
    JSON.stringify(old.metadata.labels) !== JSON.stringify(pod.metadata.labels)
  )
}

/** Returns the time of the latest change that can affect the endpoints. Consumers use it to measure network programming latency. */
export function lastTriggerTime(service: Service, pods: readonly Pod[]): number | undefined {
  const times = [
    parseTime(service.metadata.creationTimestamp),
    ...pods.map((pod) => parseTime(podCondition(pod, 'Ready')?.lastTransitionTime)),
  ].filter((time) => time !== undefined)
  return times.length > 0 ? maxOf(times) : undefined
}

/**
 * Returns a handler that enqueues the Services that select a pod, or selected it before an update. `services` needs the index 'namespace'.
 */
export function servicePodHandler(queue: WorkQueue, services: Informer<Service>): InformerHandler<Pod> {
  const enqueue = ({ metadata }: Pod) => {
    for (const service of services.cache.byIndex('namespace', metadata.namespace ?? '')) {
      const { selector } = service.spec ?? {}
      if (selector && matcherOfPairs(selector)(metadata.labels)) queue.add(keyOf(service))
    }
  }
  return {
    add: enqueue,
    update(old, pod) {
      if (!endpointsChanged(old, pod)) return
      enqueue(old)
      enqueue(pod)
    },
    delete: enqueue,
  }
}

/** Drops the fields of a cached pod that no endpoint depends on. */
export function trimToEndpoint(pod: Pod): void {
  const { containers = [], initContainers = [], hostname, subdomain, nodeName } = pod.spec ?? {}
  const { phase, podIP, podIPs, conditions } = pod.status ?? {}
  const portsOf = (list: readonly Container[]) =>
    list.flatMap(({ name, ports, restartPolicy }) => (ports ? [{ name, ports, restartPolicy }] : []))
  pod.spec = { containers: portsOf(containers), initContainers: portsOf(initContainers), hostname, subdomain, nodeName }
  pod.status = { phase, podIP, podIPs, conditions: conditions?.filter(({ type }) => type === 'Ready') }
}
