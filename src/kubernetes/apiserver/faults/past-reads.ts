/** Serves a read, or the initial events of a watch, from a past revision. */

import { Feed, type later, type over } from '../../../base/feed.js'
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'
import { Call } from '../pipeline/call.js'
import type { ApiCall, Handler, HandlerResult, ResourceTarget, ServedEvent } from '../pipeline/request.js'
import { serve } from '../watch-cache/stored-item.js'
import type { FaultRequest } from './selector.js'

type Batch = readonly ServedEvent[]

/** The call with these parameters replaced. An undefined one is removed. */
function rewritten(
  { incoming }: FaultRequest,
  call: ApiCall,
  target: ResourceTarget,
  changes: Readonly<Record<string, string | undefined>>,
): Call {
  const kept = [...call.query].filter(([name]) => !Object.hasOwn(changes, name))
  const added = Object.entries(changes).flatMap(([name, value]): [string, string][] => (value === undefined ? [] : [[name, value]]))
  return new Call(incoming, { target, path: call.path, query: new URLSearchParams([...kept, ...added]), body: call.body, user: call.user })
}

const exactly = (revision: number): Record<string, string> => ({ resourceVersion: String(revision), resourceVersionMatch: 'Exact' })

/** Rewrites a read as a list at an exact revision. */
export const atRevision = (request: FaultRequest, call: ApiCall, target: ResourceTarget, revision: number): Call =>
  rewritten(request, call, target, exactly(revision))

/** Whether a watch begins with the existing objects, and names no revision that they must have reached. */
export const startsWithAnyState = (query: URLSearchParams): boolean =>
  ['', '0'].includes(query.get('resourceVersion') ?? '') && query.get('sendInitialEvents') !== 'false'

/** Lists at the revision, and then watches from it. */
export async function watchFromPast(
  request: FaultRequest,
  handler: Handler,
  call: ApiCall,
  target: ResourceTarget,
  revision: number,
): Promise<HandlerResult> {
  const { query } = call
  const fieldSelector = [query.get('fieldSelector'), target.name && `metadata.name=${target.name}`].filter(Boolean).join(',')
  const unpaged = { ...exactly(revision), fieldSelector, watch: undefined, sendInitialEvents: undefined, limit: undefined }
  const listed = await handler(rewritten(request, call, { ...target, verb: 'list', name: '' }, unpaged))
  const following = { resourceVersion: String(revision), resourceVersionMatch: undefined, sendInitialEvents: undefined }
  const result = await handler(rewritten(request, call, target, following))
  if (result.type !== 'watch' || listed.type !== 'list') return result
  const batches = listed.items.map((served): Batch => [{ type: 'ADDED', served }])
  if (['true', '1'].includes(query.get('allowWatchBookmarks') ?? '')) {
    const metadata = { resourceVersion: String(revision), annotations: { 'k8s.io/initial-events-end': 'true' } }
    const object = { kind: target.kind.kind, apiVersion: apiVersionOf(target.kind), metadata }
    batches.push([{ type: 'BOOKMARK', served: serve(object as unknown as KubeObject) }])
  }
  return { ...result, events: new Prefixed(batches.reverse(), result.events) }
}

class Prefixed extends Feed<Batch> {
  readonly #reversed: Batch[]
  readonly #rest: Feed<Batch>

  constructor(reversed: Batch[], rest: Feed<Batch>) {
    super()
    this.#reversed = reversed
    this.#rest = rest
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    return this.#reversed.pop() ?? this.#rest.take(wake)
  }

  close(): void {
    this.#rest.close()
  }
}
