/** Draws the steps of one client. It works on one or two kinds, with three names and a few labels, so that its requests collide. */
import { defined } from '../../../../../base/assert.js'
import type { Random } from '../../../../../base/random.js'
import { limited, type Refill } from './fixtures.js'
import { flawsOf } from './flaws.js'
import { acquireTimes, type Fields, leader, type Request, type Setting, type Subject, type Verb, widgetVersions } from './request.js'
import { drawServiceSpec } from './services.js'
import { budgeted, graceSeconds, invalidLabel, longValue } from './transition.js'
import { denied, locked } from './webhooks.js'

export const names: readonly string[] = ['a', 'b', denied]
/** The kinds whose objects a client deletes at its end, and which may therefore get a finalizer of the garbage collector. */
export const disposable: readonly Subject[] = ['ConfigMap', 'Job', 'Namespace', 'Pod']
/** The value of a precondition that is to be taken from the object when the request is sent. */
export const current = 'current'

export interface Step {
  readonly pauseMs: number
  /** Selects the API server. */
  readonly turn: number
  /** Whether the next step starts without waiting for this one. */
  readonly overlaps: boolean
  /** A create that is sent first if the object is absent. Otherwise most requests would get 404. */
  readonly prelude?: Request | undefined
  /** A version becomes the CRD's storage version, and a time the start of the Lease's term. */
  readonly action: Request | { readonly refill: Refill } | { readonly storageVersion: string } | { readonly acquireTime: string }
}

/** The API server edits JSON as text in places, which these characters could mislead. */
const values = ['}', '"', '\\']
const stepsCount = 60
const common: readonly Verb[] = ['get', 'create', 'create', 'create', 'update', 'merge', 'merge', 'strategic', 'json', 'delete', 'delete']
const verbsOf: Readonly<Record<Subject, readonly Verb[]>> = {
  ConfigMap: [...common, 'apply', 'apply', 'apply', 'apply'],
  Job: ['create', 'create', 'merge', 'delete', 'delete'],
  Namespace: ['create', 'create', 'merge', 'update', 'delete', 'delete', 'delete'],
  Pod: [...common, 'create', 'status', 'status', 'status', 'bind', 'bind', 'evict', 'evict', 'evict'],
  Service: [...common, 'update', 'update', 'update', 'update'],
  Widget: [...common, 'apply', 'status'],
}

/** The verbs that create an absent object, and update one that exists. */
const upsertOf: Partial<Record<Subject, readonly Verb[]>> = { ConfigMap: ['apply'], Widget: ['apply'], Service: ['update'] }

function drawPodSpec(random: Random): object {
  const cpu = random.pick([undefined, '400m', '400m', '600m', '1001m'])
  const containers = [{ ...container, ...(cpu && { resources: { requests: { cpu } } }) }]
  return {
    containers,
    schedulerName: 'none',
    terminationGracePeriodSeconds: graceSeconds,
    ...(random.chance(0.4) && deadline),
    ...(random.chance(0.05) && { serviceAccountName: 'absent' }),
    ...random.pick([{}, {}, {}, { nodeName: 'absent' }, { nodeName: 'absent' }, { schedulingGates: [{ name: 'example.com/gate' }] }]),
  }
}

const container = { name: 'main', image: 'busybox:1' }
const jobSpec = { suspend: true, template: { spec: { containers: [container], restartPolicy: 'Never' } } }
/** It moves a pod into the scope of a quota. */
const deadline = { activeDeadlineSeconds: 36_000 }

function drawSpec(random: Random, setting: Setting, subject: Subject): object | undefined {
  if (subject === 'Service') return drawServiceSpec(random, setting)
  return subject === 'Pod' ? drawPodSpec(random) : subject === 'Job' ? jobSpec : undefined
}

/** Gives a request a flaw, or one of its other forms. */
function drawVariant(random: Random, request: Request): Request {
  const { verb, subject, uid, resourceVersion, dryRun } = request
  const flaws = subject === 'Namespace' ? [] : flawsOf(verb)
  if (!dryRun && flaws.length > 0 && random.chance(0.15)) return { ...request, resourceVersion: undefined, flaw: random.pick(flaws) }
  const hasBody = !['get', 'merge', 'strategic', 'json', 'status'].includes(verb)
  const isWhole = verb === 'create' || verb === 'update'
  const hasUrl = verb === 'bind' || verb === 'evict' || (verb.startsWith('delete') && !uid && !resourceVersion)
  const form = random.pick([
    undefined,
    'yaml',
    isWhole && subject !== 'Widget' ? 'protobuf' : undefined,
    hasUrl ? 'url' : undefined,
  ] as const)
  return hasBody ? { ...request, form } : request
}

