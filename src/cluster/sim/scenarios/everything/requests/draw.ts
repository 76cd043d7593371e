/** Draws the steps of one client. It works on one or two kinds, with three names and a few labels, so that its requests collide. */
import type { Random } from '../../../../../base/random.js'
import { type Fields, type Request, type Setting, type Subject, type Verb, widgetVersions } from './request.js'
import { budgeted, graceSeconds, invalidLabel, longValue } from './rules.js'
import { drawServiceSpec } from './services.js'
import { denied, locked } from './webhooks.js'

export const names: readonly string[] = ['a', 'b', denied]
/** The value of a precondition that is to be taken from the object when the request is sent. */
export const current = 'current'

export interface Step {
  readonly pauseMs: number
  /** Selects the API server. */
  readonly turn: number
  /** Whether the next step starts without waiting for this one. */
  readonly overlaps: boolean
  /** 'refill' frees the quotas and the disruption budget, as their controllers would. A version becomes the CRD's storage version. */
  readonly action: Request | 'refill' | { readonly storageVersion: string }
}

const stepsCount = 60
const common: readonly Verb[] = ['get', 'create', 'create', 'create', 'update', 'merge', 'merge', 'strategic', 'json', 'delete', 'delete']
const verbsOf: Readonly<Record<Subject, readonly Verb[]>> = {
  ConfigMap: [...common, 'apply', 'apply', 'apply'],
  Pod: [...common, 'create', 'status', 'status', 'status', 'bind', 'bind', 'evict', 'evict', 'evict'],
  Service: [...common, 'update', 'update', 'update', 'update'],
  Widget: [...common, 'apply', 'status'],
}

function drawPodSpec(random: Random): object {
  const cpu = random.pick([undefined, '400m', '400m', '600m', '1001m'])
  const containers = [{ name: 'main', image: 'busybox:1', ...(cpu && { resources: { requests: { cpu } } }) }]
  return {
    containers,
    schedulerName: 'none',
    terminationGracePeriodSeconds: graceSeconds,
    ...(random.chance(0.4) && { activeDeadlineSeconds: 36_000 }),
    ...(random.chance(0.05) && { serviceAccountName: 'absent' }),
    ...random.pick([{}, {}, {}, { nodeName: 'absent' }, { nodeName: 'absent' }, { schedulingGates: [{ name: 'example.com/gate' }] }]),
  }
}

function drawRequest(random: Random, setting: Setting, subject: Subject, wanted?: Verb): Request {
  const maybe = <T>(probability: number, ...values: T[]): T | undefined => (random.chance(probability) ? random.pick(values) : undefined)
  const verb = wanted ?? maybe<Verb>(0.04, 'deletecollection') ?? random.pick(verbsOf[subject])
  const version = subject === 'Widget' ? random.pick(widgetVersions) : 'v1'
  const app = maybe(0.15, denied, locked, invalidLabel) ?? maybe(0.7, budgeted, budgeted, 'b')
  const value = maybe(0.05, longValue) ?? random.pick(['1', '2', '3'])
  const finalizers = maybe(0.5, [], [], ['example.com/x'], ['example.com/x', 'example.com/y'])
  const phase = subject === 'Pod' || subject === 'Widget' ? random.pick(['Running', 'Running', 'Running', 'Pending']) : undefined
  const fields: Fields = { app, value, finalizers, phase: maybe(0.2, phase) }
  const uid = maybe(0.3, current, current, 'earlier')
  const resourceVersion = maybe(subject === 'Widget' && verb === 'update' ? 0.9 : 0.3, current, current, current, '1')
  const gracePeriodSeconds = maybe(0.6, 0, 0, 500, 900)
  const spec = subject === 'Service' ? drawServiceSpec(random, setting) : subject === 'Pod' ? drawPodSpec(random) : undefined
  const base = {
    verb,
    subject,
    version,
    name: random.pick(names),
    fields: {},
    ...(verb !== 'get' && random.chance(0.12) && { dryRun: true }),
  }
  switch (verb) {
    case 'get':
      return base
    case 'create':
      return { ...base, fields, spec, ...(random.chance(0.03) && { isAstray: true }) }
    case 'update':
      return { ...base, fields, spec, uid, resourceVersion }
    case 'merge':
    case 'strategic':
      return { ...base, fields: { ...fields, value: maybe(0.5, value) }, resourceVersion }
    case 'json':
      return { ...base, fields, tests: maybe(0.4, budgeted, 'b') }
    case 'apply':
      // The rules do not follow the ownership of fields across the versions of a kind.
      if (subject === 'Widget') return { ...base, fields: { app: app ?? 'b', value }, manager: 'first', force: true }
      return { ...base, fields: { app, value }, manager: random.pick(['first', 'second']), force: random.chance(0.4) }
    case 'status':
      return { ...base, fields: { phase, value: subject === 'Widget' ? value : undefined }, resourceVersion }
    case 'delete':
      return { ...base, uid, resourceVersion, gracePeriodSeconds }
    case 'deletecollection':
      return { ...base, fields: { app: maybe(0.7, budgeted, 'b') }, gracePeriodSeconds }
    case 'bind':
      return { ...base, fields: { value }, node: random.pick(['absent', 'absent', 'missing', denied]), uid, resourceVersion }
    case 'evict':
      return { ...base, uid, gracePeriodSeconds }
  }
}

function drawAction(random: Random, setting: Setting, subject: Subject): Step['action'] {
  if (subject === 'Pod' && random.chance(0.15)) return 'refill'
  if (subject === 'Widget' && random.chance(0.04)) return { storageVersion: random.pick(widgetVersions) }
  return drawRequest(random, setting, subject)
}

/** The steps take about `durationMs`. Some come in bursts, so that they meet an API server that lags. */
export function drawSteps(random: Random, setting: Setting, durationMs: number): Step[] {
  const kinds: readonly Subject[] = ['ConfigMap', 'Pod', 'Pod', 'Service', 'Service', 'Widget', 'Widget']
  const subjects = random.shuffle(kinds).slice(0, random.pick([1, 1, 2]))
  const overlapShare = random.pick([0, 0, 0.4])
  const steps: Step[] = []
  while (steps.length < stepsCount) {
    const subject = random.pick(subjects)
    const action = drawAction(random, setting, subject)
    const pauseMs = random.chance(0.6) ? 0 : random.below(Math.ceil((4 * durationMs) / stepsCount))
    const turn = random.below(6)
    steps.push({ pauseMs, turn, overlaps: random.chance(overlapShare), action })
    // Whatever was freed is often asked for at once, from a server that may not know yet.
    const frees = action === 'refill' || ('verb' in action && action.verb.startsWith('delete'))
    if (frees && random.chance(0.7))
      steps.push({ pauseMs: 0, turn: turn + 1, overlaps: false, action: drawRequest(random, setting, subject, 'create') })
  }
  return steps
}
