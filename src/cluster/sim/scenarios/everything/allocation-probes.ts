/** Takes the allocators to their limits after the faults: the ends of each range, a range that is full or added, and a quota that fills. */
import { ApiError } from '../../../../kubernetes/api/meta/status.js'
import type { ResourceQuota, Service, ServiceSpec } from '../../../../kubernetes/api/types/core-v1.js'
import * as api from '../../../../kubernetes/client/resources.js'
import { User } from '../controllers/user.js'
import { checkAllocations } from './allocations.js'
import { mustSucceed } from './probes.js'
import type { Run } from './run.js'

const options = { namespace: 'default' }
const serviceCidrs = api.resourceType('networking.k8s.io/v1', 'servicecidrs', 'ServiceCIDR', false)
/** The offsets of the small range of IPv6 addresses that shape.ts configures (KEP-3070). The first is kept for the Service `kubernetes`. */
const small = { prefix: 'fd00:10:96::', first: 2, dynamicFrom: 17, last: 31 }
const firstDynamicPort = 30_086

const codeOf = (error: unknown): number | undefined | Promise<never> =>
  error instanceof ApiError ? error.status.code : Promise.reject(error)

export async function probeAllocation(run: Run): Promise<void> {
  await mustSucceed(run, 'AllocationsMatchServices', async () => (await problemOf(run)) ?? endpointsProblem(run))
  checkAllocations(run)
  await mustSucceed(run, 'ResponseIsJustified', () => chargesProblem(run))
}

async function problemOf(run: Run): Promise<string | undefined> {
  const { sim, log, shape } = run
  const create = (spec: ServiceSpec): Promise<ServiceSpec | number | undefined> =>
    sim.client
      .create<Service>(
        api.services,
        { apiVersion: 'v1', kind: 'Service', metadata: { generateName: 'probe-' }, spec: { ports: [{ port: 80 }], ...spec } },
        options,
      )
      .then((created) => created.spec, codeOf)
  const held = (kind: string): string[] => log.objectsAt(kind, log.revision).map(({ metadata }) => metadata.name)
  const atPort = (nodePort: number): ServiceSpec => ({ type: 'NodePort', ports: [{ port: 80, nodePort }] })
  const inside = { 29999: false, 30000: true, 32767: true, 32768: false, '10.96.0.0': false, '10.96.0.2': true, 'no address': false }
  for (const [value, isInside] of Object.entries(inside)) {
    const isFree = isInside && ![...held('NodePortAllocation'), ...held('IPAddress')].includes(value)
    const result = await create(Number(value) ? atPort(Number(value)) : { clusterIP: value })
    if (isFree ? typeof result === 'number' : result !== 422) return `a Service that asks for ${value} got ${JSON.stringify(result)}`
  }
  const many = await create({ type: 'NodePort', ports: Array.from({ length: 100 }, (_, i) => ({ name: `p${i}`, port: i + 1 })) })
  const ports = typeof many === 'object' ? (many.ports ?? []).map(({ nodePort = 0 }) => nodePort) : []
  if (new Set(ports.filter((port) => port >= firstDynamicPort)).size !== 100) return `a Service with 100 ports got ${ports}`
  const balancer = await create({ type: 'LoadBalancer', allocateLoadBalancerNodePorts: false })
  if (typeof balancer !== 'object' || balancer.ports?.[0]?.nodePort)
    return `a Service that wants no node port got ${JSON.stringify(balancer)}`
  if (!shape.settings.apiServer?.secondaryServiceCidr) return undefined

  const next = async (): Promise<string> => {
    const result = await create({ ipFamilies: ['IPv6'] })
    return String(typeof result === 'object' ? result.clusterIP : result)
  }
  for (;;) {
    const taken = held('IPAddress')
    const freeFrom = (first: number): string[] =>
      Array.from({ length: small.last - first + 1 }, (_, i) => small.prefix + (first + i).toString(16)).filter(
        (one) => !taken.includes(one),
      )
    const wanted = [freeFrom(small.dynamicFrom), freeFrom(small.first), ['500']].find(({ length }) => length > 0) ?? []
    const address = await next()
    if (!wanted.includes(address)) return `a Service got ${address} instead of one of ${wanted}`
    if (address === '500') break
  }
  await new User(sim, Promise.resolve()).create(serviceCidrs, 'added', { spec: { cidrs: ['fd00:10:97::/126'] } })
  const added = [await next(), await next(), await next(), await next()].sort().join()
  return added === '500,fd00:10:97::1,fd00:10:97::2,fd00:10:97::3' ? undefined : `a range of three addresses gave ${added}`
}

