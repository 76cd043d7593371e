/** After the workload, the operator restarts against a lagging API server, which then catches up. */
import type { ApiRequest } from '../../apiserver/protocol.js'
import { isOfResource } from '../observer.js'
import { eventsOf, type Recording } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { Testbed } from '../testbed.js'
import type { StalePoint } from '../types.js'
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
  fields: { change: isAtLeast(1), resources: (value) => value === 'all' || value === 'changed' },
  effect: 'events hidden by stale reads',
  points,
  inject,
}

const consistentNote =
  'The operator fills its caches with consistent reads, which one API server never serves stale. Its stale-view points stand for a standby replica that becomes the leader while its caches lag.'

/** The reads that fill the operator's caches: those that allow an old state or, if it makes none, its watches. */
function cacheReads({ requests }: Recording): { readonly reads: readonly ClientRequest[]; readonly isConsistent: boolean } {
  const all = requests.map(({ request }) => request)
  const stale = all.filter(({ allowsStale }) => allowsStale)
  return { reads: stale.length > 0 ? stale : all.filter(({ verb }) => verb === 'watch'), isConsistent: stale.length === 0 }
}

function points({ runs: [run], testbed, note }: Learned): Candidate<StalePoint>[] {
  const { reads, isConsistent } = cacheReads(run)
  if (reads.length === 0) note('No stale-view points: the operator made no watch, and no get or list with resourceVersion=0.')
  else if (isConsistent) note(consistentNote)
  const caches = new Set(reads.map(({ qualified }) => qualified)).size
  // With a single cache, both kinds of stale view are the same.
  const kinds = (['all', 'changed'] as const).slice(0, caches)
  return run.changes
    .flatMap((_, i) => kinds.map((resources): StalePoint => ({ fault: 'stale-view', change: i + 1, resources })))
    .filter((point) => viewOf(point, run, testbed)?.hidden)
    .map((point) => ({
      description: `Restart with ${point.resources === 'all' ? 'a stale view' : 'one stale cache'} from ${describeChange(run, point.change)}`,
      point,
    }))
}

/** Undefined if the point's change wrote nothing, or nothing that the operator reads from a cache. `hidden` counts later events. */
function viewOf(
  point: StalePoint,
  run: Recording,
  { read }: Testbed,
): { readonly revision: number; readonly resource: readonly string[]; readonly hidden: number } | undefined {
  const events = eventsOf(run, point.change).filter(({ object }) => read(object))
  const names = run.changes[point.change - 1]?.names ?? []
  const firsts = names.flatMap((name) => events.find(({ object }) => !name || object.metadata.name === name) ?? [])
  const changed = cacheReads(run).reads.filter((request) => firsts.some((event) => isOfResource(request, event)))
  const resource = point.resources === 'all' ? ['*'] : [...new Set(changed.map((request) => request.resource))]
  if (firsts.length === 0 || resource.length === 0) return undefined
  const revision = Math.max(...firsts.map(({ object }) => Number(object.metadata.resourceVersion)))
  const later = run.events.slice(1 + run.events.findLastIndex((event) => firsts.includes(event)))
  return { revision, resource, hidden: countVisible(later, point.resources === 'all' ? cacheReads(run).reads : changed) }
}

function inject(point: StalePoint, run: RunControl): Injector {
  const { operator, settings } = run.testbed
  let isStale = false
  let hidden = 0
  /** The watches that the restarted operator has yet to open. The reads before them fill its caches. */
  let unfilled = new Set<string>()
  return {
    measure: () => hidden,
    isActive: () => isStale,
    rewrite(request, raw) {
      if (!isStale || !unfilled.has(request.collection) || request.verb === 'get') return undefined
      if (request.verb === 'watch') unfilled.delete(request.collection)
      return allowingStale(raw)
    },
    async afterWorkload() {
      const view = viewOf(point, run, run.testbed)
      if (!view) return
      const { revision, resource } = view
      const { reads, isConsistent } = cacheReads(run)
      const heal = await run.inject({ type: 'view-frozen', revision }, { verb: ['read'], resource })
      const which = point.resources === 'all' ? '' : ` of ${resource.join(', ')}`
      run.acted(`Killed the operator. Its cached reads${which} now show the state right after change ${point.change}`)
      if (isConsistent) unfilled = new Set(reads.map(({ collection }) => collection))
      isStale = true
      await operator.crash('killed to restart with a stale view')
      await untilStaleWorkIsDone(run, settings.settleMs)
      if ((await heal()) > 0) hidden = view.hidden
      isStale = false
      run.acted('The view caught up')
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
