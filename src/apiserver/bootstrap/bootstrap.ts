/**
 * What kube-apiserver makes by itself when it starts: the system's namespaces, the Service default/kubernetes with its
 * endpoints, the system's priority classes, the default address range, what extension servers authenticate by, and the
 * objects it is given (the bootstrap RBAC). All that is absent goes into the store in a few transactions, because a
 * cluster is to be up in a second; of what is there, the rules of bootstrap roles are brought up to date. The endpoints are
 * service-endpoints.ts's from then on.
 */
import { decodeObject } from '../../api/codec/body.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { Kind } from '../../api/kind.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import { formatMicroTime, formatTime } from '../../api/meta/time.js'
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Compare, Operation } from '../../store/protocol.js'
import { builtinServices } from '../aggregation/local-services.js'
import { addressAt, addressRange } from '../allocation/addresses.js'
import { addressObject } from '../allocation/service-allocation.js'
import { noCompanions } from '../resource/commit.js'
import { sameData, sameObject } from '../resource/equal.js'
import { keyOf } from '../resource/keys.js'
import type { BootstrapObject, ResourceSettings } from '../resource/options.js'
import { fillSystemFields } from '../resource/prepare.js'
import { resourceOf } from '../resource/read.js'
import { trackWrite } from '../resource/tracking.js'
import { storedText } from '../resource/wire-form.js'
import type { World } from '../resource/world.js'
import { nameService, type ServerAddress, systemObjects } from './objects.js'

/** Objects in one transaction; etcd allows 128 operations. */
const batchObjects = 100
const encoder = new TextEncoder()
/** Says that the server may bring a bootstrap role up to date. */
const autoupdate = 'rbac.authorization.kubernetes.io/autoupdate'

/** An object that is to be there. */
export interface Planned {
  readonly kind: Kind
  readonly key: string
  /** The object, decoded and defaulted; most starts need none of them. */
  readonly decoded: () => KubeObject
}

/** How often what must never be gone is looked after; upstream's kubernetesservice controller does so as often. */
const keepEveryMs = 10_000
/** What is made again when it was deleted while the server runs; upstream has a controller for each. */
const keptKinds: ReadonlySet<string> = new Set(['Namespace', 'Service', 'IPAddress', 'ConfigMap'])

/** All that a cluster has from the start, in the order in which it is made. */
export function systemOf(world: World, settings: ResourceSettings, serviceCidrs: readonly string[]): readonly Planned[] {
  const range = addressRange(serviceCidrs[0] ?? '')
  const system = range
    ? systemObjects({
        address: addressAt(range, 1),
        advertise: advertisedBy(settings),
        now: formatMicroTime(world.context.clock.now()),
        serviceCidrs,
        authenticationConfig: settings.authenticationConfig ?? {},
      })
    : []
  const services = builtinServices(world.registry.groupVersions(), formatTime(world.context.clock.now()))
  const all = [...system, ...services, ...(settings.bootstrapObjects ?? [])].flatMap((object) => planned(world, object))
  if (!range) return all
  const { nameServer } = settings
  const addresses = planAddress(world, addressAt(range, 1), 'default', 'kubernetes')
  if (!nameServer) return [...all, ...addresses]
  const names = addressAt(range, nameServicePlace)
  const objects = nameService(names, nameServer).flatMap((object) => planned(world, object))
  return [...all, ...addresses, ...objects, ...planAddress(world, names, 'kube-system', 'kube-dns')]
}

/** Which address of the range is that of the cluster's DNS: kubeadm's GetDNSIP. */
const nameServicePlace = 10

export function advertisedBy({ advertise = { ip: '127.0.0.1', port: 6443 } }: ResourceSettings): ServerAddress {
  return advertise
}

/** Store errors that a slow machine or an election causes. */
const transientCodes: ReadonlySet<string> = new Set([
  'DeadlineExceeded',
  'ActorDown',
  'ActorNotRunning',
  'Overloaded',
  'NoLeader',
  'LeaderChanged',
])
const retryMs = 100

/** Repeats an idempotent step of the server's start until the store responds. */
export async function untilStoreResponds({ context }: World, step: () => Promise<void>): Promise<void> {
  for (;;)
    try {
      return await step()
    } catch (error) {
      if (!isTransient(error)) throw error
      context.log.warn('Cannot write the system objects; retrying', { message: messageOf(error) })
      await sleep(context.clock, retryMs, context.signal)
    }
}

function isTransient(error: unknown): boolean {
  if (error instanceof ApiError) return [429, 503, 504].includes(error.status.code ?? 0)
  return error instanceof CodedError && transientCodes.has(error.code)
}

/** Runs after the watch cache is filled. Throws when the store cannot be written. */
export async function bootstrap(world: World, system: readonly Planned[]): Promise<void> {
  const absent = await createAbsent(world, system)
  await world.reader.fresh('')
  for (const one of system) if (!absent.includes(one) && !isEndpoints(one.kind)) await bringUpToDate(world, one)
}

