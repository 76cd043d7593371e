/** The Resources view's access to the API: HTTPS, as the administrator. */

import { readAll } from '../../../../base/bytes.js'
import { CodedError } from '../../../../base/errors.js'
import { Connection } from '../../../../cluster/threads/handle/connection.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { type DiscoveredResource, discover } from '../../../../kubernetes/client/discovery.js'
import type { ResourceType } from '../../../../kubernetes/client/resources.js'
import { apiErrorOf } from '../../../../kubernetes/client/status-error.js'
import type { Backend } from '../route.js'

/** One request about one object. */
export interface Scope {
  readonly connection: Connection
  readonly resource: ResourceType
  readonly object: Unstructured
  readonly options: { readonly namespace: string; readonly signal: AbortSignal }
}

export const connect = ({ parts, signal }: Backend): Connection => new Connection({ ...parts, transport: parts.https, signal })

export const typeOf = ({ resource, group }: ResourceType): string => (group ? `${resource}.${group}` : resource)

export async function listableResources({ client }: Connection): Promise<DiscoveredResource[]> {
  return (await discover(client)).resources.filter(({ verbs }) => verbs.includes('list'))
}

/** A name or namespace for a URL path. */
export function segment(value: unknown): string {
  if (typeof value !== 'string' || /^\.{0,2}$|[/%]/.test(value))
    throw new CodedError('BadRequest', `${JSON.stringify(value)} is not a valid name`)
  return value
}

/** The body of a streaming GET. Throws ApiError. */
export async function openStream({ transport }: Connection, path: string, headers: Record<string, string>, signal: AbortSignal) {
  const { status, chunks } = await transport.open({ method: 'GET', path, headers }, { signal })
  if (status === 200) return chunks
  throw await errorOf(status, chunks)
}

async function errorOf(status: number, body: AsyncIterable<Uint8Array>): Promise<Error> {
  const text = new TextDecoder().decode(await readAll(body))
  // Only the log of an unscheduled pod has this status.
  if (status === 204) return new CodedError('NotRunning', 'The pod has no node yet. The Scheduling tab shows why')
  return text.startsWith('{') ? apiErrorOf(JSON.parse(text)) : new CodedError('RequestFailed', `HTTP ${status}: ${text}`)
}
