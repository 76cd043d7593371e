/** The links from a pod to the Services that its variables, arguments and ConfigMaps name. */
import { grouped } from '../../../../base/lists.js'
import { declaredPorts, rulesOf } from '../../../api/meta/network-policy.js'
import { targetPortOf } from '../../../api/meta/service-ports.js'
import { dnsPod, wantsClusterDns } from '../../../api/pods/cluster-dns.js'
import type { Service, ServicePort } from '../../../api/types/core-v1.js'
import type { Link, LinkView, Resolution, Site } from '../link.js'
import { objectText } from '../resolve.js'
import { fieldText, keyOfType, nameOf, templatePaths } from '../sites.js'
import { defaultPorts } from './addresses.js'
import { isHeadless, nearestPorts, obstacleTo, portsText, protocolOf } from './delivery.js'
import { lookUp, unknownHost, unknownPod } from './host-names.js'
import { type Mention, mentionsOf, type Setting } from './mentions.js'
import { blocksIf, isSame, Network, type Problem, resolution, selects, serviceType } from './network.js'
import { few, type PodGroup, predictedGroups } from './pod-groups.js'
import { admitsPort, denialOf } from './policies.js'
import { faultOf } from './policy-faults.js'

const eachContainer = '{initContainers,containers}[]'
/** The maximum number of addresses that are checked for one field, such as a mounted ConfigMap. */
const addressesMax = 200

export const clientLinks: readonly Link[] = [
  `${eachContainer}.env[].{value,valueFrom}`,
  `${eachContainer}.envFrom[].configMapRef`,
  `${eachContainer}.{command,args}[]`,
  'volumes[].configMap',
  'volumes[].projected.sources[].configMap',
].map((path) => ({ from: 'pods', path, by: 'custom', to: [serviceType], effect: 'note', resolve: resolveHosts }))

async function resolveHosts({ source, object, path }: Site, view: LinkView): Promise<Resolution[]> {
  const network = Network.of(view)
  const byField = await network.cached(`fields ${keyOfType(source)} ${source.namespace}/${source.name}`, async () =>
    grouped(await mentionsOf(network, { object: source, workload: object }), ({ setting }) => setting.path.join()),
  )
  const mentions = [...new Map(byField.get(path.join())?.map((one) => [addressText(one), one])).values()]
  if (mentions.length === 0) return []
  const groups = source.kind === 'Pod' ? [] : ((await network.groups(source.namespace, 'hint')) ?? [])
  const own = groups.filter((group) => isSame(group.object, source))
  const [first] = own.length > 0 ? own : predictedGroups(source, object)
  if (!first) return []
  const client = own.length > 1 ? { ...first, running: own.flatMap(({ running }) => running) } : first
  const aliases = client.pod.spec?.hostAliases?.flatMap(({ hostnames }) => hostnames ?? []) ?? []
  const found: Resolution[] = []
  for (const mention of mentions.slice(0, addressesMax))
    if (![...aliases, client.pod.spec?.hostname].includes(mention.host)) found.push(...(await resolveHost(network, client, mention)))
  return found
}

const addressText = ({ host, port }: Mention): string => (port ? `${host}:${port}` : host)

function settingText({ key, origin }: Setting): string {
  return origin ? `${fieldText(origin.path)} of ConfigMap ${origin.object.name}` : key
}

