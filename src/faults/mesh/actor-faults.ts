/** A Chaos Mesh experiment that selects actors, as the nearest actor faults. docs/reference/chaos-mesh.md has the table. */

import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { percent } from '../pods/parse-effects.js'
import { parseSample, type Sample } from '../pods/selector.js'
import { parseDuration } from '../verdicts/duration.js'
import { show } from '../verdicts/report/parts.js'

export const actorLabels = ['troupe.dev/actor', 'troupe.dev/role']

/** Returns unparsed faults. One may have a `sample` field, from the experiment's `mode`, which the caller must move to the fault's step. */
export function actorFaultsOf(kind: string, spec: PlanReader): Record<string, unknown>[] {
  switch (kind) {
    case 'PodChaos':
      return [{ type: podAction(spec), ...target(spec) }]
    case 'NetworkChaos':
      return [networkFault(spec)]
    case 'IOChaos':
      return [ioFault(spec)]
    case 'TimeChaos':
      return [{ type: 'clock-skew', ...target(spec), offsetMs: offsetOf(spec) }]
    case 'StressChaos':
      return stressFaults(spec)
    case 'HTTPChaos':
      return [httpFault(spec)]
    default:
      return refusePlan('kind', `is ${show(kind)}, which is not supported for actors`)
  }
}

function podAction(spec: PlanReader): string {
  const action = spec.choice('action', ['pod-kill', 'pod-failure', 'container-kill'])
  return action === 'pod-failure' ? 'pause' : 'kill'
}

/** The actors that a selector and a mode mean. */
function target(spec: PlanReader): object {
  const sample = parseSample(spec, 'one')
  const actors = selected(spec.object('selector'))
  return sample.value === undefined ? { actors, pick: sample.mode } : { actors, sample: { actors: sample } }
}

interface Side extends Sample {
  readonly actors: readonly string[]
}

const sideOf = (spec: PlanReader): Side => ({ ...parseSample(spec), actors: selected(spec.object('selector')) })

/** The parameters for the two ends of a message fault. */
function ends(sides: Readonly<Record<string, Side>>): object {
  const entries = Object.entries(sides)
  const sampled = entries.filter(([, { mode }]) => mode !== 'all').map(([name, { actors: _, ...sample }]) => [name, sample])
  return {
    ...Object.fromEntries(entries.map(([name, { actors }]) => [name, actors])),
    ...(sampled.length > 0 ? { sample: Object.fromEntries(sampled) } : {}),
  }
}

function selected(selector: PlanReader): readonly string[] {
  const found: string[] = []
  if (selector.has('pods')) {
    const pods = selector.object('pods')
    for (const namespace of Object.keys(selector.take('pods') as object)) found.push(...pods.texts(namespace))
  }
  if (selector.has('labelSelectors')) {
    const labels = selector.object('labelSelectors')
    for (const label of actorLabels) {
      if (labels.has(label)) found.push(labels.text(label))
      else labels.take(label)
    }
    labels.end()
  }
  for (const field of [
    'fieldSelectors',
    'expressionSelectors',
    'annotationSelectors',
    'nodes',
    'nodeSelectors',
    'podPhaseSelectors',
    'role',
  ])
    if (selector.has(field)) refusePlan(selector.at(field), 'is not supported: select actors with pods or labelSelectors')
  if (found.length === 0) refusePlan(selector.path, 'selects no actors: use pods, or the labels troupe.dev/actor and troupe.dev/role')
  return found
}

function networkFault(spec: PlanReader): Record<string, unknown> {
  const action = spec.choice('action', ['delay', 'loss', 'duplicate', 'partition'])
  const direction = spec.choice('direction', ['to', 'from', 'both'], 'to')
  if (spec.has('externalTargets')) refusePlan(spec.at('externalTargets'), 'is not supported for actors')
  const own = sideOf(spec)
  const other: Side = spec.has('target') ? sideOf(spec.object('target')) : { actors: ['*'], mode: 'all' }
  if (action === 'partition')
    return {
      type: 'partition',
      ...ends({ a: own, b: other }),
      direction: direction === 'both' ? 'both' : direction === 'to' ? 'a-to-b' : 'b-to-a',
    }
  if (direction === 'both')
    refusePlan(spec.at('direction'), `is "both", but ${action} applies to one direction: write one resource for each`)
  const way = ends(direction === 'to' ? { from: own, to: other } : { from: other, to: own })
  const more = spec.object(action)
  switch (action) {
    case 'delay': {
      const latency = more.duration('latency', { min: 0 })
      if (more.has('reorder'))
        return { type: 'reorder', ...way, windowMs: Math.max(1, latency), probability: percentOf(more.object('reorder'), 'reorder') }
      return { type: 'delay', ...way, delayMs: latency, jitterMs: more.duration('jitter', { min: 0 }, 0) }
    }
    case 'loss':
      return { type: 'drop', ...way, probability: percentOf(more, 'loss') }
    case 'duplicate':
      return { type: 'duplicate', ...way, probability: percentOf(more, 'duplicate') }
  }
}

