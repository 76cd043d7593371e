/**
 * The update path shared by PUT, PATCH and the writable subresources (registry.Store.Update). It builds the new object from the cached one
 * and commits it with a compare-and-swap. On a conflict it starts again from the stored object. The cache may be stale, so an error or a
 * no-op is confirmed against the latest state before it is returned.
 */

import { assert } from '../../../base/assert.js'
import type { KeyValue } from '../../../store/protocol.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, conflict, notFound, objectWasModified, serverTimeout } from '../../api/meta/status.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { Attributes } from '../admission/attributes.js'
import type { ApiCall, ResourceTarget, Served } from '../pipeline/request.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { findUnreadable, refuseUpdate } from '../watch-cache/unreadable.js'
import { type Companions, noCompanions } from './commit.js'
import { changesInRoundTrip, withUntouchedPart } from './conversion.js'
import { createObject, dryRunResult } from './create.js'
import { afterRemoval } from './delete.js'
import { sameObject } from './equal.js'
import { authorizeFields } from './field-authorization.js'
import { keyOf, registryPrefix } from './keys.js'
import { commitShrinking } from './oversized.js'
import { paceOf } from './pacing.js'
import { dedupOwnerReferences, ensureNamespace, prepareForUpdate, type UpdateRules } from './prepare.js'
import { present } from './present.js'
import { checkNameParameter, resourceOf } from './read.js'
import { reportRefusedStatus } from './refused-status.js'
import { requestAttributes } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { storedText } from './wire-form.js'

/** The limit on retries after conflicts. */
const attemptsMax = 64

export interface UpdateRequest {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly dryRun: boolean
  readonly rules: UpdateRules
  /**
   * Builds the new object, in the request's version. It is called for each attempt and must return a fresh object. `old` is undefined if
   * the object does not exist and `creates` is set. Throws ApiError.
   */
  readonly make: (old: KubeObject | undefined) => Promise<KubeObject> | KubeObject
  /** Whether to create the object if it does not exist. */
  readonly creates: boolean
  /** Normally a UID in the object is a precondition. For a patch it is validated as an immutable field instead. */
  readonly uidIsField?: boolean
  /** Converts the object to the form that admission sees, such as a Scale. Default: the object itself. */
  readonly admitted?: (object: KubeObject) => KubeObject
  /** Copies admission's mutations of that form back into the object. */
  readonly accept?: (object: KubeObject, admitted: KubeObject) => void
  /** True if this write implements another request that has already passed admission. */
  readonly isInternal?: boolean
}

/** The stored object, and whether the update created it. */
export interface Updated {
  readonly served: Served
  readonly created: boolean
}

export async function updateObject(scope: RequestScope, request: UpdateRequest): Promise<Updated> {
  checkNameParameter(request.target)
  const { kind, namespace, name } = request.target
  const resourceCache = scope.watchCache.resource(kind)
  const key = keyOf(kind, namespace, name)
  let item = resourceCache.unreadable.has(key) ? undefined : resourceCache.get(key)
  /** Whether `item` was read from the store or from a cache that had caught up. */
  let current = false
  /** Whether the same is true of the other objects that admission and allocation read. */
  let isCaughtUp = false
  // If webhooks may be called, start from the latest state, so that a stale cache does not call them twice. A dry run does
  // too, because no compare-and-swap would notice that its response is stale.
  const callsWebhooks = !request.isInternal && scope.admission.callsWebhooks(request.target.kind)
  const refresh = async (): Promise<void> => {
    await scope.reader.fresh('', request.call)
    refuseUpdate(resourceCache.unreadable.get(key))
    item = resourceCache.get(key)
    current = isCaughtUp = true
  }
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if ((!item || callsWebhooks || request.dryRun) && !current) await refresh()
    assert(current || (item && !request.dryRun), 'an absence or a dry run is never decided from a stale cache')
    let outcome: Outcome
    try {
      if (item) await scope.converter.prepare(kind, [item])
      outcome = await updateOnce(scope, request, item)
    } catch (error) {
      // Another request has created the object meanwhile, so this one updates it, or creates it if it is gone again.
      if (!item && error instanceof ApiError && error.status.reason === 'AlreadyExists' && error.status.details?.name === name) {
        await refresh()
        continue
      }
      if (!(error instanceof ApiError) || error.status.code === 504) throw error
      if (isCaughtUp || (current && error.status.code === 409)) {
        // After a failed conversion, which is a 500, the item cannot be presented.
        if (item && request.call.sender && error.status.code === 422)
          await reportRefusedStatus(scope, request, present(kind, item).object, error)
        throw error
      }
      await refresh()
      continue
    }
    if (outcome.type === 'done') return outcome.updated
    if (outcome.type === 'stored') {
      // This is outside the retry above, which would apply the write again if a conversion webhook failed now.
      await scope.converter.prepare(kind, [outcome.item])
      return { served: present(kind, outcome.item), created: false }
    }
    if (outcome.type === 'same') {
      if (current) return { served: present(kind, outcome.item), created: false }
      const { revision } = outcome.item
      await refresh()
      if (item?.revision === revision) return { served: present(kind, outcome.item), created: false }
      continue
    }
    if (outcome.type === 'companion-conflict') await refresh()
    else {
      refuseUpdate(outcome.current && findUnreadable(outcome.current, resourceCache.form))
      item = outcome.current && itemOf(resourceCache, { key, namespace, name }, outcome.current)
      assert(item?.revision === outcome.current?.modRevision, 'after a conflict, an update starts from the stored object')
      current = true
    }
  }
  throw serverTimeout(resourceOf(kind), 'update', 1)
}

