/** Asks the API server why an object exists, was deleted or has a field's value. */

import { type WhyOptions, whyPath } from '../why/explanation.js'
import type { AwaitingExplanation } from '../why/work.js'
import type { Client } from './client.js'

/**
 * `object` is TYPE/NAME with any of kubectl's spellings, such as 'deploy/web'. Throws ApiError: 400 for a malformed name or field, 403,
 * and 404 for an unknown type, object or field. `awaits` asks for the work that blockers await, which only an administrator gets.
 */
export async function why(
  client: Client,
  object: string,
  options: WhyOptions & { readonly awaits?: boolean } = {},
): Promise<AwaitingExplanation> {
  const { namespace, field, resourceVersion, signal, timeoutMs } = options
  const query = new URLSearchParams({
    object,
    ...(options.awaits && { awaits: 'true' }),
    ...(namespace && { namespace }),
    ...(field !== undefined && { field }),
    ...(resourceVersion !== undefined && { resourceVersion }),
  })
  return (await client.raw(
    { method: 'GET', path: `${whyPath}?${query}` },
    { ...(signal && { signal }), ...(timeoutMs && { timeoutMs }) },
  )) as AwaitingExplanation
}
