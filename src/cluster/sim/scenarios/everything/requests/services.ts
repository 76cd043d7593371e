/** The specs of generated Services, and the rules for their addresses and node ports. */
import type { Random } from '../../../../../base/random.js'
import type { Service, ServiceSpec } from '../../../../../kubernetes/api/types/core-v1.js'
import type { Setting } from './request.js'

const portOutside = 29_999
const addressOutside = '192.0.2.1'
const port = (number: number, protocol = 'TCP') => ({ name: `${protocol.toLowerCase()}-${number}`, port: number, protocol })

/** The requested values are in the low bands, from which the API server assigns nothing by itself. Each client has its own. */
export function drawServiceSpec(random: Random, { index }: Setting): ServiceSpec {
  const type = random.pick(['ClusterIP', 'NodePort', 'NodePort', 'LoadBalancer', 'LoadBalancer', 'ExternalName'])
  if (type === 'ExternalName') return { type, externalName: 'example.com' }
  const firstPort = 30_040 + 3 * index
  // Every second client nearly always asks for its values, so that its Services compete for them.
  const share = index % 2 === 0 ? 0.85 : 0.35
  const sometimes = <T>(...values: T[]): T | undefined => (random.chance(share) ? random.pick(values) : undefined)
  const rarely = <T>(value: T, otherwise: T): T => (random.chance(0.3) ? value : otherwise)
  const ports = random.pick([[port(80)], [port(80), port(81)], [port(53), port(53, 'UDP')]])
  const nodePort = type === 'ClusterIP' ? undefined : sometimes(firstPort, firstPort, firstPort, rarely(portOutside, firstPort + 1))
  const address = `10.96.0.${100 + index}`
  const isLocal = type === 'LoadBalancer' && random.chance(0.6)
  const spec = {
    type,
    ports: ports.map((one, i) => (i === 0 ? { ...one, nodePort } : one)),
    clusterIP: sometimes(address, undefined, rarely(addressOutside, undefined), type === 'ClusterIP' ? 'None' : address),
    ipFamilyPolicy: sometimes('SingleStack', 'PreferDualStack', 'PreferDualStack'),
    ...(isLocal && { externalTrafficPolicy: 'Local', healthCheckNodePort: sometimes(firstPort + 2) }),
  }
  return spec as ServiceSpec
}

const needsNodePorts = ({ type }: ServiceSpec): boolean => type === 'NodePort' || type === 'LoadBalancer'

export interface ServiceWrite {
  readonly spec: ServiceSpec
  readonly old: ServiceSpec | undefined
  readonly others: readonly Service[]
  readonly dryRun: boolean
  /** Whether another request may be in progress, and have reserved any of the values. */
  readonly hasRival: boolean
}

/** Returns the codes of the reasons for which the write must be refused, and of those for which it may be. */
export function serviceRefusals({ spec, old = {}, others, dryRun, hasRival }: ServiceWrite): { must: number[]; may: number[] } {
  const { clusterIP, healthCheckNodePort } = spec
  const nodePort = spec.ports?.[0]?.nodePort
  const held = others.flatMap(({ spec }) => [spec?.clusterIP, spec?.healthCheckNodePort, ...(spec?.ports ?? []).map((one) => one.nodePort)])
  const isTaken = (value: unknown): boolean => value !== undefined && value !== 'None' && held.includes(value as string)
  const changes = (value: unknown, was: unknown): boolean => value !== undefined && was !== undefined && value !== was
  const isInvalid =
    clusterIP === addressOutside ||
    changes(clusterIP, old.clusterIP) ||
    changes(healthCheckNodePort, old.healthCheckNodePort) ||
    (old.clusterIP === 'None' && needsNodePorts(spec))
  const unavailable = [
    ...(nodePort === portOutside || isTaken(nodePort) || isTaken(clusterIP) ? [422] : []),
    ...(isTaken(healthCheckNodePort) ? [500] : []),
  ]
  const contested = hasRival ? [...(nodePort || clusterIP ? [422] : []), ...(healthCheckNodePort ? [500] : [])] : []
  // A dry run need not see what is allocated.
  return { must: [...(isInvalid ? [422] : []), ...(dryRun ? [] : unavailable)], may: [...unavailable, ...contested] }
}

/** Returns what is wrong with the addresses and ports that a write has given a Service. */
export function allocationProblem(
  given: ServiceSpec,
  old: ServiceSpec | undefined,
  result: ServiceSpec,
  setting: Setting,
): string | undefined {
  const { clusterIP, clusterIPs = [], ports = [], healthCheckNodePort } = result
  if (result.type !== given.type) return `has the type ${result.type}`
  if (given.type === 'ExternalName') return clusterIPs.length > 0 ? 'has an address' : undefined
  const policy = given.ipFamilyPolicy ?? old?.ipFamilyPolicy
  const families = setting.isDualStack && policy === 'PreferDualStack' && clusterIP !== 'None' ? 2 : 1
  if (clusterIPs.length !== families || clusterIPs[0] !== clusterIP) return `has the addresses ${clusterIPs}`
  if (clusterIP !== (given.clusterIP ?? old?.clusterIP ?? clusterIP)) return `has another address, ${clusterIP}`
  if (ports.some(({ nodePort }) => Boolean(nodePort) !== needsNodePorts(given))) return 'has the wrong number of node ports'
  const [first, second] = ports
  const wanted = given.ports?.[0]?.nodePort ?? old?.ports?.find(({ name }) => name === first?.name)?.nodePort
  if (needsNodePorts(given) && wanted && first?.nodePort !== wanted) return `has another node port, ${first?.nodePort}`
  if (!old && first?.port === second?.port && first?.nodePort !== second?.nodePort) return 'has two node ports for one port number'
  if (given.externalTrafficPolicy !== 'Local') return healthCheckNodePort ? 'has a health check port' : undefined
  const wantedHealth = given.healthCheckNodePort ?? old?.healthCheckNodePort ?? healthCheckNodePort
  return healthCheckNodePort && healthCheckNodePort === wantedHealth ? undefined : `has the health check port ${healthCheckNodePort}`
}
