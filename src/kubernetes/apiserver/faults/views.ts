/**
 * Faults that change what a client sees: a view frozen at a revision, a lagging view, hidden events, a relist from the past, or cut
 * watches. Stale reads are exact reads at a past revision, so they always show a state that really existed. A fault affects open watches as
 * well as new ones.
 */

import type { Context } from '../../../kernel/context.js'
import type { Faults } from '../../../kernel/faults.js'
import { notFound, timeout } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { ApiCall, Handler, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { atRevision, startsWithAnyState, watchFromPast } from './past-reads.js'
import { createPositions } from './positions.js'
import { type ApiSpec, apiSpecs, type FaultRequest, type HitCounter, selects } from './selector.js'
import { WatchView } from './watch-view.js'

export interface ViewsOptions {
  readonly context: Context
  readonly faults: Faults
  readonly hit: (id: string, request: FaultRequest) => void
  readonly turns: HitCounter
  readonly registry: Registry
  readonly revision: () => number
}

export interface Views {
  of(request: FaultRequest, handler: Handler): Handler
}

export function createViews({ context, faults, hit, turns, registry, revision }: ViewsOptions): Views {
  const active = (): readonly ApiSpec[] => apiSpecs(faults.of('api'))
  const positions = createPositions({ context, faults, revision })
  const open = new Set<WatchView>()
  faults.onChange(() => {
    for (const view of [...open]) view.changed()
  })

  /** Returns the past revision at which to serve a read, or undefined to serve it normally. */
  function revisionFor(request: FaultRequest, query: URLSearchParams, isWatch = false): number | undefined {
    const wanted = query.get('resourceVersion') ?? ''
    for (const spec of active()) {
      if (spec.type !== 'frozen' && spec.type !== 'lagging' && spec.type !== 'past') continue
      if (spec.type === 'past' && isWatch) continue
      if (spec.type !== 'past' && spec.scope === 'allowed' && wanted === '') continue
      if (
        (query.get('continue') ?? '') !== '' ||
        query.get('resourceVersionMatch') === 'Exact' ||
        !selects(spec.requests, request, registry)
      )
        continue
      const at = positions.of(spec)
      if (at === undefined || at < 1 || !turns.take(spec)) continue
      if (at < revision()) hit(spec.id, request)
      if (spec.type !== 'past' && Number(wanted) > at)
        throw timeout(`Too large resource version: ${wanted}, current: ${at}`, 1, [
          { reason: 'ResourceVersionTooLarge', message: 'Too large resource version' },
        ])
      return at
    }
    return undefined
  }

  async function read(request: FaultRequest, handler: Handler, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
    const at = revisionFor(request, call.query)
    if (at === undefined) return handler(call)
    if (target.verb === 'list') return handler(atRevision(request, call, target, at))
    const selected = atRevision(request, call, { ...target, verb: 'list', name: '' }, at)
    selected.query.append('fieldSelector', `metadata.name=${target.name}`)
    const result = await handler(selected)
    const [served] = result.type === 'list' ? result.items : []
    if (!served) throw notFound({ group: target.kind.group, resource: target.kind.plural }, target.name)
    return { type: 'object', code: 200, served, kind: target.kind }
  }

  async function watch(request: FaultRequest, handler: Handler, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
    const at = active().length > 0 && startsWithAnyState(call.query) ? revisionFor(request, call.query, true) : undefined
    const result = await (at === undefined ? handler(call) : watchFromPast(request, handler, call, target, at))
    if (result.type !== 'watch') return result
    const view: WatchView = new WatchView({
      inner: result.events,
      context,
      specs: () => active().filter(({ requests }) => selects(requests, request, registry)),
      positions,
      turns,
      hit: (id) => hit(id, request),
      abort: () => request.incoming.abort(),
      ended: () => void open.delete(view),
    })
    open.add(view)
    return { ...result, events: view }
  }

  return {
    of: (request, handler) => (call) => {
      const { target } = call
      if (target.type !== 'resource' || target.subresource) return handler(call)
      if (target.verb === 'watch') return watch(request, handler, call, target)
      if ((target.verb === 'list' || target.verb === 'get') && active().length > 0) return read(request, handler, call, target)
      return handler(call)
    },
  }
}
