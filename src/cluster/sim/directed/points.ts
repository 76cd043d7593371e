/**
 * Derives injection points from the reference run. Each point is a chaos plan with faults that the system must tolerate.
 *
 * Three patterns come from Sieve (OSDI 2022): an actor crashes partway through its work (intermediate states), restarts with a stale view
 * (stale states), or misses an event (unobserved states). Three more act between a write and its response: the response is lost, the API
 * server crashes, or the store leader crashes.
 */
import type { Fault } from '../../../faults/catalog.js'
import type { Plan, Step, Trigger } from '../../../faults/plan/plan.js'
import type { RequestSelector } from '../../../faults/types/api.js'
import type { FilterName } from '../../../faults/verdicts/filters.js'
import type { Hidden } from '../../../faults/verdicts/hidden.js'
import { filterOfResource, hasSystemLeases } from '../../../faults/verdicts/requests.js'
import { matchesActor } from '../../../kernel/faults.js'
import { type Reference, selects, type WatchNotice, type WriteRequest } from './reference.js'

type Pattern = 'crash-before' | 'crash-after' | 'lost-response' | 'apiserver-crash' | 'leader-crash' | 'stale-view' | 'missed-event'

export interface Point {
  /** Starts at 1. It is stable for a given seed, scenario and targets. */
  readonly number: number
  readonly pattern: Pattern
  /** The target actor. */
  readonly actor: string
  /** Groups similar points: the pattern, the actor's role, the verb and the resource. */
  readonly kind: string
  /** A description, such as `web-controller crashes after it creates configmaps default/a`. */
  readonly about: string
  readonly plan: Plan
}

export interface PointOptions {
  readonly seed: string
  /** Globs that match actor names or roles. */
  readonly targets: readonly string[]
  /** The duration of each plan, which is also that of the reference run's plan. */
  readonly durationMs: number
}

/** How long a trigger holds a request, so that the fault takes effect before the request continues. */
const holdMs = 50
/** How long a restarted actor's view stays stale. */
const staleMs = 2_000
/** Delays between the hidden change and the restart: immediately, and after the actor has handled the change. */
const staleDelaysMs = [20, 1_000] as const

/** A hold just long enough to start the store leader's crash while the write is on its way. */
const leaderCrashHoldMs = 1
/** The gap between two steps that must happen in order. */
const orderingGapMs = 1

/** The timing of a missed event. See missedEvent(). */
const missed = {
  /** How long the write is held, so that the watch is frozen before its event is sent. */
  holdMs: 5,
  /** How long after the next event the watch is cut. That event can come later than it did in the reference run. */
  cutMarginMs: 100,
  /** How long the cut lasts. */
  cutMs: 5,
  /** How long the freeze outlasts the start of the cut, so that no held event slips through. */
  freezeMarginMs: 20,
  /** How long the error waits for the actor to watch again. */
  reconnectMs: 5_000,
}

/** A point that has no number yet, and only the steps of its plan. */
type Draft = Omit<Point, 'number' | 'plan'> & { readonly steps: readonly Omit<Step, 'name'>[] }

/** Returns all points: first those about writes, then those about watch events, each in order of occurrence. */
export function pointsOf({ writes, notices }: Reference, { seed, targets, durationMs }: PointOptions, hidden: Hidden): Point[] {
  const filterOf = writeFilter(writes)
  const ofWrite = (write: WriteRequest): Draft[] => {
    const filter = filterOf(write)
    if (filter) hidden.add(filter, `${write.actor} ${describeWrite(write)}`)
    return filter ? [] : writePoints(write, writes)
  }
  const drafts = [
    ...writes.filter((write) => matchesActor(targets, { name: write.actor, role: write.role })).flatMap(ofWrite),
    ...changesOf(notices, writes, targets, hidden).flatMap((change) => eventPoints(change, writes)),
  ]
  const outlastsPlan = ({ steps }: Draft): boolean => steps.some(({ atMs }) => atMs >= durationMs)
  const reachable = drafts.filter((draft) => !hidden.hides('long-state', draft.about, outlastsPlan(draft)))
  return reachable.map(({ steps, ...draft }, at) => ({
    ...draft,
    number: at + 1,
    plan: {
      name: `directed-${at + 1}`,
      stage: 'any',
      seed,
      durationMs,
      settleMs: 60_000,
      steps: steps.map((step, i) => ({ name: `${i + 1}-${step.fault.type}`, ...step })),
      probes: [],
    },
  }))
}

