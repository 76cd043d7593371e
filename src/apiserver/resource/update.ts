/**
 * update: what PUT, PATCH and the writing subresources have in common (registry.Store.Update). The new object is made
 * from the object as the watch cache has it, and written only if the store still has that one; else it is made again from
 * what the store has. What the watch cache showed is trusted only for success: an error or a no-op is checked against the
 * newest state before it is told.
 */
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, conflict, notFound, objectWasModified, serverTimeout } from '../../api/meta/status.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { KeyValue } from '../../store/protocol.js'
import type { Attributes } from '../admission/attributes.js'
import { mutated } from '../mutants.js'
import type { ApiCall, ResourceTarget, Served } from '../pipeline/request.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { type Companions, noCompanions } from './commit.js'
import { createObject, dryItem } from './create.js'
import { sameObject } from './equal.js'
import { keyOf } from './keys.js'
import { dedupOwnerReferences, placeInNamespace, prepareForUpdate, type UpdateRules } from './prepare.js'
import { present } from './present.js'
import { checkNameParameter, resourceOf } from './read.js'
import { requestAttributes } from './request-attributes.js'
import { storedText } from './wire-form.js'
import type { World } from './world.js'
import { judgeWriter } from './writer-rights.js'

/** How often an update is made again because somebody else was quicker. */
const attemptsMax = 64
const encoder = new TextEncoder()

export interface UpdateRequest {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly dryRun: boolean
  readonly rules: UpdateRules
  /**
   * The object as it is to be, in the version of the target's kind, owned by the update; made anew for each attempt.
   * `old` is undefined when there is none; then what it makes is created, if that is allowed. Throws ApiError.
   */
  readonly make: (old: KubeObject | undefined) => Promise<KubeObject> | KubeObject
  /** Whether an absent object is created. */
  readonly creates: boolean
  /** A uid in the object is a precondition of the write; in a patch it is a field that cannot change. */
  readonly uidIsField?: boolean
  /** What admission sees as the object: a subresource's own. Default: the object itself. */
  readonly admitted?: (object: KubeObject) => KubeObject
  /** Takes over what admission has changed of what it saw. */
  readonly accept?: (object: KubeObject, admitted: KubeObject) => void
  /** Whether another request, which was judged, is carried out by this write. */
  readonly ownWrite?: boolean
}

/** The object as it is now stored. `created`: it was not there. */
export interface Updated {
  readonly served: Served
  readonly created: boolean
}

export async function updateObject(world: World, request: UpdateRequest): Promise<Updated> {
  checkNameParameter(request.target)
  const { kind, namespace, name } = request.target
  const resourceCache = world.watchCache.resource(kind)
  const key = keyOf(kind, namespace, name)
  let item = resourceCache.get(key)
  let current = false
  // Who else is asked is asked once, about the newest state.
  const outside = !request.ownWrite && world.admission.asksOutside(request.target.kind)
  const refresh = async (): Promise<void> => {
    await world.reader.fresh('', request.call)
    item = resourceCache.get(key)
    current = true
  }
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if ((!item || outside) && !current) await refresh()
    let outcome: Outcome
    try {
      if (item) await world.converter.prepare(kind, [item])
      outcome = await updateOnce(world, request, item)
    } catch (error) {
      if (current || !(error instanceof ApiError) || error.status.code === 504) throw error
      await refresh()
      continue
    }
    if (outcome.type === 'done') return outcome.updated
    if (outcome.type === 'same') {
      if (current) return { served: present(kind, outcome.item), created: false }
      const { revision } = outcome.item
      await refresh()
      if (item?.revision === revision) return { served: present(kind, outcome.item), created: false }
      continue
    }
    if (outcome.type === 'surroundings') await refresh()
    else {
      item = outcome.current && itemOf(resourceCache, { key, namespace, name }, outcome.current)
      current = true
    }
  }
  throw serverTimeout(resourceOf(kind), 'update', 1)
}

type Outcome =
  | { readonly type: 'done'; readonly updated: Updated }
  | { readonly type: 'same'; readonly item: StoredItem }
  /** The object is another by now. */
  | { readonly type: 'conflict'; readonly current: KeyValue | undefined }
  /** Something else that the write depends on has changed. */
  | { readonly type: 'surroundings' }

async function updateOnce(world: World, request: UpdateRequest, item: StoredItem | undefined): Promise<Outcome> {
  const { call, target, dryRun, rules } = request
  const { kind } = target
  const old = item && present(kind, item).object
  if (!old) {
    if (!request.creates) throw notFound(resourceOf(kind), target.name)
    const make = async (): Promise<KubeObject> => {
      const object = await request.make(undefined)
      placeInNamespace(object, target)
      checkUid(target, object, undefined)
      delete object.metadata.resourceVersion
      return object
    }
    const served = await createObject(world, { call, target, dryRun, make })
    return { type: 'done', updated: { served, created: true } }
  }
  const object = await request.make(old)
  placeInNamespace(object, target)
  if (!request.uidIsField) checkUid(target, object, old)
  const attributes = attributesOf(request, object, old)
  await world.admission.admit(attributes)
  if (attributes.object) request.accept?.(object, attributes.object)
  dedupOwnerReferences(object, attributes.warn)
  if (!mutated(world.mutants, 'conflict-check-left-out')) checkRevision(request, object, old)
  const denied = target.subresource?.name === 'status' ? await judgeWriter(world, { call, target, object, old }) : []
  const claim = target.subresource ? undefined : world.allocation.claim(kind, object, old, dryRun)
  try {
    prepareForUpdate(kind, rules, { object, old, world, warn: attributes.warn, denied })
    if (mutated(world.mutants, 'deletion-taken-back')) delete object.metadata.deletionTimestamp
    if (mutated(world.mutants, 'status-raises-generation') && target.subresource?.name === 'status' && old.metadata.generation)
      object.metadata.generation = old.metadata.generation + 1
    await world.admission.validate({ ...attributes, object: request.admitted ? request.admitted(object) : object })
    return await write(world, { request, object, item: item as StoredItem, attributes, claimed: claim ?? noCompanions })
  } finally {
    claim?.release()
  }
}

