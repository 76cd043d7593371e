/** Follows a request that has reached a Service to the Service's pods. */
import { conditionIs } from '../../../api/meta/conditions.js'
import { declaredPorts } from '../../../api/meta/network-policy.js'
import { targetPortOf } from '../../../api/meta/service-ports.js'
import type { Service, ServicePort } from '../../../api/types/core-v1.js'
import type { Candidate } from '../link.js'
import { nearestNames } from '../nearest.js'
import { objectText } from '../resolve.js'
import { nameOf, typeOfKey } from '../sites.js'
import { blocksIf, type Network, type Problem, serviceType } from './network.js'
import { few, type PodGroup } from './pod-groups.js'
import { type Denial, denialOf, type Request } from './policies.js'
import { faultOf } from './policy-faults.js'

export const protocolOf = ({ protocol }: { readonly protocol?: string | undefined }): string => protocol ?? 'TCP'

export const isHeadless = ({ spec }: Service): boolean => (spec?.clusterIP ?? spec?.clusterIPs?.[0]) === 'None'

export const declares = ({ pod }: PodGroup, port: ServicePort): boolean =>
  declaredPorts(pod).some((one) => one.containerPort === targetPortOf(pod, port) && protocolOf(one) === protocolOf(port))

/** Returns the pods that are meant to serve the port: those that declare it or, if none does, all for which its targetPort resolves. */
function serversOf(backends: readonly PodGroup[], port: ServicePort): PodGroup[] {
  const declaring = backends.filter((group) => declares(group, port))
  return declaring.length > 0 ? declaring : backends.filter(({ pod }) => targetPortOf(pod, port) !== undefined)
}

/** The nodes that have an endpoint of the Service. */
export const nodesServing = ({ spec }: Service, backends: readonly PodGroup[]): Set<string | undefined> =>
  new Set(
    backends
      .flatMap(({ running }) => running)
      .filter(({ status }) => spec?.publishNotReadyAddresses || conditionIs(status?.conditions, 'Ready', 'True'))
      .map((pod) => pod.spec?.nodeName),
  )

/**
 * Returns what keeps the client from reaching the pods behind a Service port, or undefined if nothing does. The result's `problem` is a
 * complete clause, which omits the namespace of objects in the namespace `home`.
 */
export async function obstacleTo(
  network: Network,
  service: Service,
  port: ServicePort,
  client: Request['client'],
  home: string,
): Promise<Problem | undefined> {
  const backends = await network.backends(service)
  const servers = serversOf(backends, port)
  const denials: Denial[] = []
  for (const server of servers) {
    const request = { client, server, port: targetPortOf(server.pod, port) ?? 0, protocol: protocolOf(port), servicePort: port.port }
    const denial = (await denialOf(network, 'Egress', request)) ?? (await denialOf(network, 'Ingress', request))
    if (denial) denials.push(denial)
  }
  const [denial] = denials
  if (!denial) return typeof client === 'string' ? undefined : withoutLocalEndpoint(service, backends, client, home)
  const { text, fault, nearest, isMistake, isDefaultOnly } = await faultOf(
    network,
    denial,
    home,
    denials.map(({ crossing }) => crossing.server),
  )
  // A denial is a failure only if the request was meant to pass. A policy may close a port on purpose if no known client uses it.
  const isWanted = client === 'anyone' ? isMistake : isMistake || !(network.isPartial && isDefaultOnly)
  const isCertain =
    isWanted &&
    !(await hasPluginPolicies(network, denial.crossing.subject.object.namespace)) &&
    denials.length === servers.length &&
    !denials.some(({ isGuess }) => isGuess)
  return { reason: 'Isolated', problem: text, effect: blocksIf(isCertain), fault, nearest }
}

/** Whether there are Cilium, Calico or admin network policies. They are not evaluated, and may allow what a NetworkPolicy denies. */
async function hasPluginPolicies({ view }: Network, namespace: string): Promise<boolean> {
  for (const [key, scope] of [
    ['cilium.io/CiliumNetworkPolicy', namespace],
    ['cilium.io/CiliumClusterwideNetworkPolicy', ''],
    ['projectcalico.org/NetworkPolicy', namespace],
    ['projectcalico.org/GlobalNetworkPolicy', ''],
    ['crd.projectcalico.org/NetworkPolicy', namespace],
    ['crd.projectcalico.org/GlobalNetworkPolicy', ''],
    ['policy.networking.k8s.io/AdminNetworkPolicy', ''],
  ] as const)
    if ((await view.list(typeOfKey(key), scope, 'hint'))?.length) return true
  return false
}

function withoutLocalEndpoint(service: Service, backends: readonly PodGroup[], client: PodGroup, home: string): Problem | undefined {
  if (service.spec?.internalTrafficPolicy !== 'Local' || isHeadless(service)) return undefined
  const serving = nodesServing(service, backends)
  const nodes = client.running.flatMap(({ spec }) => (spec?.nodeName && !serving.has(spec.nodeName) ? spec.nodeName : []))
  if (nodes.length === 0 || serving.size === 0) return undefined
  const object = nameOf(serviceType, service)
  const problem = `${objectText(object, home)} has internalTrafficPolicy Local and no ready pod on the client's node ${few(nodes)}`
  return { reason: 'NoLocalEndpoint', problem, effect: 'blocks', fault: { object, path: ['spec', 'internalTrafficPolicy'] } }
}

/** Lists a Service's ports, as in '80 (http), 53/UDP'. */
export const portsText = ({ spec }: Service): string =>
  few(
    (spec?.ports ?? []).map(
      (one) => `${one.port}${protocolOf(one) === 'TCP' ? '' : `/${one.protocol}`}${one.name ? ` (${one.name})` : ''}`,
    ),
  ) || 'no port'

/** Returns a candidate for a port that the Service lacks. The usual mistake is to give the pod's port instead of the Service's port. */
export async function nearestPorts(network: Network, service: Service, wanted: string | number): Promise<Candidate[]> {
  const object = nameOf(serviceType, service)
  const ports = service.spec?.ports ?? []
  const backends = await network.backends(service)
  const behind = ports.find((one) => one.targetPort === wanted || backends.some(({ pod }) => targetPortOf(pod, one) === wanted))
  if (behind && behind.port !== wanted)
    return [{ object, differs: 'member', text: `${wanted} is the targetPort of its port ${behind.port}`, isClose: true }]
  const names = ports.flatMap(({ name }) => name ?? [])
  const [similar] = typeof wanted === 'string' ? nearestNames(wanted, names) : []
  return similar ? [{ object, differs: 'member', text: `the nearest is ${similar.name}`, isClose: similar.isClose }] : []
}
