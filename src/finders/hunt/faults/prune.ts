/** Leaves out the points that another point stands for, and those that do not reach the operator's own code. */

import type { FilterName } from '../../../faults/verdicts/filters.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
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

const rules: readonly (readonly [FilterName, Rule])[] = [
  ['housekeeping', onHousekeeping],
  ['informer-retry', onInformer],
  ['repeated-change', inRepeatedChange],
  ['second-server-error', withSecondServerError],
  ['repeated-write', onRepeatedWrite],
  ['same-crash-state', betweenSameWrites],
]

const hasRequest = (point: Point): point is RequestPoint => 'request' in point

/**
 * Applies the rules in order, and counts the points that each left out. Random runs get only the first rule, because points that are alike
 * on their own can differ beside another fault.
 */
export function prune(candidates: readonly Candidate[], learned: Learned): Candidate[] {
  let kept = [...candidates]
  for (const [filter, rule] of learned.testbed.settings.random ? rules.slice(0, 1) : rules) {
    const isLeftOut = rule(learned, kept.map(({ point }) => point).filter(hasRequest))
    kept = kept.filter(
      ({ point, description }) => !learned.testbed.hidden.hides(filter, description, hasRequest(point) && isLeftOut(point)),
    )
  }
  return kept
}

/** Whether there is state outside the API, as in a database or a real pod. If so, equal API objects do not make two moments equal. */
const hasOutsideState = ({ testbed: { settings, cluster } }: Learned): boolean =>
  Boolean(settings.service ?? settings.check ?? settings.reset) || cluster.runtime.name !== 'sim'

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

/**
 * Leaves out a point if an earlier change leads from the same state to the same state, and has the same point. This needs short runs, in
 * which the operator remembers neither change. Points of early-change stay, because they also depend on the change that follows.
 */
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

/** The objects after a change, as text to compare. It omits varying fields, and the resources that the operator never requests. */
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

/**
 * Leaves out a point on an update that makes the same edits as an earlier one of its change, apart from times and status counters. The
 * last step of a counter keeps its points, because no later write would repair its loss.
 */
function onRepeatedWrite(learned: Learned, points: readonly RequestPoint[]): ReturnType<Rule> {
  if (hasOutsideState(learned)) return () => false
  const editsOf = createEditReader(learned)
  /** The write's edits, with each number in the status as 0. Empty if it changed nothing. */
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
    const hasEarlier = alike.some(({ occurrence }) => occurrence < point.occurrence)
    const hasLater = alike.some(({ occurrence }) => occurrence > point.occurrence)
    return hasEarlier && (shape === '' || (point.request.endsWith('/status') && hasLater))
  }
}

/**
 * Leaves out a crash before a write if there is a crash after the previous write. Both stay if any run has another event between the two
 * writes, because the new process can then find the cluster before or after that event.
 */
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