const percentOf = (reader: PlanReader, name: string): number => percent(reader, name) / 100

const errnoOfFull = 28

function ioFault(spec: PlanReader): Record<string, unknown> {
  const action = spec.choice('action', ['latency', 'fault', 'mistake'])
  const actors = target(spec)
  const probability = spec.has('percent') ? spec.number('percent', { min: 0, max: 100 }) / 100 : 1
  if (action === 'latency') return { type: 'disk-slow', ...actors, delayMs: spec.duration('delay', { min: 0 }), ...callsOf(spec) }
  if (action === 'mistake') return { type: 'disk-bit-flip', ...actors, probability }
  const errno = spec.integer('errno', { min: 1 })
  if (errno === errnoOfFull) return { type: 'disk-full', ...actors }
  return { type: 'disk-torn-write', ...actors, probability }
}

const callOfMethod: Readonly<Record<string, string>> = { READ: 'read', WRITE: 'write', FSYNC: 'sync', FLUSH: 'sync' }

function callsOf(spec: PlanReader): { calls?: string[] } {
  if (!spec.has('methods')) return {}
  const calls = spec
    .texts('methods')
    .map(
      (method) =>
        callOfMethod[method.toUpperCase()] ??
        refusePlan(spec.at('methods'), `contains ${show(method)}; supported methods: READ, WRITE, FSYNC, FLUSH`),
    )
  return { calls: [...new Set(calls)] }
}

function offsetOf(spec: PlanReader): number {
  const offset = parseDuration(spec.take('timeOffset'))
  return offset ?? refusePlan(spec.at('timeOffset'), `is ${show(spec.take('timeOffset'))}, but must be a duration such as -10m`)
}

/** A busy CPU is a slower message loop: one millisecond a message for each tenth of load of each worker. */
function stressFaults(spec: PlanReader): Record<string, unknown>[] {
  const actors = target(spec)
  const stressors = spec.object('stressors')
  const faults: Record<string, unknown>[] = []
  if (stressors.has('cpu')) {
    const cpu = stressors.object('cpu')
    const load = cpu.number('load', { min: 0, max: 100 }, 100) * cpu.integer('workers', { min: 1 }, 1)
    faults.push({ type: 'slow', ...actors, perMessageMs: Math.max(1, Math.round(load / 10)) })
  }
  if (stressors.has('memory')) faults.push({ type: 'out-of-memory', ...actors })
  if (faults.length === 0) refusePlan(stressors.path, 'must set cpu or memory')
  return faults
}

const verbsOfMethod: Readonly<Record<string, string>> = {
  GET: 'read',
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}

/** Converts HTTPChaos to a fault of the API server. Those faults cannot select requests by URL, so `path` must be absent or `*`. */
function httpFault(spec: PlanReader): Record<string, unknown> {
  const side = spec.choice('target', ['Request', 'Response'])
  if (spec.has('path') && spec.text('path') !== '*')
    refusePlan(spec.at('path'), 'is not supported: use a Troupe plan, which can select requests by resource')
  const method = spec.has('method') ? spec.text('method').toUpperCase() : undefined
  const verb =
    method === undefined
      ? undefined
      : (verbsOfMethod[method] ?? refusePlan(spec.at('method'), `is ${show(method)}, which is not supported`))
  const requests = verb === undefined ? {} : { verb: [verb] }
  if (spec.has('abort') && spec.boolean('abort'))
    return side === 'Response' ? { type: 'api-response-lost', requests } : { type: 'api-error', requests, code: 503 }
  if (spec.has('delay')) return { type: 'api-latency', requests, delayMs: spec.duration('delay', { min: 0 }) }
  if (spec.has('replace')) return { type: 'api-error', requests, code: spec.object('replace').integer('code') }
  return refusePlan(spec.path, 'must set abort, delay or replace.code')
}