/** Makes the system's namespaces and the Service default/kubernetes again whenever they were deleted, until the actor stops. */
export async function keepSystem(world: World, system: readonly Planned[]): Promise<void> {
  const { clock, signal, log } = world.context
  const kept = system.filter(({ kind }) => keptKinds.has(kind.kind))
  while (!signal.aborted) {
    await sleep(clock, keepEveryMs, signal).catch(() => {})
    try {
      if (!signal.aborted) await createAbsent(world, kept)
    } catch (error) {
      if (!(error instanceof CodedError)) throw error
      log.warn('Cannot restore the system objects', { message: messageOf(error) })
    }
  }
}

/** Those that were not there, and are now. */
export async function createAbsent(world: World, planned: readonly Planned[]): Promise<Planned[]> {
  const absent = planned.filter(({ kind, key }) => !world.watchCache.resource(kind).get(key))
  for (let i = 0; i < absent.length; i += batchObjects) await createAll(world, absent.slice(i, i + batchObjects))
  return absent
}

/** An object as it is to be made; nothing for a kind that is not served. */
export function planned(world: World, given: BootstrapObject): Planned[] {
  const { group = '', version = '' } = parseApiVersion(given.apiVersion) ?? {}
  const kind = world.registry.findKind({ group, version, kind: given.kind })
  if (!kind) return []
  const decoded = (): KubeObject => {
    const object = omitEmpty(decodeObject(given, { gvk: kind, schema: kind.schema }, world.registry, 'Ignore').object, kind.schema)
    kind.strategy.applyDefaults?.(object)
    return object
  }
  return [{ kind, decoded, key: keyOf(kind, given.metadata.namespace ?? '', given.metadata.name) }]
}

/** The claim of a Service to its address. */
function planAddress(world: World, address: string, namespace: string, name: string): Planned[] {
  const kind = world.registry.findKind({ group: 'networking.k8s.io', version: 'v1', kind: 'IPAddress' })
  if (!kind) return []
  const { ids, clock } = world.context
  const decoded = (): KubeObject => addressObject(kind, { address, namespace, name, uid: ids.uid(), now: clock.now() })
  return [{ kind, decoded, key: keyOf(kind, '', address) }]
}

/** What an absent object is stored as. */
function firstValue({ registry, context }: World, { kind, decoded }: Planned): Uint8Array {
  const object = trackWrite({ registry, kind, subresource: '', manager: 'kube-apiserver', now: context.clock.now() }, decoded(), undefined)
  fillSystemFields(object, context)
  if (kind.strategy.hasGeneration) object.metadata.generation = 1
  return encoder.encode(storedText(object, kind.schema))
}

/** All or, when somebody else made one of them first, each by itself. */
async function createAll(world: World, planned: readonly Planned[]): Promise<void> {
  const compare = planned.map(({ key }): Compare => ({ key, target: 'modRevision', is: '=', value: 0 }))
  const success = planned.map((one): Operation => ({ type: 'put', key: one.key, value: firstValue(world, one) }))
  // Made anew with the same values when the outcome is unknown: the condition keeps it from happening twice.
  const { succeeded } = await world.store.txn({ compare, success, failure: [] })
  if (succeeded || planned.length === 1) return
  for (const one of planned) await createAll(world, [one])
}

const isEndpoints = ({ kind }: Kind): boolean => kind === 'Endpoints' || kind === 'EndpointSlice'

/** Puts into an object that is there what is the server's to say: endpoints, the policy, what extension servers authenticate by. */
export async function bringUpToDate(world: World, { kind, decoded, key }: Planned): Promise<void> {
  const resourceCache = world.watchCache.resource(kind)
  const item = resourceCache.get(key)
  const isAuthentication = key.endsWith('/kube-system/extension-apiserver-authentication')
  const isPolicy = kind.group === 'rbac.authorization.k8s.io' && item?.object.metadata.annotations?.[autoupdate] === 'true'
  if (!item || !(isEndpoints(kind) || isPolicy || isAuthentication)) return
  const object = decoded()
  const next = structuredClone(item.object)
  if (isEndpoints(kind)) {
    for (const name of ['subsets', 'endpoints', 'ports', 'addressType']) if (name in object) next[name] = object[name]
  } else if (isAuthentication) {
    if (object.data) next.data = { ...(next.data as object | undefined), ...object.data }
  } else {
    // The rules of an aggregated role are its controller's.
    for (const name of object.aggregationRule ? ['subjects'] : ['rules', 'subjects'])
      if (name in object) next[name] = joined(next[name], object[name])
    if (object.metadata.labels) next.metadata.labels = { ...object.metadata.labels, ...next.metadata.labels }
  }
  if (sameObject(next, item.object)) return
  const value = encoder.encode(storedText(next, kind.schema))
  await world.committer.commit({
    resource: resourceOf(kind),
    action: 'update',
    resourceCache,
    key,
    expected: item.revision,
    value,
    ...noCompanions,
  })
}

/** The entries of both lists; nothing that an administrator added is taken away. */
function joined(have: unknown, want: unknown): unknown {
  if (!Array.isArray(want)) return have
  const list = Array.isArray(have) ? (have as unknown[]) : []
  return [...list, ...want.filter((entry) => !list.some((one) => sameData(one, entry)))]
}