/** The Endpoints of a name go with its Service, when that is removed, and with no other object. */
async function endpointsProblem({ sim, log }: Run): Promise<string | undefined> {
  const user = new User(sim, Promise.resolve())
  for (const [resource, finalizers] of [api.configMaps, api.services].flatMap((one) => [
    [one, []] as const,
    [one, ['a.test/x']] as const,
  ])) {
    const isService = resource === api.services
    const hasEndpoints = (): boolean => log.objectsAt('Endpoints', log.revision).some(({ metadata }) => metadata.name === 'probe')
    await user.create(api.endpoints, 'probe')
    await user.create(resource, 'probe', isService ? { spec: { clusterIP: 'None' } } : {}, { finalizers })
    await user.delete(resource, 'probe')
    if (finalizers.length > 0 && !hasEndpoints()) return `a terminating ${resource.kind} has lost the Endpoints of its name`
    await user.release(resource, 'probe')
    if (hasEndpoints() === isService)
      return `the removal of a ${resource.kind} has ${isService ? 'kept' : 'deleted'} the Endpoints of its name`
  }
  return undefined
}

/** A quota is charged for what an update adds, also through the subresources that change amounts. A status is never refused. */
async function chargesProblem({ sim, log }: Run): Promise<string | undefined> {
  const user = new User(sim, Promise.resolve())
  const hard = { 'requests.cpu': '3', 'requests.storage': '3' }
  const sized = (cpu: string): object => ({ containers: [{ name: 'main', image: 'busybox:1', resources: { requests: { cpu } } }] })
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } }
  await user.create(api.pods, 'probe', { spec: sized('1') })
  await user.create(api.persistentVolumeClaims, 'probe', { spec: claim })
  await user.create(api.resourceQuotas, 'probe', { spec: { hard } })
  await user.patch(
    api.resourceQuotas,
    'probe',
    { status: { hard, used: { 'requests.cpu': '1', 'requests.storage': '1' } } },
    { subresource: 'status' },
  )
  // A server enforces only the quotas in its cache.
  await sim.settled()
  const writes: readonly [api.ResourceType, subresource: string, patch: object, outcome: string][] = [
    [api.pods, 'resize', { spec: sized('3') }, '200,3,1'],
    [api.pods, 'resize', { spec: sized('4') }, '403,3,1'],
    [api.pods, 'resize', { spec: sized('2') }, '200,3,1'],
    [api.pods, 'status', { status: { containerStatuses: [{ name: 'main', resources: { requests: { cpu: '9' } } }] } }, '200,3,1'],
    [api.persistentVolumeClaims, 'status', { status: { allocatedResources: { storage: '5' } } }, '200,3,5'],
    [api.persistentVolumeClaims, '', { metadata: { labels: { app: 'a' } } }, '200,3,5'],
  ]
  for (const [resource, subresource, patch, wanted] of writes) {
    const code = await sim.client.patch(resource, 'probe', 'strategic', patch, { ...options, subresource }).then(() => 200, codeOf)
    const quota = log.objectsAt('ResourceQuota', log.revision).find(({ metadata }) => metadata.name === 'probe') as ResourceQuota
    const seen = [code, ...Object.keys(hard).map((name) => quota.status?.used?.[name])].join()
    if (seen !== wanted)
      return `after ${JSON.stringify(patch)} for ${resource.kind}, the code and the usage are ${seen} instead of ${wanted}`
  }
  return undefined
}
