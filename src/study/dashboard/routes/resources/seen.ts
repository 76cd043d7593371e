/** Keeps a write from replacing or deleting anything that the page has not shown. */

import { CodedError } from '../../../../base/errors.js'
import { isRecord } from '../../../../base/records.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { formatFieldSelector } from '../../../../kubernetes/api/meta/fields.js'
import { ApiError } from '../../../../kubernetes/api/meta/status.js'
import { equalJson } from '../../../../kubernetes/api/patch/json-patch.js'
import { isConflict } from '../../../../kubernetes/client/status-error.js'
import type { Seen } from '../../protocol/resources.js'
import { requireText } from '../route.js'
import type { Scope } from './scope.js'

const attemptsMax = 5

export function seenOf({ metadata: { uid = '', resourceVersion = '' } }: Unstructured): Seen {
  return { uid, resourceVersion }
}

export function requireSameObject(object: Unstructured, uid: unknown): void {
  if (requireText(uid, 'uid') !== object.metadata.uid)
    throw new CodedError('Conflict', 'it was deleted, and another object now has its name')
}

/** An object without what changes while nobody edits it: its status, its version and a Lease's renewal. A list's item has no kind. */
export function contentOf({ apiVersion, kind, status, metadata, spec, ...rest }: Unstructured): unknown {
  const { resourceVersion, managedFields, generation, ...ownMetadata } = metadata
  return { ...rest, metadata: ownMetadata, spec: isRecord(spec) ? { ...spec, renewTime: undefined } : spec }
}

/** Calls `write` with the current object. If the API server reports that a newer one exists, calls it again with that. */
export async function onCurrent<T>(scope: Scope, write: (current: Unstructured) => Promise<T>): Promise<T> {
  const { connection, resource, options } = scope
  let current = scope.object
  for (let attempt = 1; ; attempt++) {
    try {
      return await write(current)
    } catch (error) {
      if (!isConflict(error) || attempt === attemptsMax) throw error
    }
    current = await connection.client.get(resource, current.metadata.name, options)
  }
}

/**
 * Calls `write` with the current object, whose uid and version it must send as preconditions. Rejects with 'Conflict' if the object was
 * replaced, or if `partOf` it differs from the version that the page showed. Other changes do not prevent the write.
 */
export async function writeIfUnchanged(
  scope: Scope,
  seen: Seen | undefined,
  partOf: (object: Unstructured) => unknown,
  write: (current: Unstructured) => Promise<unknown>,
): Promise<undefined> {
  const shown = await readVersion(scope, requireText(seen?.resourceVersion, 'resourceVersion'))
  await onCurrent(scope, (current) => {
    requireSameObject(current, seen?.uid)
    if (!shown || !equalJson(partOf(shown), partOf(current)))
      throw new CodedError('Conflict', 'another client has changed it. Check its current state, and try again')
    return write(current)
  })
}

/** Returns undefined if that version can no longer be read, as after a compaction. */
async function readVersion({ connection, resource, object, options }: Scope, resourceVersion: string): Promise<Unstructured | undefined> {
  if (resourceVersion === object.metadata.resourceVersion) return object
  const fieldSelector = formatFieldSelector([{ field: 'metadata.name', equal: true, value: object.metadata.name }])
  try {
    const { items } = await connection.client.list(resource, { ...options, fieldSelector, resourceVersion, resourceVersionMatch: 'Exact' })
    // An aggregated server may ignore the version.
    return items.find(({ metadata }) => metadata.resourceVersion === resourceVersion)
  } catch (error) {
    if (error instanceof ApiError) return undefined
    throw error
  }
}
