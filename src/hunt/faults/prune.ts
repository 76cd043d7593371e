/** Leaves out the points that another point stands for, and those that do not reach the operator's own code. */
import { describeObject } from '../../chaos/invariants/cluster-state.js'
import { createFieldReader } from '../fields.js'
import { isOfResource } from '../observer.js'
import { type Recording, survivorsOf, type Write } from '../recording.js'
import { stableId } from '../requests.js'
import { allowsShortRuns } from '../search/short-runs.js'
import type { Point } from '../types.js'
import { createEditReader } from './edits.js'
import type { Candidate, Learned } from './fault.js'
import { housekeepingOf, isOfInformer } from './housekeeping.js'
import { exchangeAt, type RequestPoint, writeAt } from './places.js'

/** `points` are those that earlier rules have kept. The returned function is true for a point to leave out. */
type Rule = (learned: Learned, points: readonly RequestPoint[]) => (point: RequestPoint) => boolean

const rules: readonly (readonly [reason: string, rule: Rule])[] = [
  ['on leader locks, heartbeats and metrics Services', onHousekeeping],
  ['with an error that an informer retries by itself', onInformer],
  ['in a change that repeats an earlier one from the same state', inRepeatedChange],
  ['with 503 on a request that also gets 500', withSecondServerError],
  ['on a repeated write that changes nothing, or only times and status counters', onRepeatedWrite],
  ['with a crash that leaves the same state as the crash after the previous write', betweenSameWrites],
]

const hasRequest = (point: Point): point is RequestPoint => 'request' in point

/** Points that are alike on their own can differ beside another fault, so random runs lose only the housekeeping. */
export function prune(candidates: readonly Candidate[], learned: Learned): Candidate[] {
  let kept = [...candidates]
  const reasons: string[] = []
  for (const [reason, rule] of learned.testbed.settings.random ? rules.slice(0, 1) : rules) {
    const isLeftOut = rule(learned, kept.map(({ point }) => point).filter(hasRequest))
    const rest = kept.filter(({ point }) => !hasRequest(point) || !isLeftOut(point))
    if (rest.length < kept.length) reasons.push(`${kept.length - rest.length} ${reason}`)
    kept = rest
  }
  if (reasons.length > 0) learned.note(`Left out ${candidates.length - kept.length} of ${candidates.length} points: ${reasons.join('; ')}.`)
  return kept
}

/** Then two moments with the same API objects can still differ. */
const hasOutsideState = ({ testbed: { settings, cluster } }: Learned): boolean =>
  Boolean(settings.check ?? settings.reset) || cluster.runtime.name !== 'sim'

const keyOf = (point: RequestPoint, changed: object = {}): string => JSON.stringify({ ...point, ...changed })

function onHousekeeping(learned: Learned): ReturnType<Rule> {
  const requests = housekeepingOf(learned)
  return (point) => {
    const exchange = exchangeAt(point, learned.runs[0])
    return exchange !== undefined && requests.has(exchange.request)
  }
}

function onInformer({ runs: [run] }: Learned): ReturnType<Rule> {
  return (point) => {
    const exchange = exchangeAt(point, run)
    return exchange !== undefined && isOfInformer(exchange.request, run)
  }
}

/** Only in short runs, where the operator remembers neither change. An early change also depends on the change that follows. */
function inRepeatedChange(learned: Learned, points: readonly RequestPoint[]): ReturnType<Rule> {
  if (!allowsShortRuns(learned.testbed)) return () => false
  const { changes } = learned.runs[0]
  const states = [0, ...changes].map((_, change) => learned.runs.map((run) => stateAfter(run, change, learned)).join())
  const transitions = changes.map(({ description }, i) => `${description}: ${states[i]} to ${states[i + 1]}`)
  const originals = transitions.map((transition) => 1 + transitions.indexOf(transition))
  const keys = new Set(points.map((point) => keyOf(point, { code: undefined })))
  return (point) => {
    const change = originals[point.change - 1] ?? 0
    return point.fault !== 'early-change' && change < point.change && keys.has(keyOf(point, { change, code: undefined }))
  }
}

/** The objects that the run has written. Of those that the operator neither reads nor writes, it cannot know. */
function stateAfter(run: Recording, change: number, { testbed: { read }, varying }: Learned): string {
  const requests = [...new Map(run.requests.map(({ request }) => [request.qualified, request])).values()]
  const events = run.events.slice(0, run.changes[change]?.offset)
  const visible = survivorsOf(events).filter((event) => read(event.object) && requests.some((request) => isOfResource(request, event)))
  const texts = visible.map(({ object }) => {
    const ids = [`${object.kind} ${stableId(object)}`, describeObject(object)]
    return JSON.stringify([ids[0], [...(read(object) ?? [])].filter(([path]) => !ids.some((id) => varying.has(`${id}: ${path}`))).sort()])
  })
  return texts.sort().join()
}

function withSecondServerError(_: Learned, points: readonly RequestPoint[]): ReturnType<Rule> {
  const keys = new Set(points.map((point) => keyOf(point)))
  return (point) => point.fault === 'api-error' && point.code === 503 && keys.has(keyOf(point, { code: 500 }))
}

/** The first such write keeps its points. So does the last step of a counter, because no later write would repair its loss. */
function onRepeatedWrite(learned: Learned, points: readonly RequestPoint[]): ReturnType<Rule> {
  if (hasOutsideState(learned)) return () => false
  const editsOf = createEditReader(learned)
  function shapeOf(write: Write | undefined): string {
    const edits = write ? editsOf(write.event) : []
    // A new time in a spec can start a rollout.
    const { previous, object } = write?.event ?? {}
    const generation = previous?.metadata.generation === object?.metadata.generation ? [] : [object?.metadata.generation]
    return [
      ...generation,
      ...edits.map(({ path, after }) => `${path}=${path.startsWith('status.') && /^\d+$/.test(after) ? 0 : after}`),
    ].join()
  }
  const updates = points.filter(({ fault, request, object }) => fault !== 'lagging-cache' && object && /^(update|patch) /.test(request))
  const shapes = new Map(updates.map((point) => [point, learned.runs.map((run) => shapeOf(writeAt(point, run))).join('')]))
  return (point) => {
    const shape = shapes.get(point)
    const alike = updates.filter(
      (other) =>
        shapes.get(other) === shape && (['fault', 'change', 'request', 'object'] as const).every((key) => other[key] === point[key]),
    )
    if (!alike.some(({ occurrence }) => occurrence < point.occurrence)) return false
    return shape === '' || (point.request.endsWith('/status') && alike.some(({ occurrence }) => occurrence > point.occurrence))
  }
}

/** In every run, nothing may have happened between the two writes. A restart can find the cluster before or after such an event. */
function betweenSameWrites(learned: Learned, points: readonly RequestPoint[]): ReturnType<Rule> {
  if (hasOutsideState(learned)) return () => false
  const read = createFieldReader([])
  const runs = learned.runs.map((run) => ({
    run,
    events: run.events.filter(({ object }) => read(object)),
    crashes: new Map(points.filter(({ fault }) => fault === 'crash-after').map((point) => [writeAt(point, run)?.event, point.change])),
  }))
  return (point) =>
    point.fault === 'crash-before' &&
    runs.every(({ run, events, crashes }) => {
      const write = writeAt(point, run)
      const previous = write && events[events.indexOf(write.event) - 1]
      return previous !== undefined && crashes.get(previous) === point.change
    })
}
