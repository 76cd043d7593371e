/**
 * Two controllers for APIServices. One checks the availability of extension servers. The other registers an APIService for each
 * group-version that a CRD serves.
 */

import { conditionIs } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import { createAbsent, planned } from '../bootstrap/bootstrap.js'
import { startReconciler } from '../bootstrap/reconcile-queue.js'
import { definitions, followOutlines } from '../custom-resources/outlines.js'
import type { Outbound } from '../ports/outbound.js'
import { removeObject, writeCondition } from '../resource/internal-writes.js'
import type { RequestScope } from '../resource/request-scope.js'
import { type AvailabilityPorts, availabilityOf } from './availability.js'
import { discover, getterOf } from './discovery.js'
import { documentsOf } from './documents.js'
import { extensionServerOf, type ProxyClient, simulatedReason } from './extension-server.js'
import type { ExtensionServers } from './extension-servers.js'
import { automanaged, customServices } from './local-services.js'

const apiServices = { group: 'apiregistration.k8s.io', resource: 'apiservices' }
/** The interval between availability checks when nothing changes. */
const resyncMs = 30_000
/**
 * No event signals that a server has started to listen, so an unavailable one is polled. The delay starts at this value and then equals the
 * time that the server has been unavailable (upstream starts at 5 s).
 */
const retryMs = 500

export interface ApiServiceControllerOptions {
  readonly outbound: Outbound | undefined
  readonly proxyClient: ProxyClient | undefined
  readonly servers: ExtensionServers
}

/** Spawns both controllers. Call it after the watch cache has synced. */
export function startApiServiceControllers(scope: RequestScope, options: ApiServiceControllerOptions): void {
  const { context, lookup } = scope
  const ports: AvailabilityPorts = { lookup, random: context.random.fork('api-services'), outbound: options.outbound }
  const readByName = (name: string): APIService | undefined => lookup.get<APIService>(apiServices, '', name)
  const remote = (): APIService[] => lookup.list<APIService>(apiServices).filter(({ spec }) => spec?.service)
  /** When each APIService became unavailable. */
  const unavailableSince = new Map<string, number>()
  const check = async (name: string): Promise<number | undefined> => {
    const object = readByName(name)
    const server = object && extensionServerOf(object, options.proxyClient)
    if (!server) {
      unavailableSince.delete(name)
      return undefined
    }
    const availability = await availabilityOf(server, ports)
    const { outbound } = ports
    // A simulated server has no documents, which gives an API without resources.
    const get = availability.reason === simulatedReason ? async () => undefined : outbound && getterOf(server, { ...ports, outbound })
    const discovery = availability.status === 'True' && get ? await discover(server, get).catch(() => undefined) : undefined
    const isNew = options.servers.discovered(server, discovery)
    // Not every server publishes OpenAPI.
    if (isNew && get)
      await documentsOf(server, get).then(
        (found) => options.servers.described(server, found),
        () => {},
      )
    await writeCondition(scope, { ...apiServices, namespace: '', name }, { type: 'Available', ...availability })
    if (availability.status === 'True') {
      unavailableSince.delete(name)
      return resyncMs
    }
    const now = context.clock.monotonic()
    const since = unavailableSince.get(name) ?? now
    unavailableSince.set(name, since)
    return Math.min(resyncMs, Math.max(retryMs, now - since))
  }
  const isInDoubt = (name: string): boolean => {
    const object = readByName(name)
    return Boolean(object?.spec?.service) && (unavailableSince.has(name) || !conditionIs(object?.status?.conditions, 'Available', 'True'))
  }
  const queue = startReconciler(context, 'api-service-availability', check, isInDoubt)
  lookup.subscribe(apiServices, ({ type, object, previous: decodePrevious }) => {
    const previous = decodePrevious?.()
    const { spec } = object as APIService
    // Ignore status changes, which this controller makes itself.
    if (type !== 'DELETED' && spec?.service && JSON.stringify(spec) !== JSON.stringify(previous?.spec)) queue.add(object.metadata.name)
  })
  const enqueueForService = (namespace: string | undefined, service: string | undefined): void => {
    for (const { metadata, spec } of remote())
      if (spec?.service?.name === service && spec?.service?.namespace === namespace) queue.add(metadata.name ?? '')
  }
  lookup.subscribe({ group: '', resource: 'services' }, ({ object: { metadata } }) => enqueueForService(metadata.namespace, metadata.name))
  lookup.subscribe({ group: 'discovery.k8s.io', resource: 'endpointslices' }, ({ object: { metadata } }) =>
    enqueueForService(metadata.namespace, metadata.labels?.['kubernetes.io/service-name']),
  )
  for (const { metadata } of remote()) queue.add(metadata.name ?? '')

  startCrdRegistration(scope)
}

/** Maintains one APIService for each served CRD version, and deletes the stale ones. */
function startCrdRegistration(scope: RequestScope): void {
  const { context, lookup } = scope
  const outlines = followOutlines(lookup)
  const queue = startReconciler(context, 'custom-api-services', async () => {
    const wanted = customServices(outlines(), formatTime(context.clock.now()))
    const names = new Set(wanted.map(({ metadata }) => metadata.name))
    const own = lookup.list(apiServices).filter(({ metadata }) => metadata.labels?.[automanaged] === 'true')
    await createAbsent(
      scope,
      wanted.flatMap((one) => planned(scope, one)),
    )
    for (const { metadata } of own)
      if (!names.has(metadata.name)) await removeObject(scope, { ...apiServices, namespace: '', name: metadata.name })
    return undefined
  })
  lookup.subscribe(definitions, () => queue.add('all'))
  queue.add('all')
}
