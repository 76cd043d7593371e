/**
 * Creates an object, for a POST, or for a PUT or apply of a name that does not exist. Admission and validation run first. One transaction
 * then checks that the name is free, that the namespace still exists and that the allocated addresses and ports are still free. If one of
 * the last two checks fails, the whole attempt is repeated.
 */

import { assert } from '../../../base/assert.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, alreadyExists, serverTimeout } from '../../api/meta/status.js'
import type { Attributes } from '../admission/attributes.js'
import type { ApiCall, HandlerResult, ResourceTarget, Served } from '../pipeline/request.js'
import { StoredItem, serve } from '../watch-cache/stored-item.js'
import { readBody } from './body.js'
import { authorizeFields } from './field-authorization.js'
import { keyOf } from './keys.js'
import { commitShrinking } from './oversized.js'
import { paceOf } from './pacing.js'
import { dedupOwnerReferences, ensureNamespace, fillSystemFields, prepareForCreate, wipeSystemFields } from './prepare.js'
import { present } from './present.js'
import { resourceOf } from './read.js'
import { requestAttributes, warnTo } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { trackWrite } from './tracking.js'
import { storedText } from './wire-form.js'
import { parseWriteOptions } from './write-options.js'

/** The number of names tried for a generateName (names.go maxNameGenerationCreateAttempts). */
const generatedNamesMax = 8
/** The limit on attempts, including those repeated because a companion compare failed. */
const maxAttempts = 64

/** Handles POST. */
export async function create(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const { kind } = target
  const options = parseWriteOptions('CreateOptions', call)
  const decode = (): KubeObject => {
    const object = readBody(call, { gvk: kind, schema: kind.schema }, scope.registry, options.fieldValidation)
    kind.strategy.applyDefaults?.(object)
    wipeSystemFields(object)
    ensureNamespace(object, target)
    return object
  }
  const pace = paceOf(scope, call, target)
  await pace?.()
  let decoded: KubeObject | undefined = decode()
  await pace?.()
  const served = await createObject(scope, {
    call,
    target,
    dryRun: options.dryRun,
    make: () => {
      const object = decoded ?? decode()
      decoded = undefined
      dedupOwnerReferences(object, warnTo(call))
      const { registry, context } = scope
      if (scope.tracksOnlyApplied) return object
      return trackWrite({ registry, kind, subresource: '', manager: options.fieldManager, now: context.clock.now() }, object, undefined)
    },
  })
  return { type: 'object', code: 201, served, kind }
}

export interface CreateRequest {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly dryRun: boolean
  /** Builds a fresh object for each attempt, because an attempt mutates it. */
  readonly make: () => KubeObject | Promise<KubeObject>
}

/** Creates an object and returns it as stored. Throws ApiError. */
export async function createObject(scope: RequestScope, request: CreateRequest): Promise<Served> {
  const { kind } = request.target
  let names = 0
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const outcome = await createOnce(scope, request)
    if (outcome.type === 'created') return outcome.served
    if (outcome.type === 'again') continue
    if (!outcome.generated) throw await alreadyExistsError(scope, request.target, outcome.name)
    if (++names >= generatedNamesMax) throw generatedNameTaken(kind, outcome.name)
  }
  throw serverTimeout(resourceOf(kind), 'create', 1)
}

type Outcome =
  | { readonly type: 'created'; readonly served: Served }
  | { readonly type: 'again' }
  | { readonly type: 'taken'; readonly name: string; readonly generated: boolean }