function drawRequest(random: Random, setting: Setting, subject: Subject, name: string, wanted?: Verb): Request {
  const maybe = <T>(probability: number, ...values: T[]): T | undefined => (random.chance(probability) ? random.pick(values) : undefined)
  const verb = wanted ?? maybe<Verb>(subject === 'Namespace' ? 0 : 0.04, 'deletecollection') ?? random.pick(verbsOf[subject])
  const version = subject === 'Widget' ? random.pick(widgetVersions) : 'v1'
  const app = maybe(0.15, denied, locked, invalidLabel) ?? maybe(0.7, budgeted, budgeted, 'b')
  const value = maybe(0.05, longValue) ?? random.pick(values)
  const finalizers = maybe(0.5, [], [], ['example.com/x'], ['example.com/x', subject === 'ConfigMap' ? 'orphan' : 'example.com/y'])
  const phase = subject === 'Pod' || subject === 'Widget' ? random.pick(['Running', 'Running', 'Running', 'Pending']) : undefined
  const fields: Fields = { app, value, finalizers, phase: maybe(0.2, phase) }
  const uid = maybe(0.3, current, current, 'earlier')
  const resourceVersion = maybe(subject === 'Widget' && verb === 'update' ? 0.9 : 0.3, current, current, current, '1')
  const gracePeriodSeconds = maybe(0.6, 0, 0, 0, -1, 500, 500, 900)
  // Upstream takes `false` for Foreground if it deletes a namespace.
  const policies = ['Orphan', 'Foreground', 'Background', true, subject === 'Namespace'] as const
  const policy = disposable.includes(subject) ? maybe<Request['policy']>(0.6, ...policies) : undefined
  const spec = drawSpec(random, setting, subject)
  const base = {
    verb,
    subject,
    version,
    name,
    fields: {},
    ...(verb !== 'get' && random.chance(0.12) && { dryRun: true }),
  }
  switch (verb) {
    case 'get':
      return { ...base, resourceVersion: maybe(0.5, current) }
    case 'create':
      return { ...base, fields, spec, ...(subject !== 'Namespace' && random.chance(0.03) && { isAstray: true }) }
    case 'update':
      return { ...base, fields, spec, uid, resourceVersion }
    case 'merge':
    case 'strategic':
      return {
        ...base,
        fields: { ...fields, value: maybe(0.5, value) },
        resourceVersion,
        spec: subject === 'Pod' ? maybe(0.4, deadline) : undefined,
      }
    case 'json':
      return { ...base, fields, tests: maybe(0.4, budgeted, 'b') }
    case 'apply':
      // The rules do not follow the ownership of fields across the versions of a kind.
      if (subject === 'Widget') return { ...base, fields: { app: app ?? 'b', value }, manager: 'first', force: true }
      return {
        ...base,
        fields: { app, value },
        manager: random.pick(['first', 'second']),
        force: random.chance(0.4),
        repeatsKey: random.chance(0.4),
        fieldValidation: maybe(0.7, 'Ignore', 'Warn', 'Strict'),
      }
    case 'status':
      return { ...base, fields: { phase, value: subject === 'Widget' ? value : undefined }, resourceVersion, isUnready: random.chance(0.3) }
    case 'delete':
      return { ...base, uid, resourceVersion, gracePeriodSeconds, policy }
    case 'deletecollection':
      return { ...base, fields: { app: maybe(0.7, budgeted, 'b') }, gracePeriodSeconds, policy }
    case 'bind':
      return { ...base, fields: { value }, node: random.pick(['absent', 'absent', 'missing', denied]), uid, resourceVersion }
    case 'evict':
      return { ...base, uid, resourceVersion, gracePeriodSeconds, policy }
  }
}

function drawPrelude(random: Random, setting: Setting, { verb, subject, version, name }: Request): Request | undefined {
  if (verb === 'create' || random.chance(verb === 'apply' || verb === 'update' ? 0.5 : 0.15)) return undefined
  const finalizers = random.pick([[], ['example.com/x']])
  return { verb: 'create', subject, version, name, fields: { app: budgeted, finalizers }, spec: drawSpec(random, setting, subject) }
}

