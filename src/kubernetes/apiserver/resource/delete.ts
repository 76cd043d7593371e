/**
 * Handles delete (registry.Store.Delete). An object is removed at once unless it has a grace period or finalizers, including those that
 * orphan or foreground propagation adds. In that case it gets a deletionTimestamp and is removed later.
 */

import { assert, InvariantError } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { cloneJson } from '../../../base/records.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, conflict, notFound, type Status, serverTimeout } from '../../api/meta/status.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { ApiCall, HandlerResult, ResourceTarget, Served } from '../pipeline/request.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { findUnreadable, refuseRead } from '../watch-cache/unreadable.js'
import { dryRunResult } from './create.js'
import { type DeleteOptions, noDeleteOptions, parseDeleteOptions } from './delete-options.js'
import { admitsAll, internalCall } from './internal-call.js'
import { keyOf } from './keys.js'
import { strategyContext } from './prepare.js'
import { present } from './present.js'
import { checkNameParameter, resourceOf } from './read.js'
import { deletionAttributes, warnTo } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { unsafeDelete } from './unsafe-delete.js'
import { storedText } from './wire-form.js'

const attemptsMax = 64
const encoder = new TextEncoder()

/** For these kinds, a delete responds with the object instead of a Status (ReturnDeletedObject). */
const returnsDeletedObject: ReadonlySet<string> = new Set([
  '/pods',
  '/podtemplates',
  '/persistentvolumes',
  '/persistentvolumeclaims',
  '/resourcequotas',
  '/serviceaccounts',
  '/services',
  'storage.k8s.io/storageclasses',
  'storage.k8s.io/csidrivers',
  'storage.k8s.io/csinodes',
  'storage.k8s.io/volumeattachments',
  'storage.k8s.io/volumeattributesclasses',
  'resource.k8s.io/deviceclasses',
  'resource.k8s.io/devicetaintrules',
  'resource.k8s.io/resourceclaims',
  'resource.k8s.io/resourceclaimtemplates',
  'resource.k8s.io/resourcepoolstatusrequests',
  'resource.k8s.io/resourceslices',
])
/** These kinds orphan their dependents by default, for compatibility with clients that predate garbage collection. */
const orphansByDefault: ReadonlySet<string> = new Set(['/replicationcontrollers', 'batch/jobs'])
/** Kinds that do not support garbage collection finalizers. */
const ownsNothing: ReadonlySet<string> = new Set(['/events', 'events.k8s.io/events'])

/** The result of deleting one object. */
export interface Deleted {
  /** The object's last state if it was removed, or else its current, terminating state. */
  readonly served: Served
  readonly gone: boolean
}

export async function remove(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const { kind, name } = target
  const options = parseDeleteOptions(call, scope.registry)
  if (options.ignoresReadErrors) return unsafeDelete(scope, call, target, options.dryRun)
  warnOfOrphans(call, kind, options)
  const { served, gone } = await deleteObject(scope, call, target, options)
  if (gone && !returnsDeletedObject.has(`${kind.group}/${kind.plural}`))
    return { type: 'status', status: deletedStatus(kind, name, served.object) }
  return { type: 'object', code: !gone && options.orphanDependents === false ? 202 : 200, served, kind }
}

export function warnOfOrphans(call: ApiCall, kind: Kind, options: DeleteOptions): void {
  if (kind.group === 'batch' && kind.plural === 'jobs' && options.propagationPolicy === undefined && options.orphanDependents === undefined)
    warnTo(call)(
      'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning',
    )
}

/** The success Status of a delete. kubectl uses its UID to wait for the object to disappear. */
function deletedStatus({ group, plural }: Kind, name: string, { metadata }: KubeObject): Status {
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { name, ...(group ? { group } : {}), kind: plural, ...(metadata.uid ? { uid: metadata.uid } : {}) },
  }
}