async function createOnce(scope: RequestScope, { call, target, dryRun, make }: CreateRequest): Promise<Outcome> {
  const { kind, namespace } = target
  const pace = paceOf(scope, call, target)
  const object = await make()
  await pace?.()
  wipeSystemFields(object)
  const attributes: Attributes = {
    operation: 'CREATE',
    kind,
    subresource: '',
    namespace,
    name: object.metadata.name ?? '',
    object,
    old: undefined,
    dryRun,
    ...requestAttributes(call, 'CreateOptions'),
  }
  await scope.admission.admit(attributes)
  dedupOwnerReferences(object, attributes.warn, { afterAdmission: true })
  const generated = !object.metadata.name && Boolean(object.metadata.generateName)
  fillSystemFields(object, scope.context)
  const denied = await authorizeFields(scope, { call, target, object })
  const claim = scope.allocation.claim(kind, object, undefined, dryRun)
  try {
    prepareForCreate(kind, object, { scope, warn: attributes.warn, denied })
    await pace?.()
    await scope.admission.validate(attributes)
    const { name } = object.metadata
    assert(name && object.metadata.uid, 'a valid new object has a name and a uid')
    const key = keyOf(kind, namespace, name)
    const resourceCache = scope.watchCache.resource(kind)
    if (dryRun) {
      await scope.reader.fresh('', call)
      return resourceCache.get(key) || resourceCache.unreadable.has(key)
        ? { type: 'taken', name, generated }
        : { type: 'created', served: await dryRunResult(scope, target, object, 0) }
    }
    // Upstream's storage layer makes this check, so a dry run skips it.
    if (object.metadata.resourceVersion) throw new ApiError(500, '', 'resourceVersion should not be set on objects to be created')
    assert(!dryRun, 'a dry run creates nothing')
    const stored = await scope.converter.toStorage(kind, object)
    const { committed, text } = await commitShrinking(
      scope.committer,
      {
        resource: resourceOf(kind),
        action: 'create',
        resourceCache,
        key,
        expected: 0,
        change: { call, kind, object },
        compare: [...attributes.companions.compare, ...(claim?.compare ?? [])],
        operations: [...attributes.companions.operations, ...(claim?.operations ?? [])],
      },
      { object: stored, text: storedText(stored, resourceCache.form.schema) },
      call,
    )
    if (committed.type === 'conflict') return { type: 'taken', name, generated }
    if (committed.type === 'refused') {
      // Let the watch cache catch up with the store before the next attempt.
      await scope.reader.fresh('', call)
      return { type: 'again' }
    }
    assert(committed.type === 'done', 'a creation is acknowledged only if it was stored')
    const item = new StoredItem({ key, namespace, name }, committed.revision, text, resourceCache.form)
    await scope.converter.prepare(kind, [item])
    return { type: 'created', served: present(kind, item) }
  } finally {
    claim?.release()
  }
}

/** The response to a dry run: the object as it would have been stored. */
export async function dryRunResult(
  scope: RequestScope,
  { kind, namespace }: ResourceTarget,
  object: KubeObject,
  revision: number,
): Promise<Served> {
  const { form } = scope.watchCache.resource(kind)
  const { name, resourceVersion, selfLink } = object.metadata
  const item = new StoredItem(
    { key: keyOf(kind, namespace, name), namespace, name },
    revision,
    storedText(await scope.converter.toStorage(kind, object), form.schema),
    form,
  )
  await scope.converter.prepare(kind, [item])
  const shown = present(kind, item).object
  // Only storage would have replaced these two.
  return serve({ ...shown, metadata: { ...shown.metadata, resourceVersion, selfLink } }, kind.schema)
}

/** Builds the AlreadyExists error, which notes if the existing object is being deleted. */
async function alreadyExistsError(scope: RequestScope, { kind, namespace }: ResourceTarget, name: string): Promise<ApiError> {
  const error = alreadyExists(resourceOf(kind), name)
  await scope.reader.fresh('').catch(() => {})
  const found = scope.watchCache.resource(kind).get(keyOf(kind, namespace, name))
  if (!found?.object.metadata.deletionTimestamp) return error
  return new ApiError(409, 'AlreadyExists', `object is being deleted: ${error.message}`, error.status.details)
}

function generatedNameTaken(kind: Kind, name: string): ApiError {
  const error = alreadyExists(resourceOf(kind), name)
  return new ApiError(409, 'AlreadyExists', `${error.message}, the server was not able to generate a unique name for the object`, {
    ...error.status.details,
    retryAfterSeconds: 1,
  })
}
