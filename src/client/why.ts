/** Asks the API server why an object exists, was deleted or has a field's value. */
import { type Explanation, type WhyOptions, whyPath } from '../api/causes/explanation.js'
import type { Client } from './client.js'

/**
 * `object` is TYPE/NAME with any of kubectl's spellings, such as 'deploy/web'. Throws ApiError: 400 for a malformed name or field, 403,
 * and 404 for an unknown type, object or field.
 */
export async function why(client: Client, object: string, options: WhyOptions = {}): Promise<Explanation> {
  const { namespace, field, resourceVersion, signal, timeoutMs } = options
  const query = new URLSearchParams({
    object,
    ...(namespace && { namespace }),
    ...(field !== undefined && { field }),
    ...(resourceVersion !== undefined && { resourceVersion }),
  })
  return (await client.raw(
    { method: 'GET', path: `${whyPath}?${query}` },
    { ...(signal && { signal }), ...(timeoutMs && { timeoutMs }) },
  )) as Explanation
}