/** Removes an object or marks it for deletion. Throws ApiError: 404, 409 for a failed precondition, or an admission error. */
export async function deleteObject(scope: RequestScope, call: ApiCall, target: ResourceTarget, options: DeleteOptions): Promise<Deleted> {
  checkNameParameter(target)
  const { kind, namespace, name } = target
  const resourceCache = scope.watchCache.resource(kind)
  const key = keyOf(kind, namespace, name)
  // Admission and preconditions must see the current object. Deletes are rare enough to afford a consistent read.
  await scope.reader.fresh('', call)
  refuseRead(resourceCache.unreadable.get(key))
  let item = resourceCache.get(key)
  let marked: StoredItem | undefined
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if (!item) {
      // This request marked the object, and another writer has removed it since.
      if (marked) return { served: present(kind, marked), gone: true }
      throw notFound(resourceOf(kind), name)
    }
    assert(!marked || marked === item, 'a delete skips admission only for the version that it marked itself')
    await scope.converter.prepare(kind, [item])
    const step: Step = marked ? { type: 'delete' } : await admitAndPlan(scope, { call, target, options, item })
    assert(step.type !== 'pending' || present(kind, item).object.metadata.deletionTimestamp, 'only a terminating object is left as it is')
    assert(step.type !== 'mark' || step.object.metadata.deletionTimestamp, 'a marked object has a deletionTimestamp')
    if (step.type === 'pending') return { served: present(kind, item), gone: false }
    const companions = { compare: [], operations: [] }
    if (options.dryRun)
      return {
        served: step.type === 'mark' ? await dryRunResult(scope, target, step.object, item.revision) : present(kind, item),
        gone: step.type === 'delete' || step.thenDelete,
      }
    assert(!options.dryRun, 'a dry run deletes nothing')
    const claim = step.type === 'delete' ? scope.allocation.claim(kind, undefined, present(kind, item).object) : undefined
    const text =
      step.type === 'mark' ? storedText(await scope.converter.toStorage(kind, step.object), resourceCache.form.schema) : undefined
    const committed = await scope.committer.commit(
      {
        resource: resourceOf(kind),
        action: 'delete',
        resourceCache,
        key,
        expected: item.revision,
        value: text === undefined ? undefined : encoder.encode(text),
        change: { call, kind, old: present(kind, item).object, object: step.type === 'mark' ? step.object : undefined },
        ...(claim ?? companions),
      },
      call,
    )
    if (committed.type === 'done') {
      if (text === undefined) {
        assert(step.type === 'delete', 'an object is reported as gone only if it was removed')
        await afterRemoval(scope, call, target)
        return { served: present(kind, item.at(committed.revision)), gone: true }
      }
      item = new StoredItem({ key, namespace, name }, committed.revision, text, resourceCache.form)
      await scope.converter.prepare(kind, [item])
      if (step.type === 'mark' && !step.thenDelete) return { served: present(kind, item), gone: false }
      marked = item
    } else if (committed.type === 'conflict') {
      refuseRead(committed.current && findUnreadable(committed.current, resourceCache.form))
      marked = committed.current ? undefined : marked
      item =
        committed.current &&
        new StoredItem({ key, namespace, name }, committed.current.modRevision, committed.current.value, resourceCache.form)
    } else await scope.reader.fresh('', call)
  }
  throw serverTimeout(resourceOf(kind), 'delete', 1)
}

/**
 * Deletes the Endpoints of a Service that was just removed, whoever wrote them, so that a new Service of that name does not get them. The
 * Service is gone by now, so a failure does not fail the request.
 */
export async function afterRemoval(scope: RequestScope, { resetState }: ApiCall, service: ResourceTarget): Promise<void> {
  if (service.kind.group !== '' || service.kind.plural !== 'services') return
  const kind = scope.registry.findResource({ group: '', version: 'v1', resource: 'endpoints' })
  if (!kind) return
  const { namespace, name } = service
  const target: ResourceTarget = { type: 'resource', verb: 'delete', kind, namespace, name, rest: '' }
  try {
    await deleteObject({ ...scope, admission: admitsAll }, { ...internalCall(scope.context, target), resetState }, target, noDeleteOptions)
  } catch (error) {
    if (error instanceof InvariantError) throw error
    if (!(error instanceof ApiError) || error.status.code !== 404)
      scope.context.log.warn('Cannot delete the Endpoints of a Service', { namespace, name, error: messageOf(error) })
  }
}

type Step =
  | { readonly type: 'delete' }
  /** Store the object with its deletionTimestamp. With `thenDelete`, nothing blocks its removal, which follows at once. */
  | { readonly type: 'mark'; readonly object: KubeObject; readonly thenDelete: boolean }
  /** The object is already terminating, and this request changes nothing. */
  | { readonly type: 'pending' }

