/** Handles deletecollection: lists the matching objects and deletes each one, several at a time. */
import { ApiError } from '../../api/meta/status.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { ApiCall, HandlerResult, ResourceTarget, Served } from '../pipeline/request.js'
import { deleteObject, warnOfOrphans } from './delete.js'
import { parseDeleteOptions, unsafeOption } from './delete-options.js'
import { parseListOptions } from './list-options.js'
import { present } from './present.js'
import type { RequestScope } from './request-scope.js'
import { selectionOf } from './selection.js'

/** Concurrent deletes. Upstream's --delete-collection-workers defaults to 1, a caution that a single actor does not need. */
const concurrency = 16

/** Responds with the list of selected objects. Throws the first error of any delete, except 404. */
export async function deleteCollection(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  // Report errors in the list options before those in the delete options.
  const { labelSelector, fieldSelector } = parseListOptions(call.query, false)
  selectionOf(target.kind, labelSelector, fieldSelector)
  const options = parseDeleteOptions(call, scope.registry)
  if (options.ignoresReadErrors)
    throw invalidObject({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', [
      invalid(field(unsafeOption), true, 'is not allowed with DELETECOLLECTION, try again after removing the option'),
    ])
  warnOfOrphans(call, target.kind, options)
  const { items, metadata } = await scope.reader.select(target, call.query, call)
  const served: Served[] = items.map((item) => present(target.kind, item))
  let next = 0
  const work = async (): Promise<void> => {
    while (next < items.length) {
      const item = items[next++]
      if (!item) return
      try {
        await deleteObject(scope, call, { ...target, namespace: item.namespace, name: item.name }, options)
      } catch (error) {
        if (!(error instanceof ApiError) || error.status.code !== 404) throw error
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work))
  return { type: 'list', kind: target.kind, items: served, metadata }
}
