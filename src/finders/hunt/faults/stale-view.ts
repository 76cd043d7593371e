/** The idle operator restarts against a lagging API server, which then catches up. */
import type { ApiRequest } from '../../../kubernetes/apiserver/protocol.js'
import { isOfResource } from '../observer.js'
import type { Recording } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { Testbed } from '../testbed.js'
import type { StalePoint } from '../types.js'
import { isDeletion, nextChangeOf, targetsOf } from './changes.js'
import {
  type Candidate,
  describeChange,
  type Fault,
  type Injector,
  isAtLeast,
  type Learned,
  type RunControl,
  untilStaleWorkIsDone,
} from './fault.js'
import { countVisible } from './withheld.js'

export const staleView: Fault<StalePoint> = {
  fields: {
    change: isAtLeast(1),
    resources: (value) => value === 'all' || value === 'changed',
    view: (value = 'after') => value === 'before' || value === 'after',
    through: (value, { change }) => value === undefined || isAtLeast(Number(change))(value),
  },
  effect: 'events hidden by stale reads',
  points,
  inject,
}

/** Before its first Reconcile, controller-runtime polls its full caches several times at 100 ms, and looks idle meanwhile. */
const idleMsMin = 500

/** The reads that fill the operator's caches: those that allow an old state or, if it makes none, its watches. */
function cacheReads({ requests }: Recording): { readonly reads: readonly ClientRequest[]; readonly isConsistent: boolean } {
  const all = requests.map(({ request }) => request)
  const stale = all.filter(({ allowsStale }) => allowsStale)
  return { reads: stale.length > 0 ? stale : all.filter(({ verb }) => verb === 'watch'), isConsistent: stale.length === 0 }
}

function points({ runs: [run], testbed, note }: Learned): Candidate<StalePoint>[] {
  const { reads } = cacheReads(run)
  if (reads.length === 0) note('No stale-view points: the operator made no watch, and no get or list with resourceVersion=0.')
  const caches = new Set(reads.map(({ qualified }) => qualified)).size
  // With a single cache, both kinds of stale view are the same.
  const kinds = (['all', 'changed'] as const).slice(0, caches)
  return run.changes
    .flatMap((_, i) => spansOf(run, i + 1, testbed))
    .flatMap((span) => kinds.map((resources): StalePoint => ({ fault: 'stale-view', change: span.change, resources, ...span.options })))
    .filter((point) => viewOf(point, run, testbed)?.hidden)
    .map((point) => ({ description: describe(point, run), point }))
}

/** A view does harm once it is outdated and there is something to damage: after the next change that leaves the object in existence. */
function spansOf(
  run: Recording,
  change: number,
  { read }: Testbed,
): { readonly change: number; readonly options: Pick<StalePoint, 'view' | 'through'> }[] {
  const next = nextChangeOf(run, change, read, (later) => !isDeletion(later))
  const through = targetsOf(run, change, read).some(isDeletion) ? next : change
  const after = { change, options: next ? { through: next } : {} }
  return through ? [{ change, options: { view: 'before', through } }, after] : [after]
}

function describe({ change, resources, view, through }: StalePoint, run: Recording): string {
  const what = resources === 'all' ? 'a stale view' : 'one stale cache'
  return `Restart${through ? ` after change ${through}` : ''} with ${what} from ${view === 'before' ? 'before ' : ''}${describeChange(run, change)}`
}

/** Undefined if the point's change wrote nothing, or nothing that the operator reads from a cache. `hidden` counts later events. */
function viewOf(
  point: StalePoint,
  run: Recording,
  { read }: Testbed,
): { readonly revision: number; readonly resource: readonly string[]; readonly hidden: number } | undefined {
  const targets = targetsOf(run, point.change, read)
  const { reads } = cacheReads(run)
  const changed = reads.filter((request) => targets.some((event) => isOfResource(request, event)))
  const resource = point.resources === 'all' ? ['*'] : [...new Set(changed.map((request) => request.resource))]
  if (targets.length === 0 || resource.length === 0) return undefined
  const lastShown = (positions: readonly number[]): number =>
    point.view === 'before' ? Math.min(...positions) - 1 : Math.max(...positions)
  const revision = lastShown(targets.map(({ object }) => Number(object.metadata.resourceVersion)))
  const end = run.changes[point.through ?? run.changes.length]?.offset
  const later = run.events.slice(1 + lastShown(targets.map((event) => run.events.indexOf(event))), end)
  return { revision, resource, hidden: countVisible(later, point.resources === 'all' ? reads : changed) }
}

function inject(point: StalePoint, run: RunControl): Injector {
  let isStale = false
  let hasBegun = false
  let hidden = 0
  /** The watches that the restarted operator has yet to open. The reads before them fill its caches. */
  let unfilled = new Set<string>()
  async function restart(): Promise<boolean> {
    const view = hasBegun ? undefined : viewOf(point, run, run.testbed)
    hasBegun = true
    if (!view) return false
    const { revision, resource } = view
    const { reads, isConsistent } = cacheReads(run)
    const heal = await run.inject({ type: 'view-frozen', revision }, { verb: ['read'], resource })
    const which = point.resources === 'all' ? '' : ` of ${resource.join(', ')}`
    const state = `the state right ${point.view ?? 'after'} change ${point.change}`
    // One API server never serves a consistent read stale.
    const likeness = isConsistent ? ', as in a standby replica that becomes the leader while its caches lag' : ''
    run.acted(`Killed the operator. Its cached reads${which} now show ${state}${likeness}`)
    if (isConsistent) unfilled = new Set(reads.map(({ collection }) => collection))
    isStale = true
    run.detour('rollback')
    await run.testbed.operator.crash('killed to restart with a stale view')
    await untilStaleWorkIsDone(run, Math.max(idleMsMin, run.testbed.settings.settleMs), run.pauseMsIn())
    if ((await heal()) > 0) hidden = view.hidden
    isStale = false
    run.acted('The view caught up')
    return true
  }
  return {
    measure: () => hidden,
    isActive: () => isStale,
    rewrite(request, raw) {
      if (!isStale || !unfilled.has(request.collection) || request.verb === 'get') return undefined
      if (request.verb === 'watch') unfilled.delete(request.collection)
      return allowingStale(raw)
    },
    atRest: async () => point.through !== undefined && run.changes.length >= point.through && restart(),
    async afterWorkload() {
      if (point.through === undefined) await restart()
    },
  }
}

function allowingStale(raw: ApiRequest): ApiRequest | undefined {
  const [pathname, search] = raw.path.split(/\?(.*)/)
  const query = new URLSearchParams(search)
  if (query.get('resourceVersion') || query.get('continue')) return undefined
  query.set('resourceVersion', '0')
  return { ...raw, path: `${pathname}?${query}` }
}
