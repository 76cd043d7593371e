/** A pure function that computes the subsets of a Service's Endpoints (pkg/controller/endpoint). */
import { assert, defined } from '../../../base/assert.js'
import { oncePerNamedPorts, targetPortOf } from '../../api/meta/service-ports.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { EndpointAddress, EndpointPort, EndpointSubset, Pod, Service } from '../../api/types/core-v1.js'
import { isPodReady } from '../framework/pods.js'
import { endpointHostname, isEndpointPod, isHeadless, isIpv6, podIps } from '../framework/service-endpoints.js'
import { repackSubsets, subsetOf } from '../framework/subsets.js'

/** The most addresses in one Endpoints object. Beyond that it is truncated and annotated as over capacity. */
const addressesMax = 1000

export interface EndpointsPlan {
  readonly subsets: EndpointSubset[]
  readonly truncated: boolean
}

/** `pods` are the pods that the Service selects. */
export function planEndpoints(service: Service, pods: readonly Pod[]): EndpointsPlan {
  const publishNotReady = service.spec?.publishNotReadyAddresses === true
  const portsOfPod = oncePerNamedPorts((pod) => portsOf(service, pod))
  const ofPods = pods.flatMap((pod) => {
    const address = addressOf(service, pod)
    if (!address || !isEndpointPod(pod, publishNotReady)) return []
    const ports = portsOfPod(pod)
    if (ports.length === 0 && (!isHeadless(service) || service.spec?.ports?.length)) return []
    return publishNotReady || isPodReady(pod) ? subsetOf([address], [], ports) : subsetOf([], [address], ports)
  })
  const subsets = repackSubsets(ofPods)
  assertAddresses(subsets, pods, publishNotReady)
  const ready = subsets.map(({ addresses = [] }) => addresses)
  const notReady = subsets.map(({ notReadyAddresses = [] }) => notReadyAddresses)
  if (countOf(ready) + countOf(notReady) <= addressesMax) return { subsets, truncated: false }
  // Ready addresses come first.
  const keptReady = truncate(ready, addressesMax)
  const keptNotReady = truncate(notReady, Math.max(0, addressesMax - countOf(ready)))
  assert(countOf(keptReady) + countOf(keptNotReady) <= addressesMax, 'truncated Endpoints are within the limit')
  const kept = subsets.map(({ ports }, i) => subsetOf(keptReady[i] ?? [], keptNotReady[i] ?? [], ports))
  return { subsets: kept.filter(({ addresses, notReadyAddresses }) => addresses || notReadyAddresses), truncated: true }
}

function assertAddresses(subsets: readonly EndpointSubset[], pods: readonly Pod[], publishNotReady: boolean): void {
  const byName = new Map<string | undefined, Pod>(pods.map((pod) => [pod.metadata.name, pod]))
  for (const { addresses = [], notReadyAddresses = [] } of subsets)
    for (const [at, { targetRef }] of [...addresses, ...notReadyAddresses].entries()) {
      const pod = defined(byName.get(targetRef?.name), 'an address belongs to a selected pod')
      assert(
        !isPodTerminal(pod) && (publishNotReady || !pod.metadata.deletionTimestamp),
        'a pod that has ended or is leaving has no address',
      )
      assert(at < addresses.length === (publishNotReady || isPodReady(pod)), 'an address is ready exactly if its pod is')
    }
}

const countOf = (lists: readonly EndpointAddress[][]): number => lists.reduce((sum, { length }) => sum + length, 0)

/** Shortens each list in proportion to its length, so that they have at most `max` addresses together. */
function truncate(lists: readonly EndpointAddress[][], max: number): EndpointAddress[][] {
  const total = countOf(lists)
  let left = max
  return lists.map((list) => {
    const kept = list.slice(0, Math.min(left, Math.ceil((list.length * max) / total)))
    left -= kept.length
    return kept
  })
}

/** Returns the pod's address in the Service's primary IP family. */
function addressOf(service: Service, pod: Pod): EndpointAddress | undefined {
  const { spec } = service
  const wantsIpv6 = spec?.ipFamilies?.[0] === 'IPv6' || (!spec?.ipFamilies?.length && isIpv6(spec?.clusterIP ?? ''))
  const ip = podIps(pod).find((one) => isIpv6(one) === wantsIpv6)
  if (!ip) return undefined
  const hostname = endpointHostname(pod, service)
  const { name, namespace, uid } = pod.metadata
  return {
    ip,
    ...(hostname ? { hostname } : {}),
    ...(pod.spec?.nodeName ? { nodeName: pod.spec.nodeName } : {}),
    targetRef: { kind: 'Pod', namespace, name, uid },
  }
}

function portsOf({ spec }: Service, pod: Pod): EndpointPort[] {
  return (spec?.ports ?? []).flatMap((port): EndpointPort[] => {
    const number = targetPortOf(pod, port)
    if (number === undefined) return []
    return [
      {
        ...(port.name ? { name: port.name } : {}),
        port: number,
        protocol: port.protocol ?? 'TCP',
        ...(port.appProtocol === undefined ? {} : { appProtocol: port.appProtocol }),
      },
    ]
  })
}
