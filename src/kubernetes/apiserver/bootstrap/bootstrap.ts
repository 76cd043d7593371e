/**
 * Creates the objects that kube-apiserver creates at startup: the system namespaces, the Service default/kubernetes and its endpoints, the
 * system priority classes, the default ServiceCIDR, the extension-apiserver-authentication ConfigMap, and the configured extras such as the
 * bootstrap RBAC policy. Missing objects are written in a few large transactions, so that a cluster starts in about a second. Existing
 * bootstrap roles are reconciled. After startup, service-endpoints.ts maintains the endpoints.
 */

import { asCheck, sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { cloneJson } from '../../../base/records.js'
import type { Compare, Operation } from '../../../store/protocol.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import { rootCaConfigMap } from '../../api/meta/controller-defaults.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import { formatMicroTime, formatTime } from '../../api/meta/time.js'
import { builtinServices } from '../aggregation/local-services.js'
import { addressAt, addressRange } from '../allocation/addresses.js'
import { addressObject } from '../allocation/service-allocation.js'
import { noCompanions } from '../resource/commit.js'
import { sameData, sameObject } from '../resource/equal.js'
import { keyOf } from '../resource/keys.js'
import type { BootstrapObject, ResourceSettings } from '../resource/options.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'
import { storedText } from '../resource/wire-form.js'
import { decodeAndDefault, encodeNew, fillTemplate, kindOf } from './encode.js'
import { dnsService, type ServerAddress, serverLabel, systemObjects } from './objects.js'
import { prefilled } from './prefill.js'

/** Objects per transaction. etcd allows 128 operations. */
const batchObjects = 100
const encoder = new TextEncoder()
/** This annotation allows the server to reconcile a bootstrap role or binding. */
const autoupdate = 'rbac.authorization.kubernetes.io/autoupdate'

/** An object that must exist. */
export interface Planned {
  readonly kind: Kind
  readonly key: string
  /** Decodes and defaults the object. It is lazy because most objects already exist after a restart. */
  readonly decoded: () => KubeObject
  readonly template?: string | undefined
}

/** The interval at which deleted system objects are restored, the same as in upstream's kubernetesservice controller. */
const keepEveryMs = 10_000
/** System objects of these kinds are recreated if they are deleted. Upstream has a controller for each. */
const keptKinds: ReadonlySet<string> = new Set(['Namespace', 'Service', 'IPAddress', 'ConfigMap'])

/** Returns all bootstrap objects in creation order. */
export function planSystemObjects(scope: RequestScope, settings: ResourceSettings, serviceCidrs: readonly string[]): readonly Planned[] {
  const range = addressRange(serviceCidrs[0] ?? '')
  const system = range
    ? systemObjects({
        address: addressAt(range, 1),
        advertise: advertisedBy(settings),
        now: formatMicroTime(scope.context.clock.now()),
        leaseLabel: serverLabel(isGateOn('APIServerIdentity', scope.registry.gates)),
        serviceCidrs,
        authenticationConfig: settings.authenticationConfig ?? {},
      })
    : []
  const services = builtinServices(scope.registry.groupVersions(), formatTime(scope.context.clock.now()))
  const templates = new Map(settings.readTemplates?.())
  const given = prefilled([...system, ...services, ...(settings.bootstrapObjects ?? [])], settings.prefill)
  const all = given.flatMap((object) => planned(scope, object, templates.get(JSON.stringify(object))))
  if (!range) return all
  const { nameServer } = settings
  const addresses = planAddress(scope, addressAt(range, 1), 'default', 'kubernetes')
  if (!nameServer) return [...all, ...addresses]
  const names = addressAt(range, dnsServiceOffset)
  const objects = dnsService(names, nameServer).flatMap((object) => planned(scope, object))
  return [...all, ...addresses, ...objects, ...planAddress(scope, names, 'kube-system', 'kube-dns')]
}

/** The offset of the DNS Service's address in the Service range (kubeadm's GetDNSIP). */
const dnsServiceOffset = 10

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
export async function untilStoreResponds({ context }: RequestScope, step: () => Promise<void>): Promise<void> {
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
  if (error instanceof ApiError) return [429, 503, 504].includes(error.status.code ?? 0) || error.status.reason === 'ServerTimeout'
  return error instanceof CodedError && transientCodes.has(error.code)
}

/** Call it after the watch cache has synced. Throws if the store cannot be written. */
export async function bootstrap(scope: RequestScope, system: readonly Planned[]): Promise<void> {
  const absent = await createAbsent(scope, system)
  await scope.reader.fresh('')
  for (const one of system) if (!absent.includes(one) && (isDns(one) || !isEndpoints(one.kind))) await reconcileExisting(scope, one)
}

/** Call it before bootstrap(). The result reports whether the creations of bootstrap() are the only writes that a kind has had. */
export function trackBootstrap({ watchCache }: RequestScope, system: readonly Planned[]): (kind: Kind) => boolean {
  const expected = new Map<Kind, { readonly generation: number; readonly end: number }>()
  for (const { kind } of watchCache.size === 0 ? system : []) {
    const { generation, end } = expected.get(kind) ?? watchCache.resource(kind)
    expected.set(kind, { generation, end: end + 1 })
  }
  return (kind) => {
    const { generation, end } = watchCache.resource(kind)
    return sameData({ generation, end }, expected.get(kind))
  }
}

/** Periodically recreates deleted system objects, until the actor stops. */
export async function restoreSystemObjects(scope: RequestScope, system: readonly Planned[]): Promise<void> {
  const { clock, signal, log } = scope.context
  // The root CA's own controller restores its ConfigMaps.
  const kept = system.filter(({ kind, key }) => keptKinds.has(kind.kind) && !key.endsWith(`/${rootCaConfigMap.name}`))
  const purpose = asCheck('restoring system objects', () => kept.some((one) => isAbsent(scope, one)))
  while (!signal.aborted) {
    await sleep(clock, keepEveryMs, signal, purpose).catch(() => {})
    try {
      if (signal.aborted) return
      const created = createAbsent(scope, kept)
      scope.context.activity.during({ kind: 'work', what: purpose.what }, created, signal)
      await created
    } catch (error) {
      if (!(error instanceof CodedError)) throw error
      log.warn('Cannot restore the system objects', { message: messageOf(error) })
    }
  }
}

const isAbsent = ({ watchCache }: RequestScope, { kind, key }: Planned): boolean => !watchCache.resource(kind).get(key)

/** Whether createAbsent() or reconcileExisting() would write the object. */
export const needsRepair = (scope: RequestScope, one: Planned): boolean => isAbsent(scope, one) || repairOf(scope, one) !== undefined

/** These writes belong to no request, so the committer does not record them for the barrier. */
function recordWrite({ committer, context }: RequestScope, revision: number): void {
  if (revision > (committer.lastOwnWrite?.revision ?? 0))
    committer.lastOwnWrite = { revision, writer: context.self.name, what: 'writing system objects' }
}

/** Creates the objects that are missing from the cache, and returns them. */
export async function createAbsent(scope: RequestScope, planned: readonly Planned[]): Promise<Planned[]> {
  const absent = planned.filter((one) => isAbsent(scope, one))
  for (let i = 0; i < absent.length; i += batchObjects) await createAll(scope, absent.slice(i, i + batchObjects))
  return absent
}

/** Resolves an object's kind and key. Returns an empty array if the kind is not served. */
export function planned({ registry }: RequestScope, given: BootstrapObject, template?: string): Planned[] {
  const kind = kindOf(registry, given)
  if (!kind) return []
  const decoded = (): KubeObject => decodeAndDefault(registry, kind, given)
  return [{ kind, decoded, template, key: keyOf(kind, given.metadata.namespace ?? '', given.metadata.name) }]
}

/** The IPAddress object for a system Service. */
function planAddress(scope: RequestScope, address: string, namespace: string, name: string): Planned[] {
  const kind = scope.registry.findKind({ group: 'networking.k8s.io', version: 'v1', kind: 'IPAddress' })
  if (!kind) return []
  const { ids, clock } = scope.context
  const decoded = (): KubeObject => addressObject(kind, { address, namespace, name, uid: ids.uid(), now: clock.now() })
  return [{ kind, decoded, key: keyOf(kind, '', address) }]
}

/** Encodes a new object for the store. */
function firstValue({ registry, context }: RequestScope, { kind, decoded, template }: Planned): Uint8Array {
  const stamp = { uid: context.ids.uid(), now: context.clock.now() }
  return encoder.encode(template ? fillTemplate(template, stamp) : encodeNew(registry, kind, decoded(), stamp))
}

/** Creates the objects in one transaction. If another server created one of them first, falls back to one transaction each. */
async function createAll(scope: RequestScope, planned: readonly Planned[]): Promise<void> {
  const compare = planned.map(({ key }): Compare => ({ key, target: 'modRevision', is: '=', value: 0 }))
  const success = planned.map((one): Operation => ({ type: 'put', key: one.key, value: firstValue(scope, one) }))
  // Safe to retry when the outcome is unknown, because the compares prevent a second write.
  const { succeeded, revision } = await scope.store.txn({ compare, success, failure: [] })
  if (succeeded) recordWrite(scope, revision)
  if (succeeded || planned.length === 1) return
  for (const one of planned) await createAll(scope, [one])
}

const isEndpoints = ({ kind }: Kind): boolean => kind === 'Endpoints' || kind === 'EndpointSlice'

const isDns = ({ key }: Pick<Planned, 'key'>): boolean => key.endsWith('/kube-system/kube-dns')

/** Earlier releases stored kube-dns without its metrics port. Returns it with that port, unless a user has pointed it elsewhere. */
function withMetricsPort(stored: KubeObject, wanted: KubeObject): KubeObject | undefined {
  const next = cloneJson(stored)
  const [have, want] = [next, wanted].map((one) => (one.spec ?? one) as { ports?: unknown[]; selector?: unknown; endpoints?: unknown })
  const isOwn = have && !have.selector && sameData(have.endpoints, want?.endpoints)
  if (!isOwn || have.ports?.length !== 2 || !want?.ports || !sameData(have.ports, want.ports.slice(0, -1))) return undefined
  have.ports = want.ports
  return next
}

/** Returns the object with its server-owned fields restored, and the revision that it replaces, unless nothing would change. */
function repairOf(scope: RequestScope, { kind, decoded, key }: Planned): { next: KubeObject; expected: number } | undefined {
  const item = scope.watchCache.resource(kind).get(key)
  if (item && isDns({ key })) {
    const next = withMetricsPort(item.object, decoded())
    return next && { next, expected: item.revision }
  }
  const isAuthentication = key.endsWith('/kube-system/extension-apiserver-authentication')
  const isPolicy = kind.group === 'rbac.authorization.k8s.io' && item?.object.metadata.annotations?.[autoupdate] === 'true'
  if (!item || !(isEndpoints(kind) || isPolicy || isAuthentication)) return undefined
  const object = decoded()
  const next = cloneJson(item.object)
  if (isEndpoints(kind)) {
    for (const name of ['subsets', 'endpoints', 'ports', 'addressType']) if (name in object) next[name] = object[name]
  } else if (isAuthentication) {
    if (object.data) next.data = { ...(next.data as object | undefined), ...object.data }
  } else {
    // The aggregation controller owns the rules of an aggregated role.
    for (const name of object.aggregationRule ? ['subjects'] : ['rules', 'subjects'])
      if (name in object) next[name] = union(next[name], object[name])
    if (object.metadata.labels) next.metadata.labels = { ...object.metadata.labels, ...next.metadata.labels }
  }
  return sameObject(next, item.object) ? undefined : { next, expected: item.revision }
}

/** Reconciles the server-owned fields of an existing object: the endpoints, the RBAC policy or the authentication ConfigMap. */
export async function reconcileExisting(scope: RequestScope, one: Planned): Promise<void> {
  const { kind, key } = one
  const repair = repairOf(scope, one)
  if (!repair) return
  const committed = await scope.committer.commit({
    resource: resourceOf(kind),
    action: 'update',
    resourceCache: scope.watchCache.resource(kind),
    key,
    expected: repair.expected,
    value: encoder.encode(storedText(repair.next, kind.schema)),
    ...noCompanions,
  })
  if (committed.type === 'done') recordWrite(scope, committed.revision)
}

/** The union of both lists, so that entries added by an administrator are kept. */
function union(have: unknown, want: unknown): unknown {
  if (!Array.isArray(want)) return have
  const list = Array.isArray(have) ? (have as unknown[]) : []
  return [...list, ...want.filter((entry) => !list.some((one) => sameData(one, entry)))]
}
