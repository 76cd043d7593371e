/**
 * Where a run is disturbed: the points of directed exploration, from what the run without faults told. Sieve's three patterns (OSDI
 * 2022): an actor crashes in the middle of its work (intermediate states); it starts again and is shown the past (stale states); it never
 * sees a state that there was for a while (unobserved states). Beside them what only happens between a write and its answer: the
 * answer is lost, the API server or the store's leader crashes. Every point is a plan (chaos/plan.ts) of faults that the system promises to bear.
 */
import type { Fault } from '../../chaos/catalogue.js'
import type { RequestSelector } from '../../chaos/faults/api.js'
import type { Plan, Step, Trigger } from '../../chaos/plan.js'
import { matchesActor } from '../../kernel/faults.js'
import { type Notice, type Reference, selects, type WriteRequest } from './reference.js'

export type Pattern = 'crash-before' | 'crash-after' | 'answer-lost' | 'apiserver-crash' | 'leader-crash' | 'stale' | 'unobserved'

export interface Point {
  /** From 1 on; the same for the same seed, scenario and targets. */
  readonly number: number
  readonly pattern: Pattern
  /** Who is disturbed. */
  readonly actor: string
  /** The same for those that are alike: the pattern, whose it is by role, and what is done to which resource. */
  readonly kind: string
  /** In words: `web-controller crashes after it creates configmaps default/a`. */
  readonly about: string
  readonly plan: Plan
}

export interface PointOptions {
  readonly seed: string
  /** Names or roles, globs. */
  readonly targets: readonly string[]
  /** How long plans go on: as long as that of the run without faults. */
  readonly durationMs: number
}

/** How long a request is held, so that what is done about it comes first. */
const holdMs = 50
/** A restarted actor sees the past for so long. */
const staleMs = 2_000
/** When it is restarted after the change that it is not to see: at once, and when it is done with it. */
const staleDelaysMs = [20, 1_000] as const
/** A state that lasted longer is observed. */
const unobservedMsMax = 20_000

/** Beside the work: signs of life, reports, questions. */
const uninteresting: ReadonlySet<string> = new Set(['leases.coordination.k8s.io', 'events', 'events.events.k8s.io', 'nodes'])

type Draft = Omit<Point, 'number' | 'plan'> & { readonly steps: readonly Omit<Step, 'name'>[] }

/** All points, in order of what they are about. */
export function pointsOf({ writes, notices }: Reference, { seed, targets, durationMs }: PointOptions): Point[] {
  const effective = writes.filter(isEffective(writes))
  const drafts = [
    ...effective
      .filter((write) => matchesActor(targets, { name: write.actor, role: write.role }))
      .flatMap((write) => aboutWrite(write, writes)),
    ...changesOf(notices, writes, targets).flatMap((change) => aboutChange(change, writes)),
  ]
  const reachable = drafts.filter(({ steps }) => steps.every(({ atMs }) => atMs < durationMs))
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

/** Who wrote something in the run, by name. */
export function writersOf({ writes }: Reference): string[] {
  return [...new Set(writes.filter(isEffective(writes)).map(({ actor }) => actor))].sort()
}

/** Whether a write was done, counts, and was the first to be answered with its object's revision: one that changes nothing is not. */
function isEffective(writes: readonly WriteRequest[]): (write: WriteRequest) => boolean {
  const first = new Map<number, WriteRequest>()
  for (const write of writes) if (write.revision !== undefined && !first.has(write.revision)) first.set(write.revision, write)
  return (write) =>
    write.done &&
    !uninteresting.has(write.resource) &&
    write.subresource !== 'token' &&
    !write.resource.includes('reviews.') &&
    (write.revision === undefined || first.get(write.revision) === write)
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

/** When a write of the run comes about again: so many requests like it were made, or were done. */
function triggerOf(write: WriteRequest, writes: readonly WriteRequest[], moment: 'before' | 'after', hold = holdMs): Trigger {
  const requests = selectorOf(write)
  return { type: 'requests', requests, count: countOf(write, writes, moment), moment, holdMs: hold }
}

function countOf(write: WriteRequest, writes: readonly WriteRequest[], moment: 'before' | 'after'): number {
  const requests = selectorOf(write)
  const like = writes.filter((one) => selects(requests, one))
  if (moment === 'before') return like.indexOf(write) + 1
  const done = like.filter(({ done }) => done).sort((a, b) => (a.answeredMs ?? 0) - (b.answeredMs ?? 0))
  return done.indexOf(write) + 1
}

const verbsInWords: Readonly<Record<string, string>> = {
  create: 'creates',
  update: 'updates',
  patch: 'patches',
  delete: 'deletes',
  deletecollection: 'deletes all',
}

function describeWrite({ verb, resource, subresource, namespace, object }: WriteRequest): string {
  const name = [namespace, object].filter((part) => part !== '').join('/')
  return `${verbsInWords[verb] ?? verb} ${resource}${subresource ? `/${subresource}` : ''}${name ? ` ${name}` : ''}`
}

const kill = (actor: string): Fault => ({ type: 'kill', actors: [actor], pick: 'all' })

/** Controllers are each of their own kind; kubelets are one. */
const whose = ({ actor, role }: { readonly actor: string; readonly role: string }): string => (role === 'controller' ? actor : role)

function aboutWrite(write: WriteRequest, writes: readonly WriteRequest[]): Draft[] {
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
    kind: `${pattern} ${whose(write)} ${verb} ${resource}/${subresource}`,
    about: `${about}${nth}`,
    steps,
  })
  return [
    draft('crash-after', `${actor} crashes after it ${what}`, [{ fault: kill(actor), atMs: 0, when: after }]),
    draft('crash-before', `${actor} crashes before it ${what}`, [
      // What it has sent is not done.
      { fault: { type: 'api-error', code: 503, ...once }, atMs: 0 },
      { fault: kill(actor), atMs: 0, when: before },
    ]),
    draft('answer-lost', `${actor} ${what}, and the response is lost`, [{ fault: { type: 'api-response-lost', ...once }, atMs: 0 }]),
    draft('apiserver-crash', `the API server crashes before responding when ${actor} ${what}`, [
      { fault: kill('apiserver'), atMs: 0, when: after },
    ]),
    draft('leader-crash', `the store's leader crashes as ${actor} ${what}`, [
      { fault: { type: 'kill', actors: ['store-replica'], pick: 'leader' }, atMs: 0, when: triggerOf(write, writes, 'before', 1) },
    ]),
  ]
}

