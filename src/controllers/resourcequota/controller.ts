/**
 * The ResourceQuota controller (pkg/controller/resourcequota): counts what a namespace holds into its quotas' status.used.
 * Admission charges what is added; what went or shrank is given back here.
 *
 * A count is exact. The quota is read first, then what it counts; whoever is charged in between changes the quota, the
 * write is refused, and the count begins anew. Nothing is watched while no quota asks for it.
 */

import { canonicalJson, semanticallyEqual } from '../../api/meta/equality.js'
import type { KubeObject } from '../../api/meta/object.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Amounts } from '../../api/quota/pod-amounts.js'
import { add } from '../../api/quota/pod-amounts.js'
import { isInScopes, quotaUsage } from '../../api/quota/usage.js'
import type { PersistentVolumeClaimSpec, PersistentVolumeClaimStatus, PodSpec, ResourceQuota } from '../../api/types/core-v1.js'
import { discover } from '../../client/discovery.js'
import { byNamespace } from '../../client/indexer.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { type ApiObject, keyOf, type ResourceType, resourceQuotas, splitKey } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { Controller, ControllerKit, Settled } from '../framework/controller.js'
import { pace } from '../framework/pace.js'
import { countedFor, type GroupResource, isMeasured } from './counted.js'

/** Milliseconds after which every quota is counted again (--resource-quota-sync-period); pods stuck in their end are let go then. */
const resyncMs = 300_000
/** Milliseconds after which a resource that nobody serves is looked for again. */
const unservedRetryMs = 30_000
/** The cost of listing an object from the API server, in reads of a cached object. */
const listCost = 5

/** What is kept of a counted object: its name, and what it counts for as a text to compare. */
interface Counted extends ApiObject {
  counts?: string
}

interface State {
  readonly quotas: Informer<ResourceQuota>
  /** What is watched, by nameOf(). */
  readonly monitors: Map<string, { readonly resource: ResourceType; readonly stop: AbortController }>
}

const nameOf = ({ resource, group }: GroupResource): string => `${resource}.${group}`
const countedKind = ({ resource, group }: GroupResource) => ({ plural: resource, group })