function drawRefill(random: Random): Refill {
  return { disruptionsAllowed: random.pick([0, 1, 1, 1, 2]), isBehind: random.chance(0.15) }
}

/** The verbs that often follow a request on the same object. Few objects would otherwise live to be evicted, or be deleted twice. */
function sequelsOf({ verb, subject }: Request): readonly Verb[] {
  if (verb === 'create') return subject === 'Pod' ? ['status', 'status', 'bind'] : verbsOf[subject].filter((one) => one !== 'create')
  if (verb === 'status' && subject === 'Pod') return ['evict', 'evict', 'merge']
  if (verb === 'delete' && subject === 'Namespace') return ['delete', 'update', 'update', 'merge']
  if (verb === 'bind') return ['status', 'delete']
  // Whatever was freed is asked for at once, from a server that may not know yet.
  return verb.startsWith('delete') || verb === 'evict' ? ['create', 'create', 'delete', ...(upsertOf[subject] ?? [])] : []
}

/** The clients of one run differ in their first kind, so that together they cover most. */
function drawSubjects(random: Random, { index }: Setting): Subject[] {
  const firsts: readonly (readonly Subject[])[] = [['Pod', 'Service', 'Widget', 'Widget'], ['Pod'], ['Service'], ['ConfigMap']]
  const first = random.pick(firsts[index % firsts.length] ?? [])
  // The only client of a whole cluster has the index 0. Its namespaces would keep the namespace controller busy.
  const second = random.pick<Subject>(['Job', 'Widget', index > 0 ? 'Namespace' : 'Pod'])
  return random.chance(0.25) ? [first] : [first, first, second]
}

/** The steps take about `durationMs`. Some come in bursts, so that they meet an API server that lags. */
export function drawSteps(random: Random, setting: Setting, durationMs: number): Step[] {
  const subjects = drawSubjects(random, setting)
  const overlapShare = random.pick([0, 0, 0.4])
  const steps: Step[] = []
  const add = (action: Step['action'], pauseMs = 0): void => {
    const turn = (steps.at(-1)?.turn ?? 0) + random.between(1, 2)
    const prelude = 'verb' in action ? drawPrelude(random, setting, action) : undefined
    steps.push({ pauseMs, turn, overlaps: random.chance(overlapShare), action, prelude })
  }
  /** Sends the last request to the next server too, at the same time. */
  const addTwin = (): void => {
    const last = { ...defined(steps.pop(), 'a twin follows a request'), prelude: undefined }
    steps.push({ ...last, overlaps: true }, { ...last, turn: last.turn + 1 })
  }
  while (steps.length < stepsCount) {
    const subject = random.pick(subjects)
    const name = random.pick(names)
    let pauseMs = random.chance(0.4) ? 0 : random.below(Math.ceil((4 * durationMs) / stepsCount))
    const isRefilled = limited.includes(subject) && random.chance(subject === 'Pod' ? 0.35 : 0.15)
    if (isRefilled) add({ refill: drawRefill(random) }, pauseMs)
    if (subject === 'Widget' && random.chance(0.06)) add({ storageVersion: random.pick(widgetVersions) })
    let verbs: readonly Verb[] = isRefilled ? ['create'] : []
    if (isRefilled) pauseMs = 0
    do {
      const request = drawRequest(random, setting, subject, name, verbs.length > 0 ? random.pick(verbs) : undefined)
      // A budget protects only the running pods with its label.
      if (request.verb === 'evict' && random.chance(0.7))
        add({ verb: 'status', subject, version: 'v1', name, fields: { app: budgeted, phase: 'Running' }, isUnready: random.chance(0.25) })
      const isFenced = ['create', 'update', 'merge'].includes(request.verb) && random.chance(0.12)
      if (isFenced) add({ acquireTime: random.pick(acquireTimes) })
      const term = { holderIdentity: random.chance(0.85) ? leader : 'other', acquireTime: random.pick(acquireTimes) }
      add(isFenced ? { ...request, term } : drawVariant(random, request), pauseMs)
      if (random.chance(request.verb === 'apply' ? 0.3 : 0.08)) addTwin()
      pauseMs = 0
      verbs = sequelsOf(request)
    } while (verbs.length > 0 && random.chance(0.7))
  }
  return steps
}