/** Returns the names of the actors that made an effective write. */
export function writersOf({ writes }: Reference): string[] {
  const filterOf = writeFilter(writes)
  return [...new Set(writes.filter((write) => !filterOf(write)).map(({ actor }) => actor))].sort()
}

/** Returns the filter that hides a write which is no part of a controller's work, such as a heartbeat. */
function backgroundFilter({ resource, role, verb, namespace }: WriteRequest): FilterName | undefined {
  if (resource === 'nodes' && role === 'kubelet') return 'node-heartbeat'
  const filter = filterOfResource(resource)
  // Renewing a Lease is background work. Creating or deleting one outside the system's namespaces may be real work.
  const isOwnLease = filter === 'lease-request' && !hasSystemLeases(namespace) && verb !== 'update' && verb !== 'patch'
  return isOwnLease ? undefined : filter
}

/** Returns a function that names the filter, if any, that hides a write: background work, or a write that stored nothing. */
function writeFilter(writes: readonly WriteRequest[]): (write: WriteRequest) => FilterName | undefined {
  const first = new Map<number, WriteRequest>()
  for (const write of writes) if (write.revision !== undefined && !first.has(write.revision)) first.set(write.revision, write)
  return (write) => {
    // A write that changes nothing returns the revision of an earlier write.
    const isNoOp = write.revision !== undefined && first.get(write.revision) !== write
    const hasStored = write.done && write.subresource !== 'token' && !isNoOp
    return backgroundFilter(write) ?? (hasStored ? undefined : 'idle-write')
  }
}

function selectorOf({ actor, verb, resource, subresource, namespace, name }: WriteRequest): RequestSelector {
  return {
    actor: [actor],
    verb: [verb],
    resource: [resource],
    ...(subresource ? { subresource: [subresource] } : {}),
    ...(namespace ? { namespace: [namespace] } : {}),
    ...(name ? { name: [name] } : {}),
  }
}

/** Returns a trigger that fires when a later run reaches this write. It counts matching requests, either sent or completed. */
function triggerOf(write: WriteRequest, writes: readonly WriteRequest[], moment: 'before' | 'after', hold = holdMs): Trigger {
  const requests = selectorOf(write)
  return { type: 'requests', requests, count: countOf(write, writes, moment), moment, holdMs: hold }
}

/** The position of a write, from 1, among the like requests that were sent ('before') or that succeeded ('after'). */
function countOf(write: WriteRequest, writes: readonly WriteRequest[], moment: 'before' | 'after'): number {
  const requests = selectorOf(write)
  const like = writes.filter((one) => selects(requests, one))
  if (moment === 'before') return like.indexOf(write) + 1
  const done = like.filter(({ done }) => done).sort((a, b) => (a.respondedMs ?? 0) - (b.respondedMs ?? 0))
  return done.indexOf(write) + 1
}

const verbPhrases: Readonly<Record<string, string>> = {
  create: 'creates',
  update: 'updates',
  patch: 'patches',
  delete: 'deletes',
  deletecollection: 'deletes all',
}

function describeWrite({ verb, resource, subresource, namespace, object }: WriteRequest): string {
  const name = [namespace, object].filter((part) => part !== '').join('/')
  return `${verbPhrases[verb] ?? verb} ${resource}${subresource ? `/${subresource}` : ''}${name ? ` ${name}` : ''}`
}

