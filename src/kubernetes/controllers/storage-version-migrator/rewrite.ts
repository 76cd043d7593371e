/**
 * Makes the API server store every object of a resource again, in the current storage version and under the current encryption key. Each
 * object gets an empty apply patch, which the server writes only if the stored form would change.
 */
import { ApiError } from '../../api/meta/status.js'
import type { Client } from '../../client/client.js'
import { type ApiObject, compareResourceVersions, type ResourceType } from '../../client/resources.js'
import { isConflict } from '../../client/status-error.js'

const pageItems = 500
/** The reasons of errors that a retry may resolve. */
const transientReasons: ReadonlySet<string> = new Set([
  'ServerTimeout',
  'TooManyRequests',
  'ServiceUnavailable',
  'InternalError',
  'Timeout',
])

/**
 * Rewrites every object whose resourceVersion is at most `until`. Returns the message of a permanent error, if any. Throws transient
 * errors.
 */
export async function rewriteAll(
  client: Client,
  resource: ResourceType,
  { until, fieldManager }: { readonly until: string; readonly fieldManager: string },
): Promise<string | undefined> {
  let token: string | undefined
  do {
    const page = await client.list(resource, { metadataOnly: true, limit: pageItems, ...(token ? { continue: token } : {}) })
    for (const { metadata } of page.items) {
      if (compareResourceVersions(metadata.resourceVersion ?? '', until) > 0) continue
      const failure = await rewrite(client, resource, metadata, fieldManager)
      if (failure !== undefined) return failure
    }
    token = page.continue
  } while (token)
  return undefined
}

async function rewrite(
  client: Client,
  { group, version, kind, ...resource }: ResourceType,
  { name, namespace, uid, resourceVersion }: ApiObject['metadata'],
  fieldManager: string,
): Promise<string | undefined> {
  const apiVersion = group === '' ? version : `${group}/${version}`
  // The UID prevents recreating a deleted object, and the resourceVersion prevents patching one that has changed.
  const patch = { apiVersion, kind, metadata: { uid, resourceVersion } }
  try {
    await client.patch({ group, version, kind, ...resource }, name, 'apply', patch, { fieldManager, ...(namespace ? { namespace } : {}) })
    return undefined
  } catch (error) {
    // The object was rewritten or deleted since the list, so it needs no migration.
    if (isConflict(error)) return undefined
    if (!(error instanceof ApiError) || transientReasons.has(error.status.reason ?? '')) throw error
    return error.message
  }
}