async function resolveHost(network: Network, client: PodGroup, mention: Mention): Promise<Resolution[]> {
  const { setting, portSetting, host } = mention
  const value = addressText(mention)
  const where = [setting, portSetting].flatMap((one) => (one && settingText(one)) || []).join(' and ')
  const described = (problem: Problem): Problem => ({
    ...(setting.origin && { fault: setting.origin }),
    ...problem,
    problem: `has the address ${value}${where && ` in ${where}`}, but ${problem.problem}`,
    effect: mention.isSure ? problem.effect : 'note',
  })
  const reading = await lookUp(network, host, client.object.namespace)
  if (!reading) {
    const unknown = await unknownHost(network, client, mention)
    return unknown ? [resolution(value, unknown[0], [], described(unknown[1]))] : []
  }
  const { service: name, found: service, pod, wrongEnding } = reading
  const full = `${pod ? `${pod}.` : ''}${name.name}.${name.namespace}.svc.cluster.local`
  const problem: Problem | undefined = wrongEnding
    ? { reason: 'UnknownHost', problem: `the Service's full name is ${full}`, effect: 'blocks' }
    : ((await withoutDns(network, client)) ??
      (pod ? await unknownPod(network, service, pod, client.object.namespace) : undefined) ??
      (await problemAt(network, client, mention, await behindAlias(network, service), pod !== undefined)))
  const index = service.spec?.ports?.findIndex(({ port }) => port === (mention.port ?? mention.defaultPort)) ?? -1
  const resolved = resolution(value, name, [name], problem && described(problem))
  return [{ ...resolved, ...(index >= 0 && { via: ['spec', 'ports', index] }) }]
}

async function behindAlias(network: Network, service: Service): Promise<Service> {
  const { type, externalName = '' } = service.spec ?? {}
  return (type === 'ExternalName' && externalName.includes('.svc.') && (await lookUp(network, externalName, ''))?.found) || service
}

/** Returns the reason why the client cannot resolve any in-cluster name, or undefined if no such reason is found. */
async function withoutDns(network: Network, client: PodGroup): Promise<Problem | undefined> {
  const { object, pod } = client
  if (!wantsClusterDns(pod)) {
    if (pod.spec?.dnsConfig?.nameservers?.length) return undefined
    const isByHost = (pod.spec?.dnsPolicy ?? 'ClusterFirst') === 'ClusterFirst'
    const cause = isByHost ? 'hostNetwork without the dnsPolicy ClusterFirstWithHostNet' : `the dnsPolicy ${pod.spec?.dnsPolicy}`
    const fault = { object, path: [...(templatePaths.get(keyOfType(object)) ?? []), 'spec', isByHost ? 'hostNetwork' : 'dnsPolicy'] }
    return { reason: 'NoClusterDns', problem: `a pod with ${cause} does not use the cluster's DNS`, effect: 'blocks', fault }
  }
  const dns = dnsPod('')
  const server = {
    object: { group: 'apps', kind: 'Deployment', namespace: 'kube-system', name: 'coredns' },
    workload: dns,
    pod: dns,
    running: [],
  }
  const request = { client, server, port: 53, protocol: 'UDP' }
  const denial = await denialOf(network, 'Egress', request)
  if (!denial) return undefined
  const { text, fault, nearest, isDefaultOnly } = await faultOf(network, denial, object.namespace)
  // A rule that opens port 53 or 5353 may be right for the real cluster, whose DNS pods can have other labels or, in OpenShift, use 5353.
  const rules = denial.isolating.flatMap((policy) => rulesOf(policy, 'Egress')).filter(({ ports }) => ports.length > 0)
  const isForOtherDns = rules.some((rule) => [53, 5353].some((port) => admitsPort(rule, { ...request, port })))
  const isCertain = !network.isPartial || nearest.some(({ isClose }) => isClose) || !(isDefaultOnly || isForOtherDns)
  return { reason: 'NoClusterDns', problem: `it cannot be resolved: ${text}`, effect: blocksIf(isCertain), fault, nearest }
}