type Outcome =
  | { readonly type: 'done'; readonly updated: Updated }
  | { readonly type: 'stored'; readonly item: StoredItem }
  | { readonly type: 'same'; readonly item: StoredItem }
  /** Another writer changed the object. */
  | { readonly type: 'conflict'; readonly current: KeyValue | undefined }
  /** A companion compare failed. */
  | { readonly type: 'companion-conflict' }

async function updateOnce(scope: RequestScope, request: UpdateRequest, item: StoredItem | undefined): Promise<Outcome> {
  const { call, target, dryRun, rules } = request
  const { kind } = target
  const pace = paceOf(scope, call, target)
  await pace?.()
  const old = item && present(kind, item).object
  if (!old) {
    if (!request.creates) throw notFound(resourceOf(kind), target.name)
    const make = async (): Promise<KubeObject> => {
      const object = await request.make(undefined)
      ensureNamespace(object, target)
      checkUid(request, object, undefined)
      givenRevision(object)
      delete object.metadata.resourceVersion
      return object
    }
    const served = await createObject(scope, { call, target, dryRun, make })
    return { type: 'done', updated: { served, created: true } }
  }
  await pace?.()
  const object = await request.make(old)
  await pace?.()
  ensureNamespace(object, target)
  if (!request.uidIsField) checkUid(request, object, old)
  const attributes = attributesOf(request, object, old)
  await scope.admission.admit(attributes)
  if (attributes.object) request.accept?.(object, attributes.object)
  dedupOwnerReferences(object, attributes.warn, { afterAdmission: true })
  checkRevision(request, object, old)
  const denied = target.subresource?.name === 'status' ? await authorizeFields(scope, { call, target, object, old }) : []
  const claim = target.subresource ? undefined : scope.allocation.claim(kind, object, old, dryRun)
  try {
    prepareForUpdate(kind, rules, { object, old, scope, warn: attributes.warn, denied })
    await pace?.()
    await scope.admission.validate({ ...attributes, object: request.admitted ? request.admitted(object) : object })
    return await write(scope, { request, object, item: item as StoredItem, attributes, claimed: claim ?? noCompanions })
  } finally {
    claim?.release()
  }
}

interface ValidatedUpdate {
  readonly request: UpdateRequest
  readonly object: KubeObject
  readonly item: StoredItem
  readonly attributes: Attributes
  readonly claimed: Companions
}