const kill = (actor: string): Fault => ({ type: 'kill', actors: [actor], pick: 'all' })

/** Each controller is its own group. Other actors, such as kubelets, are grouped by role. */
const groupOf = ({ actor, role }: { readonly actor: string; readonly role: string }): string => (role === 'controller' ? actor : role)

function writePoints(write: WriteRequest, writes: readonly WriteRequest[]): Draft[] {
  const { actor, verb, resource, subresource } = write
  const requests = selectorOf(write)
  const once = { requests, probability: 1, skip: countOf(write, writes, 'before') - 1, times: 1 }
  const before = triggerOf(write, writes, 'before')
  const after = triggerOf(write, writes, 'after')
  const what = describeWrite(write)
  const nth = once.skip > 0 ? ` (occurrence ${once.skip + 1})` : ''
  const draft = (pattern: Pattern, about: string, steps: Draft['steps']): Draft => ({
    pattern,
    actor,
    kind: `${pattern} ${groupOf(write)} ${verb} ${resource}/${subresource}`,
    about: `${about}${nth}`,
    steps,
  })
  return [
    draft('crash-after', `${actor} crashes after it ${what}`, [{ fault: kill(actor), atMs: 0, when: after }]),
    draft('crash-before', `${actor} crashes before it ${what}`, [
      // Reject the request that is already in flight.
      { fault: { type: 'api-error', code: 503, ...once }, atMs: 0 },
      { fault: kill(actor), atMs: 0, when: before },
    ]),
    draft('lost-response', `${actor} ${what}, and the response is lost`, [{ fault: { type: 'api-response-lost', ...once }, atMs: 0 }]),
    draft('apiserver-crash', `the API server crashes before responding when ${actor} ${what}`, [
      { fault: kill('apiserver'), atMs: 0, when: after },
    ]),
    draft('leader-crash', `the store's leader crashes as ${actor} ${what}`, [
      {
        fault: { type: 'kill', actors: ['store-replica'], pick: 'leader' },
        atMs: 0,
        when: triggerOf(write, writes, 'before', leaderCrashHoldMs),
      },
    ]),
  ]
}

/** A watch event that requires action from a target, with the write that caused it. */
interface Change {
  readonly notice: WatchNotice
  /** The next event for the same object, if any. */
  readonly next: WatchNotice | undefined
  readonly cause: WriteRequest
}

/** Selects the watch events to which a target must react, and links each to its cause and to the object's next event. */
function changesOf(notices: readonly WatchNotice[], writes: readonly WriteRequest[], targets: readonly string[], hidden: Hidden): Change[] {
  // By actor and object: the latest event, and the latest change, which may still lack its `next`.
  const last = new Map<string, WatchNotice>()
  const open = new Map<string, { notice: WatchNotice; cause: WriteRequest; next: WatchNotice | undefined }>()
  const found: Change[] = []
  for (const notice of notices) {
    if (!matchesActor(targets, { name: notice.actor, role: notice.role })) continue
    const cause = causeOf(notice, writes)
    const subject = `${notice.actor} sees ${notice.resource} ${notice.namespace && `${notice.namespace}/`}${notice.name}`
    const filter = cause && backgroundFilter(cause)
    if (filter) {
      hidden.add(filter, subject)
      continue
    }
    const key = `${notice.actor} ${notice.resource} ${notice.namespace}/${notice.name}`
    const before = open.get(key)
    if (before && !before.next) before.next = notice
    const isOfStatus = hidden.hides('status-event', subject, !requiresAction(last.get(key), notice))
    last.set(key, notice)
    if (!cause || isOfStatus) continue
    const change = { notice, cause, next: undefined }
    open.set(key, change)
    found.push(change)
  }
  return found
}

/** Reports whether an event requires action from the watcher. A status-only update does not. */
function requiresAction(before: WatchNotice | undefined, { type, generation, deleting }: WatchNotice): boolean {
  if (type !== 'MODIFIED') return true
  return generation === undefined || generation !== before?.generation || deleting !== before.deleting
}

