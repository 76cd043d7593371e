/**
 * Checks the guarantees of a Kubernetes watch (KEP-365, and "Efficient detection of changes" in the API concepts): resourceVersion only
 * increases, events are consistent with the object's existence, no object goes back to an older state, and no change since the list is
 * missing.
 */
import type { WatchRecord } from '../history.js'
import type { Violation } from './violation.js'

/** One version of one object. */
export interface ObjectVersion {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly resourceVersion: string
  /** A part of its content, which must be the same wherever this version is seen. */
  readonly value?: string | undefined
}

/** A watch event. A BOOKMARK has only a resourceVersion. */
export type ObjectWatchEvent =
  ({ readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' } & ObjectVersion) | { readonly type: 'BOOKMARK'; readonly resourceVersion: string }

interface ObjectWatchRequest {
  /** Such as `pods` or `deployments.apps`. */
  readonly resource: string
  /** Absent for all namespaces. */
  readonly namespace?: string
  /** Whether the watch has a label or field selector, so that objects can enter and leave it as they change. */
  readonly selects?: boolean
  /** The list that the watch continues from. Absent if the watch starts with ADDED events for the existing objects. */
  readonly list?: { readonly resourceVersion: string; readonly items: readonly ObjectVersion[] }
}

/** A batch may hold a single event, and its `revision` is ignored. */
export type ObjectWatch = WatchRecord<ObjectWatchRequest, ObjectWatchEvent>

/** The complete, ordered changes of each resource, taken from the store or from the union of all watches. */
export type ObjectChanges = ReadonlyMap<string, readonly ObjectChange[]>

export type ObjectChange = { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' } & ObjectVersion

/** The guarantees that checkObjectWatches() checks. */
export const objectWatchGuarantees = [
  {
    name: 'WatchResourceVersionRises',
    description: 'Within a watch, resourceVersion increases with every event.',
    source: 'Kubernetes API concepts, resource versions',
  },
  {
    name: 'WatchNoChangeOfTheAbsent',
    description: "Within a watch, only ADDED can follow an object's DELETED event, and ADDED is never sent for an existing object.",
    source: 'Kubernetes API concepts, efficient detection of changes',
  },
  {
    name: 'WatchNoTravelBack',
    description: 'A watch never delivers an older state of an object after a newer one, or a uid that has been replaced.',
    source: 'kubernetes/kubernetes#59848; Sieve (OSDI 2022), stale states',
  },
  {
    name: 'WatchContinuesList',
    description: 'A watch delivers every change between the resourceVersion of its list and the last resourceVersion it reports.',
    source: 'Kubernetes API concepts, efficient detection of changes',
  },
] as const

type GuaranteeName = (typeof objectWatchGuarantees)[number]['name']

/** Returns each watch's first violation of each guarantee. `changes` has only the resources whose changes are all known. */
export function checkObjectWatches(watches: readonly ObjectWatch[], changes: ObjectChanges = new Map()): Violation[] {
  return watches.flatMap((watch) => {
    const found = new Map<GuaranteeName, Violation>()
    const report = (invariant: GuaranteeName, message: string, resourceVersion: string, timeMs: number): void => {
      if (!found.has(invariant))
        found.set(invariant, {
          invariant,
          objects: [`watch of ${watch.request.resource} by ${watch.client}`],
          message,
          resourceVersion,
          timeMs,
        })
    }
    follow(watch, report)
    checkContinuity(watch, changes.get(watch.request.resource), report)
    return [...found.values()]
  })
}

type Report = (invariant: GuaranteeName, message: string, resourceVersion: string, timeMs: number) => void

const idOf = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  namespace === '' ? name : `${namespace}/${name}`

function follow({ request, batches }: ObjectWatch, report: Report): void {
  const there = new Map((request.list?.items ?? []).map((item) => [idOf(item), item]))
  const newest = new Map([...there].map(([id, { resourceVersion }]) => [id, Number(resourceVersion)]))
  /** False during the initial ADDED events, which can come in any order. */
  let began = request.list !== undefined
  let last = Number(request.list?.resourceVersion ?? 0)
  for (const { events, instant } of batches)
    for (const event of events) {
      const version = Number(event.resourceVersion)
      if (event.type !== 'ADDED') began = true
      if (version < last || (version === last && event.type !== 'BOOKMARK')) {
        if (began) report('WatchResourceVersionRises', `resourceVersion ${version} after ${last}`, event.resourceVersion, instant)
      }
      last = Math.max(last, version)
      if (event.type === 'BOOKMARK') continue
      const id = idOf(event)
      const before = there.get(id)
      if (event.type === 'ADDED' ? before !== undefined : before === undefined)
        report(
          'WatchNoChangeOfTheAbsent',
          `${event.type} of ${id}, which is ${before ? 'already present' : 'not present'}`,
          event.resourceVersion,
          instant,
        )
      if (version < (newest.get(id) ?? 0))
        report('WatchNoTravelBack', `${id} at ${version} after ${newest.get(id)}`, event.resourceVersion, instant)
      else if (event.type === 'MODIFIED' && before !== undefined && before.uid !== event.uid)
        report(
          'WatchNoTravelBack',
          `uid of ${id} changed from ${before.uid} to ${event.uid} without a DELETED event`,
          event.resourceVersion,
          instant,
        )
      newest.set(id, Math.max(version, newest.get(id) ?? 0))
      if (event.type === 'DELETED') there.delete(id)
      else there.set(id, event)
    }
}

function checkContinuity({ request, batches }: ObjectWatch, changes: readonly ObjectChange[] | undefined, report: Report): void {
  const { list, namespace, selects = false } = request
  if (!list || !changes || selects) return
  const received = new Map<string, ObjectVersion>()
  let last = Number(list.resourceVersion)
  let lastInstant = 0
  for (const { events, instant } of batches)
    for (const event of events) {
      last = Math.max(last, Number(event.resourceVersion))
      lastInstant = instant
      if (event.type !== 'BOOKMARK') received.set(`${idOf(event)} ${event.resourceVersion}`, event)
    }
  for (const change of changes) {
    const version = Number(change.resourceVersion)
    if (version <= Number(list.resourceVersion) || version > last || (namespace !== undefined && change.namespace !== namespace)) continue
    const event = received.get(`${idOf(change)} ${change.resourceVersion}`)
    if (event && event.value === change.value) continue
    const problem = event ? `has the value "${event.value}" instead of "${change.value}"` : 'is missing'
    report('WatchContinuesList', `${change.type} of ${idOf(change)} at ${version} ${problem}`, change.resourceVersion, lastInstant)
    return
  }
}
