/** Deletes the objects of a deleted CRD (apiextensions-apiserver's pkg/controller/finalizer). */

import { prefixEnd } from '../../../store/client.js'
import type { Kind } from '../../api/kind.js'
import { ApiError } from '../../api/meta/status.js'
import type { ResourceTarget } from '../pipeline/request.js'
import { deleteObject } from '../resource/delete.js'
import { noDeleteOptions } from '../resource/delete-options.js'
import { admitsAll, internalCall } from '../resource/internal-call.js'
import { prefixOf } from '../resource/keys.js'
import type { RequestScope } from '../resource/request-scope.js'

/** Deletes each object through the normal path, so that finalizers are honored. Returns true when none is left. */
export async function deleteInstances(scope: RequestScope, kind: Kind): Promise<boolean> {
  const resourceCache = scope.watchCache.resource(kind)
  const prefix = prefixOf(kind)
  const left = (): ReturnType<typeof resourceCache.range> => resourceCache.range(prefix, prefixEnd(prefix))
  const { resets } = scope.context
  const began = resets.state
  for (const item of left()) {
    // A reset may have brought the CRD back.
    if (resets.state !== began) return false
    if (item.object.metadata.deletionTimestamp) continue
    const target: ResourceTarget = { type: 'resource', verb: 'delete', kind, namespace: item.namespace, name: item.name, rest: '' }
    try {
      await deleteObject({ ...scope, admission: admitsAll }, internalCall(scope.context, target), target, noDeleteOptions)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // The object is already gone, or the next round retries it.
    }
  }
  await scope.reader.fresh('')
  return left().length === 0 && resourceCache.unreadable.size === 0
}