/** Finds the write behind a watch event. The response to a deletion may lack the event's revision, so that is matched by time. */
function causeOf(notice: WatchNotice, writes: readonly WriteRequest[]): WriteRequest | undefined {
  const ofObject = writes.filter(({ resource, object }) => resource === notice.resource && object === notice.name)
  const byRevision = ofObject.find(({ revision }) => revision === notice.revision)
  if (byRevision || notice.type !== 'DELETED') return byRevision
  // An update can delete an object too, by removing its last finalizer.
  const mayHaveDeleted = ({ done, subresource, verb }: WriteRequest): boolean => done && subresource === '' && verb !== 'create'
  return ofObject.findLast((write) => write.namespace === notice.namespace && write.atMs <= notice.atMs && mayHaveDeleted(write))
}

const eventPhrases: Readonly<Record<WatchNotice['type'], string>> = {
  ADDED: 'was created',
  MODIFIED: 'was changed',
  DELETED: 'was deleted',
}

function eventPoints({ notice, next, cause }: Change, writes: readonly WriteRequest[]): Draft[] {
  const { actor, resource, namespace, name, type, revision } = notice
  const object = `${resource} ${namespace ? `${namespace}/` : ''}${name}`
  const when = triggerOf(cause, writes, 'after', 0)
  const reads = { requests: { actor: [actor], verb: ['read'] }, probability: 1, skip: 0 }
  const stale = staleDelaysMs.map(
    (delay): Draft => ({
      pattern: 'stale-view',
      actor,
      kind: `stale-view ${delay} ${groupOf(notice)} ${type} ${resource}`,
      about: `${actor} restarts ${delay} ms after ${object} ${eventPhrases[type]}, with a cache from before that change`,
      steps: [
        { fault: { type: 'view-frozen', revision: revision - 1, scope: 'allowed', ...reads }, atMs: delay, forMs: staleMs, when },
        { fault: kill(actor), atMs: delay + orderingGapMs, when },
      ],
    }),
  )
  return next ? [...stale, ...missedEvent(notice, next, cause, writes)] : stale
}

/**
 * Makes an actor miss one state of an object, in three steps:
 *
 * 1. Its watch is frozen from just before the change until after the object's next change.
 * 2. Its next watch request is set to fail with 410 Gone, so that it cannot resume where it left off.
 * 3. The frozen watch is cut. The actor lists the objects again, and sees only the later state.
 */
function missedEvent(notice: WatchNotice, next: WatchNotice, cause: WriteRequest, writes: readonly WriteRequest[]): Draft[] {
  const { actor, resource, namespace, name, type } = notice
  const cutAtMs = Math.ceil(next.atMs - cause.atMs) + missed.cutMarginMs
  // Only one step holds the request. Several holds would add up and shift the steps relative to each other.
  const first = triggerOf(cause, writes, 'before', missed.holdMs)
  const when = triggerOf(cause, writes, 'before', 0)
  const watches = { requests: { actor: [actor], verb: ['watch'], resource: [resource] }, probability: 1, skip: 0 }
  return [
    {
      pattern: 'missed-event',
      actor,
      kind: `missed-event ${groupOf(notice)} ${type} ${resource}`,
      about: `${actor} does not see that ${resource} ${namespace ? `${namespace}/` : ''}${name} ${eventPhrases[type]}, only a later state`,
      steps: [
        { fault: { type: 'view-frozen', scope: 'allowed', ...watches }, atMs: 0, forMs: cutAtMs + missed.freezeMarginMs, when: first },
        { fault: { type: 'api-error', code: 410, ...watches, times: 1 }, atMs: cutAtMs - orderingGapMs, forMs: missed.reconnectMs, when },
        { fault: { type: 'api-watch-cut', ...watches }, atMs: cutAtMs, forMs: missed.cutMs, when },
      ],
    },
  ]
}
