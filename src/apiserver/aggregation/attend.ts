/**
 * Sees to the APIServices: those of custom resources are there as long as what they stand for, and of those that others
 * serve it is known whether they can be had.
 */

import { formatTime } from '../../api/meta/time.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import { createAbsent, planned } from '../bootstrap/bootstrap.js'
import { attend } from '../bootstrap/reconcile-queue.js'
import type { Outbound } from '../ports/outbound.js'
import { removeObject, writeCondition } from '../resource/own-writes.js'
import type { World } from '../resource/world.js'
import { type AvailabilityPorts, availabilityOf } from './availability.js'
import { discover, getterOf } from './discovery.js'
import { documentsOf } from './documents.js'
import { extensionServerOf, type ProxyClient } from './extension-server.js'
import type { ExtensionServers } from './extension-servers.js'
import { automanaged, customServices } from './local-services.js'

const apiServices = { group: 'apiregistration.k8s.io', resource: 'apiservices' }
const definitions = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' }
/** How often a server is looked at when nothing is heard of it. */
const againMs = 30_000
/**
 * Nobody tells when a program begins to listen: who cannot be had is looked at again after this, and later after as long as that has been so
 * (upstream begins with 5 s).
 */
const retryMs = 500

export interface AttendOptions {
  readonly outbound: Outbound | undefined
  readonly proxyClient: ProxyClient | undefined
  readonly servers: ExtensionServers
}

/** Begins, by Context.spawn. Called when the watch cache is filled. */
export function attendApiServices(world: World, options: AttendOptions): void {
  const { context, lookup } = world
  const ports: AvailabilityPorts = { lookup, random: context.random.fork('api-services'), outbound: options.outbound }
  const readByName = (name: string): APIService | undefined => lookup.get(apiServices, '', name) as APIService | undefined
  const remote = (): APIService[] => (lookup.list(apiServices) as unknown as APIService[]).filter(({ spec }) => spec?.service)
  /** Since when each cannot be had. */
  const missing = new Map<string, number>()
  const due = attend(context, 'api-service-availability', async (name) => {
    const object = readByName(name)
    const server = object && extensionServerOf(object, options.proxyClient)
    if (!server) {
      missing.delete(name)
      return undefined
    }
    const availability = await availabilityOf(server, ports)
    const { outbound } = ports
    const get = outbound && getterOf(server, { ...ports, outbound })
    const discovery = availability.status === 'True' && get ? await discover(server, get).catch(() => undefined) : undefined
    const isNew = options.servers.discovered(server, discovery)
    // Not every server describes itself.
    if (isNew && get)
      await documentsOf(server, get).then(
        (found) => options.servers.described(server, found),
        () => {},
      )
    await writeCondition(world, { ...apiServices, namespace: '', name }, { type: 'Available', ...availability })
    if (availability.status === 'True') {
      missing.delete(name)
      return againMs
    }
    const now = context.clock.monotonic()
    const since = missing.get(name) ?? now
    missing.set(name, since)
    return Math.min(againMs, Math.max(retryMs, now - since))
  })
  lookup.subscribe(apiServices, ({ type, object, previous: decodePrevious }) => {
    const previous = decodePrevious?.()
    const { spec } = object as APIService
    // Its status is what is written here.
    if (type !== 'DELETED' && spec?.service && JSON.stringify(spec) !== JSON.stringify(previous?.spec)) due.add(object.metadata.name)
  })
  const concerned = (namespace: string | undefined, service: string | undefined): void => {
    for (const { metadata, spec } of remote())
      if (spec?.service?.name === service && spec?.service?.namespace === namespace) due.add(metadata.name ?? '')
  }
  lookup.subscribe({ group: '', resource: 'services' }, ({ object: { metadata } }) => concerned(metadata.namespace, metadata.name))
  lookup.subscribe({ group: 'discovery.k8s.io', resource: 'endpointslices' }, ({ object: { metadata } }) =>
    concerned(metadata.namespace, metadata.labels?.['kubernetes.io/service-name']),
  )
  for (const { metadata } of remote()) due.add(metadata.name ?? '')

  attendCustomServices(world)
}

/** Keeps an APIService for each version that a definition serves, and none for others. */
function attendCustomServices(world: World): void {
  const { context, lookup } = world
  const due = attend(context, 'custom-api-services', async () => {
    const wanted = customServices(lookup.list(definitions) as unknown as CustomResourceDefinition[], formatTime(context.clock.now()))
    const names = new Set(wanted.map(({ metadata }) => metadata.name))
    const own = lookup.list(apiServices).filter(({ metadata }) => metadata.labels?.[automanaged] === 'true')
    await createAbsent(
      world,
      wanted.flatMap((one) => planned(world, one)),
    )
    for (const { metadata } of own)
      if (!names.has(metadata.name)) await removeObject(world, { ...apiServices, namespace: '', name: metadata.name })
    return undefined
  })
  lookup.subscribe(definitions, () => due.add('all'))
  due.add('all')
}
