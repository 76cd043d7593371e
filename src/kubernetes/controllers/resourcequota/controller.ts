/**
 * The ResourceQuota controller (pkg/controller/resourcequota) recalculates status.used. Admission charges new usage, and this controller
 * releases usage when objects are deleted or shrink.
 *
 * The result is exact because the quota is read before the objects are listed. A charge in between changes the quota, so the status update
 * conflicts and is retried. A resource is watched only while some quota counts it.
 */

import { assert } from '../../../base/assert.js'
import { asCheck } from '../../../base/clock.js'
import { memoized } from '../../../base/memo.js'
import { getOwn } from '../../../base/records.js'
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
import {
  type ApiObject,
  customResourceDefinitions,
  keyOf,
  pods,
  type ResourceType,
  resourceQuotas,
  splitKey,
} from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { Controller, ControllerKit, ReconcileResult } from '../framework/controller.js'
import { pace } from '../framework/pace.js'
import { countedFor, type GroupResource, isMeasured } from './counted.js'
import { resourceQuotaDefinition } from './definition.js'

/** The interval between full recalculations (--resource-quota-sync-period), which also release the usage of pods stuck terminating. */
const resyncMs = 300_000
/** The delay before discovery is retried for a resource that is not served. */
const unservedRetryMs = 30_000
const countedVerbs = ['create', 'list', 'watch', 'delete']
/** The cost of listing an object from the API server, in reads of a cached object. */
const listCost = 5

/** A cached object, trimmed to its identity and a string that changes whenever its quota usage does. */
interface Counted extends ApiObject {
  counts?: string
}

interface State {
  readonly quotas: Informer<ResourceQuota>
  /** The watched resources, by nameOf(). */
  readonly monitors: Map<string, { readonly resource: ResourceType; readonly stop: AbortController }>
  /** The resources that must be discovered again. */
  readonly redefined: Set<string>
}

const nameOf = ({ resource, group }: GroupResource): string => `${resource}.${group}`
const countedKind = ({ resource, group }: GroupResource) => ({ plural: resource, group })