/** A change that a target was told of and that something is asked by, the one before it, and the one after. */
interface Change {
  readonly notice: Notice
  /** The object's next one, where there was one. */
  readonly next: Notice | undefined
  readonly cause: WriteRequest
}

function changesOf(notices: readonly Notice[], writes: readonly WriteRequest[], targets: readonly string[]): Change[] {
  const last = new Map<string, Notice>()
  const open = new Map<string, { notice: Notice; cause: WriteRequest; next: Notice | undefined }>()
  const found: Change[] = []
  for (const notice of notices) {
    if (!matchesActor(targets, { name: notice.actor, role: notice.role }) || uninteresting.has(notice.resource)) continue
    const key = `${notice.actor} ${notice.resource} ${notice.namespace}/${notice.name}`
    const before = open.get(key)
    if (before && !before.next) before.next = notice
    const cause = isAsked(last.get(key), notice) ? causeOf(notice, writes) : undefined
    last.set(key, notice)
    if (!cause) continue
    const change = { notice, cause, next: undefined }
    open.set(key, change)
    found.push(change)
  }
  return found
}

/** Whether the change asks something of who sees it: it is no mere report of what there is. */
function isAsked(before: Notice | undefined, { type, generation, deleting }: Notice): boolean {
  if (type !== 'MODIFIED') return true
  return generation === undefined || generation !== before?.generation || deleting !== before.deleting
}

function causeOf({ type, resource, namespace, name, revision, atMs }: Notice, writes: readonly WriteRequest[]): WriteRequest | undefined {
  return (
    writes.find((write) => write.revision === revision && write.resource === resource && write.object === name) ??
    (type === 'DELETED'
      ? writes.findLast((write) => {
          const same = write.resource === resource && write.namespace === namespace && write.object === name
          return same && write.done && write.subresource === '' && write.verb !== 'create' && write.atMs <= atMs
        })
      : undefined)
  )
}

const past: Readonly<Record<Notice['type'], string>> = { ADDED: 'was created', MODIFIED: 'was changed', DELETED: 'was deleted' }

function aboutChange({ notice, next, cause }: Change, writes: readonly WriteRequest[]): Draft[] {
  const { actor, resource, namespace, name, type, revision } = notice
  const object = `${resource} ${namespace ? `${namespace}/` : ''}${name}`
  const when = triggerOf(cause, writes, 'after', 0)
  const reads = { requests: { actor: [actor], verb: ['read'] }, probability: 1, skip: 0 }
  const stale = staleDelaysMs.map(
    (delay): Draft => ({
      pattern: 'stale',
      actor,
      kind: `stale ${delay} ${whose(notice)} ${type} ${resource}`,
      about: `${actor} restarts ${delay} ms after ${object} ${past[type]}, with a cache from before that change`,
      steps: [
        { fault: { type: 'view-frozen', revision: revision - 1, scope: 'allowed', ...reads }, atMs: delay, forMs: staleMs, when },
        { fault: kill(actor), atMs: delay + 1, when },
      ],
    }),
  )
  return next ? [...stale, ...unobserved(notice, next, cause, writes)] : stale
}

/** The watch stands still from before the change until the next one is done, and breaks; the actor lists anew. */
function unobserved(notice: Notice, next: Notice, cause: WriteRequest, writes: readonly WriteRequest[]): Draft[] {
  const { actor, resource, namespace, name, type } = notice
  const lengthMs = Math.ceil(next.atMs - cause.atMs) + holdMs + 50
  if (lengthMs > unobservedMsMax) return []
  // The request is held by one step alone: holds would add up, and the steps come apart.
  const first = triggerOf(cause, writes, 'before', 5)
  const when = triggerOf(cause, writes, 'before', 0)
  const watches = { requests: { actor: [actor], verb: ['watch'], resource: [resource] }, probability: 1, skip: 0 }
  return [
    {
      pattern: 'unobserved',
      actor,
      kind: `unobserved ${whose(notice)} ${type} ${resource}`,
      about: `${actor} does not see that ${resource} ${namespace ? `${namespace}/` : ''}${name} ${past[type]}, only a later state`,
      steps: [
        { fault: { type: 'view-frozen', scope: 'allowed', ...watches }, atMs: 0, forMs: lengthMs + 20, when: first },
        { fault: { type: 'api-error', code: 410, ...watches, times: 1 }, atMs: lengthMs - 1, forMs: 5_000, when },
        { fault: { type: 'api-watch-cut', ...watches }, atMs: lengthMs, forMs: 5, when },
      ],
    },
  ]
}