interface Finished {
  readonly request: UpdateRequest
  readonly object: KubeObject
  readonly item: StoredItem
  readonly attributes: Attributes
  readonly claimed: Companions
}

async function write(world: World, { request, object: judged, item, attributes, claimed }: Finished): Promise<Outcome> {
  const { target, dryRun, call } = request
  const { kind } = target
  const object = omitEmpty(judged, kind.schema)
  const old = present(kind, item).object
  const deletes = isReleased(kind.plural, object, old)
  const operations = [...attributes.companions.operations, ...claimed.operations]
  // What is stored under an old key is written anew though it says the same: that is how keys are exchanged.
  const changes = deletes || operations.length > 0 || world.store.isOutdated?.(item.key) === true
  if (!changes && sameObject(object, old) && item.isCurrent) return { type: 'same', item }
  if (dryRun) return { type: 'done', updated: { served: await dryItem(world, target, object, item.revision), created: false } }
  const resourceCache = world.watchCache.resource(kind)
  const text = storedText(await world.converter.toStorage(kind, object), resourceCache.form.schema)
  if (!changes && text === item.text) return { type: 'same', item }
  const given = deletes ? world.allocation.claim(kind, undefined, old) : undefined
  const committed = await world.committer.commit(
    {
      resource: resourceOf(kind),
      action: 'update',
      resourceCache,
      key: item.key,
      expected: item.revision,
      value: deletes ? undefined : encoder.encode(text),
      compare: [...attributes.companions.compare, ...(given?.compare ?? claimed.compare)],
      operations: given ? [...attributes.companions.operations, ...given.operations] : operations,
    },
    call,
  )
  if (committed.type === 'conflict') return committed
  if (committed.type === 'refused') return { type: 'surroundings' }
  const { key, namespace, name } = item
  const stored = new StoredItem({ key, namespace, name }, committed.revision, text, resourceCache.form)
  await world.converter.prepare(kind, [stored])
  return { type: 'done', updated: { served: present(kind, stored), created: false } }
}

/** Whether the last finalizer of an object that waits for its deletion was taken away (ShouldDeleteDuringUpdate). */
export function isReleased(plural: string, object: KubeObject, old: KubeObject): boolean {
  if (object.metadata.finalizers?.length || !old.metadata.deletionTimestamp) return false
  if (plural === 'namespaces' && (object.spec as { finalizers?: unknown[] } | undefined)?.finalizers?.length) return false
  return !old.metadata.deletionGracePeriodSeconds
}

function attributesOf(
  { call, target, dryRun, admitted, accept, ownWrite = false }: UpdateRequest,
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
    ownWrite,
    ...requestAttributes(call, 'UpdateOptions'),
  }
}

/** The optimistic lock. Throws 409, or 422 when there must be a resourceVersion and is none. */
function checkRevision({ target, rules }: UpdateRequest, object: KubeObject, old: KubeObject): void {
  const { kind, name } = target
  const text = object.metadata.resourceVersion || '0'
  if (!/^\d+$/.test(text)) throw new ApiError(500, '', `strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`)
  const given = Number(text)
  if (given === 0 && !rules.unconditional)
    throw invalidObject({ group: kind.group, kind: kind.plural }, name, [
      invalid(field('metadata', 'resourceVersion'), 0, 'must be specified for an update'),
    ])
  if (given !== 0 && String(given) !== old.metadata.resourceVersion) throw conflict(resourceOf(kind), name, objectWasModified)
  object.metadata.resourceVersion = old.metadata.resourceVersion
}

/** A uid in the object is a precondition. Throws the 409 that upstream's storage gives. */
function checkUid({ kind, namespace, name }: ResourceTarget, object: KubeObject, old: KubeObject | undefined): void {
  const { uid } = object.metadata
  const actual = old?.metadata.uid ?? ''
  if (!uid || uid === actual) return
  throw conflict(
    resourceOf(kind),
    name,
    `StorageError: invalid object, Code: 4, Key: ${keyOf(kind, namespace, name)}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${uid}, UID in object meta: ${actual}`,
  )
}

function itemOf(
  resourceCache: ReturnType<World['watchCache']['resource']>,
  place: { key: string; namespace: string; name: string },
  { modRevision, value }: KeyValue,
): StoredItem {
  const known = resourceCache.get(place.key)
  return known?.revision === modRevision ? known : new StoredItem(place, modRevision, value, resourceCache.form)
}