async function problemAt(
  network: Network,
  client: PodGroup,
  mention: Mention,
  service: Service,
  isToPod: boolean,
): Promise<Problem | undefined> {
  if (service.spec?.type === 'ExternalName') return undefined
  const all = service.spec?.ports ?? []
  // If a URL has no port, the program may add a port from another setting. So the scheme's default port is assumed only if no setting
  // contains a port of the Service.
  const number = mention.port ?? (all.some(({ port }) => mention.hasNumber(port)) ? undefined : mention.defaultPort)
  const isDirect = isToPod || isHeadless(service)
  const listed = all.filter((one) => (number ?? one.port) === one.port && (mention.protocol ?? protocolOf(one)) === protocolOf(one))
  const direct = { port: number ?? 0, protocol: mention.protocol ?? protocolOf(listed[0] ?? {}) }
  const ports = isDirect && number ? [direct] : listed
  const wrongPort = isDirect
    ? await undeclaredPort(network, service, number)
    : await unlistedPort(network, service, mention, number, listed)
  // A pod's settings often contain its own address, which it advertises to others. A pod can always reach itself.
  const isOwn = selects(service, client)
  const { portSetting } = mention
  const atPort = portSetting && { fault: portSetting.origin ?? { object: client.object, path: portSetting.path } }
  if (wrongPort) return { ...wrongPort, ...atPort, ...(isOwn && { effect: 'note' }) }
  const obstacle = isOwn && !isToPod ? undefined : await obstacleAtAll(network, client, service, ports)
  return obstacle && (isOwn || (await isShared(network, client, mention))) ? { ...obstacle, effect: 'note' } : obstacle
}

/** Returns an obstacle only if all of `ports` are blocked. Several ports are passed if it is unknown which port the client uses. */
async function obstacleAtAll(
  network: Network,
  client: PodGroup,
  service: Service,
  ports: readonly ServicePort[],
): Promise<Problem | undefined> {
  const obstacles: Problem[] = []
  for (const port of ports) {
    const obstacle = await obstacleTo(network, service, port, client, client.object.namespace)
    if (!obstacle) return undefined
    obstacles.push(obstacle)
  }
  return obstacles[0]
}

/** Whether the address comes from a ConfigMap that several workloads import with envFrom. The key may then be meant for another one. */
async function isShared(network: Network, client: PodGroup, { setting: { origin, path } }: Mention): Promise<boolean> {
  if (!origin || !path.includes('envFrom')) return false
  const groups = (await network.groups(client.object.namespace, 'hint')) ?? []
  const importers = groups.filter(({ pod }) =>
    pod.spec?.containers?.some(({ envFrom }) => envFrom?.some(({ configMapRef }) => configMapRef?.name === origin.object.name)),
  )
  return new Set(importers.map(({ workload }) => workload)).size > 1
}

async function unlistedPort(
  network: Network,
  service: Service,
  mention: Mention,
  number: number | undefined,
  listed: readonly ServicePort[],
): Promise<Problem | undefined> {
  const problem = `${objectText(nameOf(serviceType, service), service.metadata.namespace ?? '')} has only the port ${portsText(service)}`
  if (listed.length === 0) {
    const nearest = number ? await nearestPorts(network, service, number) : []
    return {
      reason: 'UnknownPort',
      problem: mention.port || !number ? problem : `${problem}, and the URL implies ${number}`,
      effect: 'blocks',
      nearest,
    }
  }
  if (number || mention.portSetting || listed.some(({ port }) => mention.hasNumber(port))) return undefined
  // If no port is configured, a client of a database uses the database's default port.
  const usual = [...defaultPorts.values()].filter((port) => port > 443 && !listed.some((one) => one.port === port))
  const backends = await network.backends(service)
  const hidden = usual.find((port) => backends.some(({ pod }) => listed.some((one) => targetPortOf(pod, one) === port)))
  return hidden ? { reason: 'UnknownPort', problem: `${problem}, not the usual ${hidden}`, effect: 'note' } : undefined
}

/**
 * Notes a port that the pods do not declare. The name of a headless Service or of a pod resolves directly to pod IPs, so the client must
 * use a container port, and the Service's mapping to `targetPort` does not apply.
 */
async function undeclaredPort(network: Network, service: Service, number: number | undefined): Promise<Problem | undefined> {
  const backends = await network.backends(service)
  const ports = service.spec?.ports ?? []
  const known = backends.flatMap(({ pod }) => [
    ...declaredPorts(pod).map(({ containerPort }) => containerPort),
    ...ports.flatMap((one) => targetPortOf(pod, one) ?? []),
  ])
  if (!number || known.length === 0 || known.includes(number)) return undefined
  const problem = `that name leads straight to the pods of Service ${service.metadata.name}, which declare only the port ${few(known)}`
  return { reason: 'UndeclaredPort', problem, effect: 'note' }
}
