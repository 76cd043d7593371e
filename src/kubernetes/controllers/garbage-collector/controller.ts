/**
 * The garbage collector (pkg/controller/garbagecollector) watches the metadata of every deletable resource, maintains the ownership graph,
 * and deletes objects whose owners are all gone. The graph only finds candidates: before acting, the collector reads the object and its
 * owners from the API server.
 */

import { assert, rethrowInvariant } from '../../../base/assert.js'
import { asCheck, asHeartbeat, asTimer, sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import { because, type RankedTrigger } from '../../client/causes.js'
import { type DiscoveredResource, discover } from '../../client/discovery.js'
import { createInformer, type Informer } from '../../client/informer.js'
import type { ApiObject } from '../../client/resources.js'
import { ignoreNotFound, isNotFound } from '../../client/status-error.js'
import type { Controller, ControllerKit, ReconcileResult } from '../framework/controller.js'
import { tryAgain } from '../framework/dependents.js'
import { pace } from '../framework/pace.js'
import { recheckMs } from '../framework/uncached.js'
import { decideDeletion, type OwnerState } from './decision.js'
import { garbageCollectorDefinition } from './definition.js'
import { createScanner, type Scan } from './dependents-scan.js'
import {
  blockingDependents,
  createGraph,
  foregroundFinalizer,
  type Graph,
  type GraphNode,
  type Identity,
  identityKey,
  orphanFinalizer,
  type WorkItem,
} from './graph.js'

/** The interval between discovery runs, as upstream. An aggregated API server can add resources without any watch event here. */
const discoveryPeriodMs = 30_000
/** A change to these resources triggers discovery, after a short delay that batches such changes. */
const discoveryResources: ReadonlySet<string> = new Set([
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiservices.apiregistration.k8s.io',
])
const discoveryDelayMs = 500
/** How long to wait for the initial sync before starting without the resources that cannot be listed. */
const syncTimeoutMs = 30_000
/**
 * The size of the cache of absent owners (upstream: 500), which evicts the oldest entry. It is keyed by identityKey, so that an invalid
 * reference does not affect the real object with that UID.
 */
const absentOwnersMax = 2000

/**
 * After this many failed scans, which take about 20 s, only the dependents that were found are orphaned. Otherwise an aggregated API that
 * stays down would block every orphaning deletion.
 */
const scanAttemptsMax = 12

/** High-churn resources that have no owners or dependents. */
const ignored: ReadonlySet<string> = new Set(['events.', 'events.events.k8s.io'])

interface Monitor {
  readonly resource: DiscoveredResource
  readonly informer: Informer<ApiObject>
  readonly stop: AbortController
  /** The UIDs that the monitor of another version knew. They stay in the graph until this one has listed. */
  readonly inherited: Set<string>
}

interface State {
  readonly graph: Graph
  readonly monitors: Map<string, Monitor>
  readonly absent: Set<string>
  /** The served resources by typeKey(). */
  readonly served: Map<string, DiscoveredResource>
  /** Every monitor has synced, or the sync has timed out. */
  ready: boolean
  /** The keys that came before that, are being processed or wait for another attempt, with their causes. */
  readonly unfinished: Map<string, RankedTrigger | undefined>
  /** Starts the next discovery run early, or right after the one in progress. */
  triggerDiscovery: () => void
  readonly scan: (namespace: string) => Promise<Scan>
}

export const garbageCollectorController: Controller = {
  name: garbageCollectorDefinition.name,
  workers: 20,
  start(kit) {
    const state: State = {
      graph: createGraph(),
      monitors: new Map(),
      absent: new Set(),
      served: new Map(),
      ready: false,
      unfinished: new Map(),
      triggerDiscovery: () => {},
      scan: createScanner(kit.client, () =>
        [...state.monitors.values()].flatMap(({ resource, informer }) => (informer.hasSynced() ? resource : [])),
      ),
    }
    kit.context.spawn('discovery', () => syncMonitors(kit, state))
    return async (key, kit) => {
      state.unfinished.set(key, kit.queue.triggerOf(key))
      if (!state.ready) return undefined
      const [type, uid = ''] = key.split(' ')
      const result = await (type === 'orphan' ? orphanDependents : attemptToDelete)(kit, state, uid)
      if (!result) state.unfinished.delete(key)
      return result
    }
  },
}

const nameOf = ({ resource, group }: { resource: string; group: string }) => `${resource}.${group}`
const typeKey = ({ apiVersion, kind }: Pick<Identity, 'apiVersion' | 'kind'>): string => `${apiVersion} ${kind}`
const typeKeyOf = (resource: DiscoveredResource): string => typeKey({ apiVersion: apiVersionOf(resource), kind: resource.kind })

const isCollected = ({ verbs, ...one }: DiscoveredResource): boolean =>
  !ignored.has(nameOf(one)) && ['delete', 'list', 'watch'].every((verb) => verbs.includes(verb))

/** Runs discovery periodically, and keeps one monitor for each resource that supports list, watch and delete. */
async function syncMonitors(kit: ControllerKit, state: State): Promise<void> {
  const { clock, signal, log } = kit.context
  /** Set during the delay before a discovery. */
  let delay: AbortController | undefined
  kit.context.activity.declare(() => {
    // Nobody should wait for a delay that only batches changes.
    delay?.abort()
    return delay ? [{ kind: 'work', what: 'discovering resources' }] : []
  }, signal)
  while (!signal.aborted)
    try {
      const resync = new AbortController()
      state.triggerDiscovery = () => resync.abort()
      const { resources, allVersions, failures } = await discover(kit.client)
      const hasNewType = allVersions.some((one) => !state.served.has(typeKeyOf(one)))
      if (failures.length === 0) state.served.clear()
      for (const resource of allVersions) state.served.set(typeKeyOf(resource), resource)
      const wanted = resources.filter(isCollected)
      for (const resource of wanted)
        if (state.monitors.get(nameOf(resource))?.resource.version !== resource.version) startMonitor(kit, state, resource)
      // After a partial discovery failure, a missing resource may still exist.
      if (failures.length === 0)
        for (const name of state.monitors.keys()) if (!wanted.some((one) => nameOf(one) === name)) stopMonitor(kit, state, name)
      if (!state.ready) await awaitFirstSync(kit, state)
      else if (hasNewType) retryUnfinished(kit, state)
      await sleep(clock, discoveryPeriodMs, resync.signal, asHeartbeat).catch(() => undefined)
      delay = new AbortController()
      await sleep(clock, discoveryDelayMs, delay.signal, asHeartbeat).catch(() => undefined)
      delay = undefined
    } catch (error) {
      rethrowInvariant(error)
      if (signal.aborted) return
      log.warn('discovery failed', { error: messageOf(error) })
      await sleep(clock, 1000, signal).catch(() => undefined)
    }
}

/** A reset starts the collector with full caches, and no resource comes or goes until the reset ends. */
const isInReset = ({ context }: ControllerKit): boolean => context.resets.state.phase === 'restarted'

async function awaitFirstSync(kit: ControllerKit, state: State): Promise<void> {
  await new Promise<unknown>((resolve) => {
    // A resource that cannot be listed must not stop the collection again after each reset.
    const timer = kit.context.clock.after(
      isInReset(kit) ? 0 : syncTimeoutMs,
      () => resolve(undefined),
      asTimer('giving up on its first lists'),
    )
    void Promise.all([...state.monitors.values()].map(({ informer }) => informer.synced())).then(() => resolve(timer.cancel()))
  })
  state.ready = true
  retryUnfinished(kit, state)
}

/** A key that waits for a kind to be discovered or listed need not wait out its back-off. */
function retryUnfinished({ queue }: ControllerKit, { unfinished }: State): void {
  for (const [key, trigger] of unfinished) queue.add(key, trigger)
}

/** Replaces the monitor of another version, if there is one. */
function startMonitor(kit: ControllerKit, state: State, resource: DiscoveredResource): void {
  const inherited = detachMonitor(state, nameOf(resource))
  const stop = new AbortController()
  const informer = createInformer<ApiObject>(kit.context, kit.client, resource, {
    select: { metadataOnly: true },
    trim,
    signal: stop.signal,
  })
  // Items of a metadata list have the kind PartialObjectMetadata, so take the kind from the resource.
  const identified = (object: ApiObject): ApiObject => ({
    ...object,
    kind: resource.kind,
    apiVersion: apiVersionOf(resource),
  })
  const affectsDiscovery = discoveryResources.has(nameOf(resource))
  const observe = (object: ApiObject) => {
    enqueue(kit, state.graph.observe(identified(object)))
    if (affectsDiscovery && !isInReset(kit)) state.triggerDiscovery()
  }
  informer.addHandler({
    add: observe,
    update: (_old, object) => observe(object),
    delete({ metadata }) {
      const node = state.graph.get(metadata.uid ?? '')
      if (node?.dependents.size) recordAbsent(state.absent, identityKey(node.identity))
      enqueue(kit, state.graph.remove(metadata.uid ?? ''))
      if (affectsDiscovery) state.triggerDiscovery()
    },
  })
  state.monitors.set(nameOf(resource), { resource, informer, stop, inherited })
  kit.context.spawn(`monitor ${nameOf(resource)}`, () => informer.run())
  if (state.ready)
    void informer.synced().then(() => {
      for (const { metadata } of informer.cache.list()) inherited.delete(metadata.uid ?? '')
      for (const uid of inherited) enqueue(kit, state.graph.remove(uid))
      inherited.clear()
      retryUnfinished(kit, state)
    })
}

function stopMonitor(kit: ControllerKit, state: State, name: string): void {
  for (const uid of detachMonitor(state, name)) enqueue(kit, state.graph.remove(uid))
}

/** Stops the resource's monitor, and returns the UIDs of the objects that it has in the graph. */
function detachMonitor({ monitors }: State, name: string): Set<string> {
  const monitor = monitors.get(name)
  if (!monitor) return new Set()
  monitor.stop.abort(new Error('the resource is gone'))
  monitors.delete(name)
  return new Set([...monitor.inherited, ...monitor.informer.cache.list().map(({ metadata }) => metadata.uid ?? '')])
}

/** The collector needs only names, owner references, finalizers and deletion timestamps. */
function trim({ metadata }: ApiObject): void {
  delete metadata.labels
  delete metadata.annotations
}

function enqueue({ queue }: ControllerKit, items: readonly WorkItem[]): void {
  for (const { type, uid } of items) queue.add(`${type} ${uid}`)
}

function recordAbsent(absent: Set<string>, uid: string): void {
  absent.add(uid)
  for (const oldest of absent) {
    if (absent.size <= absentOwnersMax) break
    absent.delete(oldest)
  }
}

/** As upstream, the version counts: an owner is not looked up in a version other than the one that its reference names. */
function resourceOf({ served }: State, type: Pick<Identity, 'apiVersion' | 'kind'>): DiscoveredResource | undefined {
  return served.get(typeKey(type))
}

/** Gets the object from the API server. Returns undefined if it is gone or has another UID. */
async function getLatest(
  { client }: ControllerKit,
  resource: DiscoveredResource,
  identity: Omit<Identity, 'apiVersion' | 'kind'>,
): Promise<ApiObject | undefined> {
  const { name, namespace, uid } = identity
  try {
    const found = await client.get(resource, name, { metadataOnly: true, ...(resource.namespaced ? { namespace } : {}) })
    return found.metadata.uid === uid ? found : undefined
  } catch (error) {
    if (!(error instanceof ApiError) || !isNotFound(error)) throw error
    // A version that was retired since the last discovery gives 404 too, without naming the object.
    if (error.status.details?.name || (await discover(client)).allVersions.some((one) => typeKeyOf(one) === typeKeyOf(resource)))
      return undefined
    throw tryAgain(`no resource serves ${resource.kind} of ${apiVersionOf(resource)}`)
  }
}

async function attemptToDelete(kit: ControllerKit, state: State, uid: string): Promise<ReconcileResult | undefined> {
  assert(state.ready, 'nothing is collected before the first lists have arrived or timed out')
  const node = state.graph.get(uid)
  if (!node || (node.deleting && !node.deletingDependents)) return undefined
  const resource = resourceOf(state, node.identity)
  if (!resource) return { requeueAfterMs: discoveryPeriodMs }
  const { identity } = node
  const live = resource.namespaced && identity.namespace === '' ? undefined : await getLatest(kit, resource, identity)
  if (!live) {
    // During the lookup a watch may have shown the object under its real identity.
    if (identityKey(node.identity) === identityKey(identity)) enqueue(kit, state.graph.remove(uid))
    return undefined
  }
  assert(live.metadata.uid === uid, 'a later object of the same name is not collected in its place')
  // Once a watch has shown the owner, it will also show its deletion, so the recheck has nothing left to do.
  if (node.virtual)
    return { requeueAfterMs: recheckMs, purpose: asCheck(`looking up ${identity.kind} ${identity.name}`, () => node.virtual) }
  if (node.deletingDependents) return waitForDependents(kit, state, resource, node, live)
  const owners: [OwnerReference, OwnerState][] = []
  for (const owner of live.metadata.ownerReferences ?? []) {
    const isUnresolvable = identity.namespace === '' && resourceOf(state, owner)?.namespaced
    const holder = state.graph.get(owner.uid)
    const isElsewhere = holder && !holder.virtual && ![identity.namespace, ''].includes(holder.identity.namespace)
    if (isElsewhere) reportInvalidNamespace(kit, identity, owner)
    // A cluster-scoped object with a namespaced owner is never collected.
    if (isUnresolvable) return undefined
    owners.push([owner, await classifyOwner(kit, state, owner, node.identity.namespace)])
  }
  const decision = decideDeletion(live, owners, {
    count: node.dependents.size,
    someWaiting: [...node.dependents].some(({ deletingDependents }) => deletingDependents),
  })
  switch (decision.type) {
    case 'keep':
      return undefined
    case 'disown': {
      const leaving = new Set(decision.uids)
      const staying = (live.metadata.ownerReferences ?? []).filter((one) => !leaving.has(one.uid))
      await setOwners(kit, resource, live, staying)
      return undefined
    }
    case 'delete': {
      assert(owners.length > 0 && owners.length === live.metadata.ownerReferences?.length, 'every owner was looked up')
      assert(
        owners.every(([, found]) => found !== 'solid'),
        'an object with an owner is not collected',
      )
      let latest = live
      if (decision.unblock)
        latest = await setOwners(
          kit,
          resource,
          live,
          (live.metadata.ownerReferences ?? []).map((one) => ({ ...one, blockOwnerDeletion: false })),
        )
      const { name, namespace, resourceVersion } = latest.metadata
      const preconditions = { uid, ...(resourceVersion ? { resourceVersion } : {}) }
      await because(kit, deletionReason(state, identity, owners))
        .client.delete(resource, name, {
          propagationPolicy: decision.propagationPolicy,
          preconditions,
          ...(namespace ? { namespace } : {}),
        })
        .catch(ignoreNotFound)
      return undefined
    }
  }
}

/** An owner that exists counts as gone if the reference does not lead to it. */
function deletionReason({ graph }: State, dependent: Identity, owners: readonly (readonly [OwnerReference, OwnerState])[]): string {
  if (owners.some(([, state]) => state === 'waiting')) return 'its owner was waiting for its deletion'
  for (const [i, [{ uid, kind, name }]] of owners.entries()) {
    const holder = graph.get(uid)
    if (!holder || holder.virtual) continue
    const field = `metadata.ownerReferences[${i}]`
    if (![dependent.namespace, ''].includes(holder.identity.namespace))
      return `${field} named an owner in another namespace, which counts as gone`
    if (holder.identity.kind !== kind || holder.identity.name !== name) return `${field} had the uid of an object with another kind or name`
  }
  return 'its owners were gone'
}

function reportInvalidNamespace({ events }: ControllerKit, dependent: Identity, { apiVersion, kind, name, uid }: OwnerReference): void {
  const { namespace, ...clusterScoped } = dependent
  const owner = `[${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}]`
  events.event(
    namespace ? dependent : clusterScoped,
    'Warning',
    'OwnerRefInvalidNamespace',
    `ownerRef ${owner} does not exist in namespace "${namespace}"`,
  )
}

async function classifyOwner(kit: ControllerKit, state: State, owner: OwnerReference, namespace: string): Promise<OwnerState> {
  const wasAbsent = [namespace, ''].some((where) => state.absent.has(identityKey({ ...owner, namespace: where })))
  if (wasAbsent) return 'dangling'
  const resource = resourceOf(state, owner)
  // The kind may be served again later, so do not conclude that the owner is gone.
  if (!resource) throw tryAgain(`no resource serves ${owner.kind} of ${owner.apiVersion}`)
  const live = await getLatest(kit, resource, { ...owner, namespace })
  if (!live) {
    recordAbsent(state.absent, identityKey({ ...owner, namespace }))
    return 'dangling'
  }
  return live.metadata.deletionTimestamp && live.metadata.finalizers?.includes(foregroundFinalizer) ? 'waiting' : 'solid'
}

/** Foreground deletion: enqueues the blocking dependents, and removes the owner's finalizer once there are none. */
async function waitForDependents(
  kit: ControllerKit,
  state: State,
  resource: DiscoveredResource,
  node: GraphNode,
  live: ApiObject,
): Promise<undefined> {
  assert(node.deleting, 'only an owner that is being deleted waits for its dependents')
  const blocking = blockingDependents(node)
  if (blocking.length === 0) {
    // Some dependents must see the owner while it waits, although they cannot block it: those that pass the foreground deletion on to their
    // own dependents, and all of them if another finalizer keeps the owner.
    const isKept = live.metadata.finalizers?.some((one) => one !== foregroundFinalizer)
    for (const { identity, deleting, dependents } of [...node.dependents])
      if (!deleting && (isKept || dependents.size > 0))
        await attemptToDelete(kit, state, identity.uid).catch((error: unknown) => {
          rethrowInvariant(error)
          kit.queue.add(`delete ${identity.uid}`)
        })
    await removeFinalizer(because(kit, 'no dependent blocked it'), resource, live, foregroundFinalizer)
  }
  for (const { identity, deleting } of blocking) if (!deleting) kit.queue.add(`delete ${identity.uid}`)
  await pace(kit, blocking.length)
  return undefined
}

async function orphanDependents(kit: ControllerKit, state: State, uid: string): Promise<ReconcileResult | undefined> {
  const node = state.graph.get(uid)
  if (!node || node.virtual) return undefined
  const resource = resourceOf(state, node.identity)
  if (!resource) return { requeueAfterMs: discoveryPeriodMs }
  const { dependents, failures } = await state.scan(node.identity.namespace)
  if (failures.length > 0) {
    if (kit.queue.failures(`orphan ${uid}`) < scanAttemptsMax) throw failures[0]
    kit.context.log.warn('orphaning dependents although a resource cannot be listed', { uid, error: messageOf(failures[0]) })
  }
  const known = [...[...node.dependents].map(({ identity }) => identity), ...(dependents.get(uid) ?? [])]
  for (const identity of new Map(known.map((one) => [one.uid, one])).values()) {
    const dependentResource = resourceOf(state, identity)
    if (!dependentResource) throw tryAgain(`no resource serves ${identity.kind} of ${identity.apiVersion}`)
    const live = await getLatest(kit, dependentResource, identity)
    const owners = live?.metadata.ownerReferences ?? []
    if (live && owners.some((one) => one.uid === uid))
      await setOwners(
        kit,
        dependentResource,
        live,
        owners.filter((one) => one.uid !== uid),
      )
  }
  const live = await getLatest(kit, resource, node.identity)
  if (live) await removeFinalizer(kit, resource, live, orphanFinalizer)
  return undefined
}

/** Uses a merge patch, because custom resources do not support strategic merge. The resourceVersion guards against concurrent changes. */
async function setOwners(
  { client }: ControllerKit,
  resource: DiscoveredResource,
  { metadata }: ApiObject,
  ownerReferences: readonly OwnerReference[],
): Promise<ApiObject> {
  const { name, namespace, uid, resourceVersion } = metadata
  return client.patch<ApiObject>(
    resource,
    name,
    'merge',
    { metadata: { uid, resourceVersion, ownerReferences } },
    namespace ? { namespace } : {},
  )
}

async function removeFinalizer(
  { client }: ControllerKit,
  resource: DiscoveredResource,
  { metadata }: ApiObject,
  finalizer: string,
): Promise<void> {
  const { name, namespace, uid, resourceVersion, finalizers = [] } = metadata
  if (!finalizers.includes(finalizer)) return
  const left = finalizers.filter((one) => one !== finalizer)
  await client
    .patch(resource, name, 'merge', { metadata: { uid, resourceVersion, finalizers: left } }, namespace ? { namespace } : {})
    .catch(ignoreNotFound)
}