async function write(scope: RequestScope, { request, object: validated, item, attributes, claimed }: ValidatedUpdate): Promise<Outcome> {
  const { target, dryRun, call } = request
  const { kind } = target
  const object = omitEmpty(validated, kind.schema)
  const old = present(kind, item).object
  const deletes = shouldDeleteDuringUpdate(kind.plural, object, old)
  assert((object.metadata.uid || '') === (old.metadata.uid || ''), 'an update keeps the uid')
  assert(!deletes || (old.metadata.deletionTimestamp && !object.metadata.finalizers?.length), 'an update removes only a released object')
  const operations = [...attributes.companions.operations, ...claimed.operations]
  // An object encrypted with an old key is rewritten even if it is unchanged. Key rotation depends on that.
  const changes = deletes || operations.length > 0 || scope.store.isOutdated?.(item.key) === true
  // A dry run returns a selfLink, which storage would drop.
  if (!changes && !(dryRun && object.metadata.selfLink) && sameObject(object, old) && item.isCurrent && !changesInRoundTrip(kind))
    return { type: 'same', item }
  if (dryRun) return { type: 'done', updated: { served: await dryRunResult(scope, target, object, item.revision), created: false } }
  const resourceCache = scope.watchCache.resource(kind)
  const converted = await scope.converter.toStorage(kind, object)
  const stored = withUntouchedPart(kind, target.subresource !== undefined, converted, item.object)
  const fullText = storedText(stored, resourceCache.form.schema)
  if (!changes && fullText === item.text) return { type: 'same', item }
  assert(!dryRun, 'a dry run stores nothing')
  const given = deletes ? scope.allocation.claim(kind, undefined, old) : undefined
  const update = {
    resource: resourceOf(kind),
    action: 'update',
    resourceCache,
    key: item.key,
    expected: item.revision,
    change: { call, kind, old, object },
    compare: [...attributes.companions.compare, ...(given?.compare ?? claimed.compare)],
    operations: given ? [...attributes.companions.operations, ...given.operations] : operations,
  }
  const { committed, text } = deletes
    ? { committed: await scope.committer.commit({ ...update, value: undefined }, call), text: fullText }
    : await commitShrinking(scope.committer, update, { object: stored, text: fullText }, call)
  if (committed.type === 'conflict') return committed
  if (committed.type === 'refused') return { type: 'companion-conflict' }
  assert(committed.type === 'done', 'an update is acknowledged only if it was stored')
  if (deletes) await afterRemoval(scope, call, target)
  const { key, namespace, name } = item
  return { type: 'stored', item: new StoredItem({ key, namespace, name }, committed.revision, text, resourceCache.form) }
}

/** Whether the update removes the last finalizer of a terminating object (ShouldDeleteDuringUpdate). */
function shouldDeleteDuringUpdate(plural: string, object: KubeObject, old: KubeObject): boolean {
  if (object.metadata.finalizers?.length || !old.metadata.deletionTimestamp) return false
  if (plural === 'namespaces' && (object.spec as { finalizers?: unknown[] } | undefined)?.finalizers?.length) return false
  return !old.metadata.deletionGracePeriodSeconds
}

function attributesOf(
  { call, target, dryRun, admitted, accept, isInternal = false }: UpdateRequest,
  object: KubeObject,
  old: KubeObject,
): Attributes {
  return {
    operation: 'UPDATE',
    kind: target.kind,
    subresource: target.subresource?.name ?? '',
    namespace: target.namespace,
    name: target.name,
    object: admitted ? admitted(object) : object,
    old: admitted && accept ? admitted(old) : old,
    dryRun,
    isInternal,
    ...requestAttributes(call, 'UpdateOptions'),
  }
}

/** Returns 0 if the object has no resourceVersion. Throws upstream's 500 if it is not a number. */
function givenRevision({ metadata }: KubeObject): number {
  const text = metadata.resourceVersion || '0'
  if (!/^\d+$/.test(text)) throw new ApiError(500, '', `strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`)
  return Number(text)
}

/** The optimistic concurrency check. Throws 409, or 422 if a required resourceVersion is missing. */
function checkRevision({ target, rules }: UpdateRequest, object: KubeObject, old: KubeObject): void {
  const { kind, name } = target
  const given = givenRevision(object)
  if (given === 0 && !rules.unconditional)
    throw invalidObject({ group: kind.group, kind: kind.plural }, name, [
      invalid(field('metadata', 'resourceVersion'), 0, 'must be specified for an update'),
    ])
  if (given !== 0 && String(given) !== old.metadata.resourceVersion) throw conflict(resourceOf(kind), name, objectWasModified)
  object.metadata.resourceVersion = old.metadata.resourceVersion
}

/** Checks the object's UID as a precondition. Throws the 409 of upstream's storage layer. */
function checkUid({ target: { kind, namespace, name }, dryRun }: UpdateRequest, object: KubeObject, old: KubeObject | undefined): void {
  const { uid } = object.metadata
  const actual = old?.metadata.uid ?? ''
  if (!uid || uid === actual) return
  // A dry run does not reach the layer that adds the prefix.
  const key = keyOf(kind, namespace, name).replace(registryPrefix, dryRun ? '/' : registryPrefix)
  throw conflict(
    resourceOf(kind),
    name,
    `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${uid}, UID in object meta: ${actual}`,
  )
}

function itemOf(
  resourceCache: ReturnType<RequestScope['watchCache']['resource']>,
  location: { key: string; namespace: string; name: string },
  { modRevision, value }: KeyValue,
): StoredItem {
  const known = resourceCache.get(location.key)
  return known?.revision === modRevision ? known : new StoredItem(location, modRevision, value, resourceCache.form)
}