export const resourceQuotaController: Controller = {
  name: 'resourcequota-controller',
  start(kit) {
    const quotas = kit.watch(resourceQuotas, { indexes: { namespace: byNamespace } })
    const state: State = { quotas, monitors: new Map() }
    const enqueue = (quota: ResourceQuota) => kit.queue.add(keyOf(quota))
    quotas.addHandler({
      add: enqueue,
      // Changes of the status are our own, or charges that are right as they are.
      update: (old, quota) => {
        if (!semanticallyEqual(old.spec, quota.spec) || !semanticallyEqual(quota.spec?.hard, quota.status?.hard)) enqueue(quota)
      },
      delete: () => stopIdleMonitors(state),
    })
    return (key) => reconcile(kit, state, key)
  },
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<Settled | undefined> {
  const { namespace, name } = splitKey(key)
  const quota = await kit.client.get(resourceQuotas, name, { namespace }).catch(ignoreNotFound)
  if (!quota) return undefined
  const hard = quota.spec?.hard ?? {}
  const used: Record<string, string> = {}
  let unserved = false
  let listed = 0
  for (const [resource, names] of byResource(Object.keys(hard))) {
    const served = await monitor(kit, state, resource)
    const items = served && (await kit.client.list(served, { namespace, metadataOnly: !isMeasured(resource) }).catch(ignoreNotFound))?.items
    if (!items) {
      stopMonitor(state, nameOf(resource))
      unserved = true
      for (const one of names) used[one] = quota.status?.used?.[one] ?? '0'
      continue
    }
    listed += items.length
    const total = totalOf(kit, quota, resource, items)
    for (const one of names) used[one] = String(total.get(one) ?? Quantity.zero)
  }
  if (!quota.status?.used || !semanticallyEqual(quota.status, { hard, used }))
    await kit.client.updateStatus(resourceQuotas, { ...quota, status: { hard, used } })
  await pace(kit, listed * listCost)
  return { againAfterMs: unserved ? unservedRetryMs : resyncMs }
}

/** The names of a quota by what has to be counted for them. */
function byResource(names: readonly string[]): Iterable<[GroupResource, string[]]> {
  const found = new Map<string, [GroupResource, string[]]>()
  for (const name of names) {
    const resource = countedFor(name)
    if (!resource) continue
    const entry = found.get(nameOf(resource)) ?? [resource, []]
    entry[1].push(name)
    found.set(nameOf(resource), entry)
  }
  return found.values()
}

function totalOf(kit: ControllerKit, quota: ResourceQuota, resource: GroupResource, items: readonly ApiObject[]): Amounts {
  const total: Amounts = new Map()
  for (const item of items) {
    const object = item as ApiObject & KubeObject
    if (isInScopes(quota, countedKind(resource), object)) add(total, quotaUsage(countedKind(resource), object, kit.now()))
  }
  return total
}

/** The resource as it is served, watched from now on; undefined when nobody serves it. */
async function monitor(kit: ControllerKit, state: State, wanted: GroupResource): Promise<ResourceType | undefined> {
  const name = nameOf(wanted)
  const known = state.monitors.get(name)
  if (known) return known.resource
  const { resources } = await discover(kit.client)
  const resource = resources.find((one) => nameOf(one) === name && one.namespaced && one.verbs.includes('watch'))
  const meanwhile = state.monitors.get(name)
  if (!resource || meanwhile) return meanwhile?.resource
  const stop = new AbortController()
  state.monitors.set(name, { resource, stop })
  const informer = createInformer<Counted>(kit.context, kit.client, resource, {
    select: { metadataOnly: !isMeasured(wanted) },
    trim: (object) => reduce(kit, wanted, object),
    signal: stop.signal,
  })
  const changed = ({ metadata }: Counted) => enqueueConcerned(kit, state, wanted, metadata.namespace ?? '')
  // What is added was charged when it was made.
  informer.addHandler({
    update: (old, object) => {
      if (old.counts !== object.counts) changed(object)
    },
    delete: changed,
  })
  kit.context.spawn(`monitor ${name}`, () => informer.run())
  // What went between a count and the first list was seen by neither.
  void informer.synced().then(() => {
    for (const quota of state.quotas.cache.list()) enqueueConcerned(kit, state, wanted, quota.metadata.namespace ?? '')
  })
  return resource
}

function reduce(kit: ControllerKit, resource: GroupResource, object: Counted): void {
  const whole = object as Counted & KubeObject
  const { name, namespace, uid, resourceVersion } = object.metadata
  const usage = [...quotaUsage(countedKind(resource), whole, kit.now())].map(([key, amount]) => [key, String(amount)])
  // A deadline moves a pod between scopes, and an attributes class moves a claim.
  const spec = (whole['spec'] ?? {}) as PodSpec & PersistentVolumeClaimSpec
  const status = (whole['status'] ?? {}) as PersistentVolumeClaimStatus
  const classes = [spec.volumeAttributesClassName, status.currentVolumeAttributesClassName, status.modifyVolumeStatus]
  const counts = canonicalJson([usage, spec.activeDeadlineSeconds !== undefined, classes])
  for (const field of Object.keys(whole)) if (field !== 'kind' && field !== 'apiVersion' && field !== 'metadata') delete whole[field]
  object.metadata = { name, namespace, uid, resourceVersion }
  object.counts = counts
}

function enqueueConcerned({ queue }: ControllerKit, { quotas }: State, resource: GroupResource, namespace: string): void {
  for (const quota of quotas.cache.byIndex('namespace', namespace)) if (concerns(quota, nameOf(resource))) queue.add(keyOf(quota))
}

function concerns({ spec }: ResourceQuota, resource: string): boolean {
  return Object.keys(spec?.hard ?? {}).some((name) => {
    const counted = countedFor(name)
    return counted !== undefined && nameOf(counted) === resource
  })
}

function stopIdleMonitors(state: State): void {
  const quotas = state.quotas.cache.list()
  for (const name of state.monitors.keys()) if (!quotas.some((quota) => concerns(quota, name))) stopMonitor(state, name)
}

function stopMonitor({ monitors }: State, name: string): void {
  monitors.get(name)?.stop.abort(new Error('no quota counts it'))
  monitors.delete(name)
}