interface DeleteAttempt {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly options: DeleteOptions
  readonly item: StoredItem
}

async function admitAndPlan(scope: RequestScope, { call, target, options, item }: DeleteAttempt): Promise<Step> {
  const { kind, namespace, name } = target
  const old = present(kind, item).object
  const attributes = {
    operation: 'DELETE' as const,
    kind,
    subresource: '',
    namespace,
    name,
    object: undefined,
    old,
    dryRun: options.dryRun,
    ...deletionAttributes(call, options),
    // An eviction has already passed admission as an Eviction.
    isInternal: target.subresource !== undefined,
    ofCollection: target.verb === 'deletecollection',
  }
  await scope.admission.admit(attributes)
  await scope.admission.validate(attributes)
  checkPreconditions(target, options, old)
  options.check?.(old)
  return kind.group === '' && kind.plural === 'namespaces' ? namespaceStep(scope, old, options) : step(scope, kind, old, options)
}

function step(scope: RequestScope, kind: Kind, old: KubeObject, options: DeleteOptions): Step {
  const object = cloneJson(old)
  const { metadata } = object
  const now = scope.context.clock.now()
  if (!metadata.deletionTimestamp && kind.strategy.beginDelete?.(object, strategyContext(scope)))
    return { type: 'mark', object, thenDelete: false }
  const grace = applyGracePeriod(kind, object, options, now)
  if (grace === 'pending') return { type: 'pending' }
  const finalizersChanged = !scope.garbageCollectionOff && setGarbageFinalizers(kind, object, options)
  const held = (metadata.finalizers?.length ?? 0) > 0
  if (grace !== undefined) return { type: 'mark', object, thenDelete: grace === 0 && !held }
  if (!held) return { type: 'delete' }
  if (metadata.deletionTimestamp && metadata.deletionGracePeriodSeconds === 0 && !finalizersChanged) return { type: 'pending' }
  markAsDeleting(object, now)
  return { type: 'mark', object, thenDelete: false }
}

/** Deleting a Namespace only marks it Terminating. The namespace controller empties and finalizes it. */
function namespaceStep(scope: RequestScope, old: KubeObject, options: DeleteOptions): Step {
  const spec = old.spec as { finalizers?: readonly string[] } | undefined
  if (old.metadata.deletionTimestamp) {
    if (spec?.finalizers?.length || old.metadata.finalizers?.length) return { type: 'pending' }
    return { type: 'delete' }
  }
  const object = cloneJson(old)
  object.metadata.deletionTimestamp = formatTime(scope.context.clock.now())
  object.status = { ...(object.status as object | undefined), phase: 'Terminating' }
  if (options.propagationPolicy === 'Orphan' || options.propagationPolicy === 'Foreground' || options.orphanDependents)
    addGarbageFinalizer(object, options)
  return { type: 'mark', object, thenDelete: !spec?.finalizers?.length && !object.metadata.finalizers?.length }
}

/**
 * rest.BeforeDelete for kinds with a grace period. Sets deletionTimestamp and deletionGracePeriodSeconds in place and returns the seconds.
 * Returns 'pending' if the object is already terminating and this request does not shorten the period, and undefined if there is no grace
 * period.
 */
function applyGracePeriod(kind: Kind, object: KubeObject, options: DeleteOptions, now: number): number | bigint | 'pending' | undefined {
  const { gracePeriodSeconds } = kind.strategy
  if (!gracePeriodSeconds) return undefined
  const { metadata } = object
  const requested = options.gracePeriodSeconds !== undefined && options.gracePeriodSeconds < 0 ? 1 : options.gracePeriodSeconds
  if (metadata.deletionTimestamp) {
    const given = metadata.deletionGracePeriodSeconds ?? 0
    const current = given < 0 ? 1 : given
    if (current === 0) return undefined
    if (requested === undefined || requested >= current) return 'pending'
    const end = (parseTime(metadata.deletionTimestamp) ?? now) + toMs(requested) - toMs(current)
    // A period that has already passed ends now. It stays positive, so that the object is not removed at once.
    metadata.deletionTimestamp = formatTime(Math.max(end, now))
    metadata.deletionGracePeriodSeconds = end < now && requested !== 0 ? 1 : requested
    return metadata.deletionGracePeriodSeconds
  }
  const seconds = gracePeriodSeconds(object, requested)
  metadata.deletionTimestamp = formatTime(now + toMs(seconds))
  metadata.deletionGracePeriodSeconds = seconds
  if (metadata.generation) metadata.generation++
  return seconds
}

