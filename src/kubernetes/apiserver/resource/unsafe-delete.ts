/**
 * Handles a delete with ignoreStoreReadErrorWithClusterBreakingPotential. It skips admission, finalizers and the grace period, so it needs
 * a permission of its own, and never removes a readable object.
 */

import { minorOf } from '../../../base/kubernetes-version.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { type ApiError, conflict, forbidden, internalError, notFound, serverTimeout } from '../../api/meta/status.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { noCompanions } from './commit.js'
import { unsafeOption } from './delete-options.js'
import { keyOf } from './keys.js'
import { checkNameParameter, resourceOf } from './read.js'
import type { RequestScope } from './request-scope.js'

const verb = 'unsafe-delete-ignore-read-errors'
const attemptsMax = 8

export async function unsafeDelete(scope: RequestScope, call: ApiCall, target: ResourceTarget, dryRun: boolean): Promise<HandlerResult> {
  call.annotate?.('apiserver.k8s.io/unsafe-delete-ignore-read-error', '')
  if (target.kind.storage === 'namespaces') throw internalError(`no unsafe deleter provided, can not honor ${unsafeOption}`)
  await retryWhenResolved(() => authorize(scope, call, target))
  checkNameParameter(target)
  const details = { name: target.name, kind: target.kind.kind }
  for (let attempt = 0; attempt < attemptsMax; attempt++)
    if (await deleteOnce(scope, call, target, dryRun))
      return { type: 'status', status: { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details, code: 200 } }
  throw serverTimeout(resourceOf(target.kind), 'delete', 1)
}

function authorize({ decide }: RequestScope, { user }: ApiCall, { kind, namespace, name }: ResourceTarget): void {
  const decision = decide?.({ user, verb, resource: { ...resourceOf(kind), version: kind.version, subresource: '', namespace, name } })
  if (decision?.error) throw forbidden(resourceOf(kind), name, `error while checking permission for "${verb}", ${decision.error}`)
  if (decision && !decision.allowed) throw forbidden(resourceOf(kind), name, `not permitted to do "${verb}", reason: ${decision.reason}`)
}

/** Returns false if the value changed meanwhile. */
async function deleteOnce(scope: RequestScope, call: ApiCall, target: ResourceTarget, dryRun: boolean): Promise<boolean> {
  const { kind, namespace, name } = target
  const resourceCache = scope.watchCache.resource(kind)
  const key = keyOf(kind, namespace, name)
  await scope.reader.fresh('', call)
  const found = resourceCache.unreadable.get(key)
  const lastReadable = resourceCache.get(key)?.object
  if (!found) throw notUnreadable(scope, target, lastReadable !== undefined)
  if (dryRun) return true
  const old = lastReadable ?? { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { namespace, name } }
  const released = scope.allocation.releaseByName(kind, namespace, name) ?? noCompanions
  const write = { resource: resourceOf(kind), action: 'delete', resourceCache, key, expected: found.revision, value: undefined }
  return (await scope.committer.commit({ ...write, ...released, change: { call, kind, old } }, call)).type === 'done'
}

function notUnreadable({ registry }: RequestScope, { kind, namespace, name }: ResourceTarget, exists: boolean): ApiError {
  if (minorOf(registry.kubernetesVersion) < 37)
    return invalidObject({ group: kind.group, kind: kind.plural }, name, [
      invalid(field(unsafeOption), true, 'is exclusively used to delete corrupt object(s), try again by removing this option'),
    ])
  if (!exists) return notFound(resourceOf(kind), name)
  const why = 'unsafe deletion is not allowed because the object is decodable from storage'
  const key = keyOf(kind, namespace, name)
  return conflict(
    resourceOf(kind),
    name,
    `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ${why}`,
  )
}