export const resourceQuotaController: Controller = {
  name: resourceQuotaDefinition.name,
  start(kit) {
    const quotas = kit.watch(resourceQuotas, { indexes: { namespace: byNamespace } })
    const state: State = { quotas, monitors: new Map(), redefined: new Set() }
    const enqueue = (quota: ResourceQuota) => kit.queue.add(keyOf(quota))
    quotas.addHandler({
      add: enqueue,
      // Ignore status updates: they come from this controller or from admission, and need no recalculation.
      update: (old, quota) => {
        if (!semanticallyEqual(old.spec, quota.spec) || !semanticallyEqual(quota.spec?.hard, quota.status?.hard)) enqueue(quota)
      },
      delete: () => stopIdleMonitors(state),
    })
    // A definition's name is that of its resource. A change may make the resource appear, or retire the version that is watched.
    const redefined = ({ metadata: { name } }: ApiObject): void => {
      const affected = quotas.cache.list().filter((quota) => countsResource(quota, name))
      if (affected.length > 0) state.redefined.add(name)
      for (const quota of affected) kit.queue.add(keyOf(quota))
    }
    const definitions = kit.watch(customResourceDefinitions, { select: { metadataOnly: true }, unawaited: true })
    definitions.addHandler({ add: redefined, update: (_old, definition) => redefined(definition) })
    return (key, kit) => reconcile(kit, state, key)
  },
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<ReconcileResult | undefined> {
  const { namespace, name } = splitKey(key)
  const quota = await kit.client.get(resourceQuotas, name, { namespace }).catch(ignoreNotFound)
  if (!quota) return undefined
  const hard = quota.spec?.hard ?? {}
  const used: Record<string, string> = {}
  let unserved = false
  let listed = 0
  let mayRelease = false
  // Neither a change to the quota's usage nor the start of a pod's deletion queues the quota.
  const polls: ResourceType[] = [resourceQuotas]
  let discovery: Promise<Countable> | undefined
  const discoverOnce = () => (discovery ??= countableResources(kit))
  for (const [resource, names] of byResource(Object.keys(hard))) {
    const served = await monitor(kit, state, resource, discoverOnce)
    const items = served && (await kit.client.list(served, { namespace, metadataOnly: !isMeasured(resource) }).catch(ignoreNotFound))?.items
    if (!items) {
      stopMonitor(state, nameOf(resource))
      unserved = true
      // The last known usage stays. Without one, admission refuses the resource's objects until it is counted.
      for (const one of names) {
        const amount = getOwn(quota.status?.used, one)
        if (amount !== undefined) used[one] = amount
      }
      continue
    }
    listed += items.length
    if (nameOf(resource) === nameOf(pods)) {
      polls.push(pods)
      mayRelease = items.some((pod) => isReleasedLater(pod as ApiObject & KubeObject, kit.now()))
    }
    const total = totalOf(kit, quota, resource, items)
    for (const one of names) used[one] = String(total.get(one) ?? Quantity.zero)
  }
  assert(unserved || Object.keys(hard).every((one) => !countedFor(one) || one in used), 'every limit that counts something has a usage')
  if (!semanticallyEqual(quota.status, { hard, used })) await kit.client.updateStatus(resourceQuotas, { ...quota, status: { hard, used } })
  await pace(kit, listed * listCost)
  if (unserved) return { requeueAfterMs: unservedRetryMs, polls }
  return { requeueAfterMs: resyncMs, purpose: asCheck(`recounting ${key}`, () => mayRelease), polls }
}

/** A pod that is stuck terminating stops counting, without any change to it. */
function isReleasedLater(pod: KubeObject, now: number): boolean {
  return pod.metadata.deletionTimestamp !== undefined && quotaUsage(countedKind(pods), pod, now).has('pods')
}

/** Groups a quota's resource names by the API resource that must be listed for them. */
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

/** Starts watching the resource if needed, and returns it as discovered. Returns undefined if it is not served. */
async function monitor(
  kit: ControllerKit,
  state: State,
  wanted: GroupResource,
  countable: () => Promise<Countable>,
): Promise<ResourceType | undefined> {
  const name = nameOf(wanted)
  if (state.redefined.delete(name)) stopMonitor(state, name)
  const known = state.monitors.get(name)
  if (known) return known.resource
  const resource = (await countable()).get(name)
  const meanwhile = state.monitors.get(name)
  if (!resource || meanwhile) return meanwhile?.resource
  assert(!state.monitors.has(name), 'a resource has one monitor')
  const stop = new AbortController()
  state.monitors.set(name, { resource, stop })
  const informer = createInformer<Counted>(kit.context, kit.client, resource, {
    select: { metadataOnly: !isMeasured(wanted) },
    trim: (object) => trimToUsage(kit, wanted, object),
    signal: stop.signal,
    // An object that was counted or charged may have been deleted before this informer saw it.
    onListed: () => {
      for (const quota of state.quotas.cache.list()) if (countsResource(quota, name)) kit.queue.add(keyOf(quota))
    },
  })
  const changed = ({ metadata }: Counted) => enqueueAffected(kit, state, wanted, metadata.namespace ?? '')
  // Admission has already charged new objects.
  informer.addHandler({
    update: (old, object) => {
      if (old.counts !== object.counts) changed(object)
    },
    delete: changed,
  })
  kit.context.spawn(`monitor ${name}`, () => informer.run())
  return resource
}

function trimToUsage(kit: ControllerKit, resource: GroupResource, object: Counted): void {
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

function enqueueAffected({ queue }: ControllerKit, { quotas }: State, resource: GroupResource, namespace: string): void {
  for (const quota of quotas.cache.byIndex('namespace', namespace)) if (countsResource(quota, nameOf(resource))) queue.add(keyOf(quota))
}

function countsResource(quota: ResourceQuota, resource: string): boolean {
  return countedResources(quota).has(resource)
}

const countedResources = memoized(
  ({ spec }: ResourceQuota) => new Set([...byResource(Object.keys(spec?.hard ?? {}))].map(([resource]) => nameOf(resource))),
)

/** The served resources that a quota can count, by nameOf(). */
type Countable = ReadonlyMap<string, ResourceType>

async function countableResources({ client }: ControllerKit): Promise<Countable> {
  const { resources } = await discover(client)
  const countable = resources.filter(({ namespaced, verbs }) => namespaced && countedVerbs.every((verb) => verbs.includes(verb)))
  return new Map(countable.map((one) => [nameOf(one), one]))
}

function stopIdleMonitors(state: State): void {
  const quotas = state.quotas.cache.list()
  for (const name of state.monitors.keys()) if (!quotas.some((quota) => countsResource(quota, name))) stopMonitor(state, name)
}

function stopMonitor({ monitors }: State, name: string): void {
  monitors.get(name)?.stop.abort(new Error('no quota counts it'))
  monitors.delete(name)
}