/** Go's maximum duration, about 292 years. */
const secondsMax = 9_223_372_036

/** Converts a grace period to milliseconds. It is capped, because a client can request any int64. */
const toMs = (seconds: number | bigint): number => Math.min(Number(seconds), secondsMax) * 1000

function markAsDeleting({ metadata }: KubeObject, now: number): void {
  if (!metadata.deletionTimestamp && metadata.generation) metadata.generation++
  if (!metadata.deletionTimestamp || (parseTime(metadata.deletionTimestamp) ?? 0) > now) metadata.deletionTimestamp = formatTime(now)
  metadata.deletionGracePeriodSeconds = 0
}

/** Adds or removes the garbage collector's `orphan` and `foregroundDeletion` finalizers. Returns whether they changed. */
function setGarbageFinalizers(kind: Kind, object: KubeObject, options: DeleteOptions): boolean {
  const resource = `${kind.group}/${kind.plural}`
  if (ownsNothing.has(resource)) return false
  const old = object.metadata.finalizers ?? []
  const orphan = wantsOrphans(options, old, orphansByDefault.has(resource))
  const foreground = wantsForeground(options, old)
  const kept = old.filter((name) => name !== 'orphan' && name !== 'foregroundDeletion')
  const finalizers = [...kept, ...(orphan ? ['orphan'] : []), ...(foreground ? ['foregroundDeletion'] : [])]
  const existing = new Set(old)
  const changed = finalizers.length !== old.length || finalizers.some((name) => !existing.has(name))
  if (finalizers.length > 0) object.metadata.finalizers = finalizers
  else delete object.metadata.finalizers
  return changed
}

function addGarbageFinalizer({ metadata }: KubeObject, options: DeleteOptions): void {
  const name = options.propagationPolicy === 'Foreground' ? 'foregroundDeletion' : 'orphan'
  if (!metadata.finalizers?.includes(name)) metadata.finalizers = [...(metadata.finalizers ?? []), name]
}

function wantsOrphans({ orphanDependents, propagationPolicy }: DeleteOptions, finalizers: readonly string[], byDefault: boolean): boolean {
  if (orphanDependents !== undefined) return orphanDependents
  if (propagationPolicy !== undefined) return propagationPolicy === 'Orphan'
  const set = finalizers.find((name) => name === 'orphan' || name === 'foregroundDeletion')
  return set === undefined ? byDefault : set === 'orphan'
}

function wantsForeground({ orphanDependents, propagationPolicy }: DeleteOptions, finalizers: readonly string[]): boolean {
  if (orphanDependents !== undefined) return false
  if (propagationPolicy !== undefined) return propagationPolicy === 'Foreground'
  return finalizers.find((name) => name === 'orphan' || name === 'foregroundDeletion') === 'foregroundDeletion'
}

export function checkPreconditions(
  { kind, name }: ResourceTarget,
  { preconditions: { uid, resourceVersion } }: DeleteOptions,
  { metadata }: KubeObject,
): void {
  if (kind.group === '' && kind.plural === 'namespaces') return checkNamespace(name, { uid, resourceVersion }, metadata)
  // Upstream's error names the kind in place of the resource.
  const resource = { group: kind.group, resource: kind.kind }
  if (uid !== undefined && uid !== metadata.uid)
    throw conflict(
      resource,
      name,
      `the UID in the precondition (${uid}) does not match the UID in record (${metadata.uid ?? ''}). The object might have been deleted and then recreated`,
    )
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion)
    throw conflict(
      resource,
      name,
      `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${metadata.resourceVersion}). The object might have been modified`,
    )
}

/** Namespaces have their own delete code upstream, with a different error text. */
function checkNamespace(name: string, wanted: DeleteOptions['preconditions'], metadata: KubeObject['metadata']): void {
  for (const [title, field] of [
    ['UID', 'uid'],
    ['ResourceVersion', 'resourceVersion'],
  ] as const)
    if (wanted[field] !== undefined && wanted[field] !== metadata[field])
      throw conflict(
        { group: '', resource: 'namespaces' },
        name,
        `Precondition failed: ${title} in precondition: ${wanted[field]}, ${title} in object meta: ${metadata[field]}`,
      )
}
