/** Derives the points to test from fault-free runs. The fault patterns are those of Sieve (OSDI 2022) and src/sim/directed. */

import { CodedError } from '../base/errors.js'
import { parsePlan } from '../chaos/plan/parse-plan.js'
import type { Plan } from '../chaos/plan/plan.js'
import { inPlanFile } from '../chaos/plan/plan-reader.js'
import { byVariety } from '../sim/directed/variety.js'
import { isRecord } from './options.js'
import type { Files } from './ports.js'
import type { ClientRequest } from './requests.js'
import { type HuntFault, type HuntPlan, type Point, type WritePoint, writeFaults } from './types.js'

/** A request of the operator that changed an object. */
export interface Write {
  readonly change: number
  readonly request: ClientRequest
  /** NAMESPACE/NAME, also of a create. */
  readonly object: string
}

export interface Change {
  readonly description: string
  readonly names: readonly string[]
  /** The number of store events before it. */
  readonly offset: number
}

export interface Recording {
  readonly writes: readonly Write[]
  readonly changes: readonly Change[]
}

export function selects(point: Omit<WritePoint, 'fault' | 'occurrence'>, { change, request }: Omit<Write, 'object'>): boolean {
  return point.change === change && point.request === request.label && (point.object ?? request.object) === request.object
}

const plan = (description: string, point: Point): HuntPlan => ({ kind: 'HuntPlan', description, point })

/** The most varied come first, so that a short budget covers every fault and every kind of write. */
export function plansOf(runs: readonly Recording[], faults: readonly HuntFault[]): HuntPlan[] {
  const plans = [...writePlans(runs), ...viewPlans(runs[0]?.changes ?? [])].filter(({ point }) => faults.includes(point.fault))
  const kindOf = (point: Point): string => `${point.fault} ${'request' in point ? point.request : point.change}`
  return byVariety(plans.map((one) => ({ one, pattern: one.point.fault, actor: '', kind: kindOf(one.point) }))).map(({ one }) => one)
}

/** Leaves out writes that only some runs made. */
function writePlans(runs: readonly Recording[]): HuntPlan[] {
  const writes = runs[0]?.writes ?? []
  return writes.flatMap(({ change, request, object }, i) => {
    const isStable = request.object && runs.every((run) => run.writes.some((write) => write.request.object === request.object))
    const selector = { change, request: request.label, ...(isStable ? { object: request.object } : {}) }
    const countIn = (some: readonly Write[]): number => some.filter((write) => selects(selector, write)).length
    const occurrence = countIn(writes.slice(0, i + 1))
    if (runs.some((run) => countIn(run.writes) < occurrence)) return []
    const write = `"${request.label} ${object}" (${change === 0 ? 'at start' : `change ${change}`}${isStable && occurrence > 1 ? `, occurrence ${occurrence}` : ''})`
    const openings = {
      'crash-after': 'Crash after',
      'crash-before': 'Crash before',
      'lost-response': 'Lost response to',
      conflict: 'Conflict on',
    }
    return writeFaults
      .filter((fault) => fault !== 'conflict' || request.isConditional)
      .map((fault) => plan(`${openings[fault]} ${write}`, { fault, ...selector, occurrence }))
  })
}

function viewPlans(changes: readonly Change[]): HuntPlan[] {
  return changes.flatMap(({ description, names }, i) => {
    const change = i + 1
    const what = `"${description}" (change ${change})`
    const through = 1 + changes.findIndex((later, j) => j > i && later.names.some((name) => names.includes(name)))
    return [
      plan(`Restart with a stale view from ${what}`, { fault: 'stale-view', change, resources: 'all' }),
      plan(`Restart with one stale cache from ${what}`, { fault: 'stale-view', change, resources: 'changed' }),
      plan(`Missed events of ${what}`, { fault: 'missed-event', change, through: change }),
      ...(through > 0 ? [plan(`Missed events from ${what} through change ${through}`, { fault: 'missed-event', change, through })] : []),
    ]
  })
}

/** Reads a finding's plan or a chaos plan. Throws 'InvalidPlan' or 'FileUnusable'. */
export async function readPlan(given: string | object, files: Files): Promise<HuntPlan | Plan> {
  if (typeof given !== 'string') return planOf(given)
  const document = await files.readDocument(given)
  return inPlanFile(given, () => planOf(document))
}

function planOf(document: unknown): HuntPlan | Plan {
  if (!isRecord(document) || document['kind'] !== 'HuntPlan') return parsePlan(document)
  const { kind: _, description = 'Replay', point, ...unknown } = document
  const problem = Object.keys(unknown).length > 0 ? `unknown field "${Object.keys(unknown)[0]}"` : problemOf(point)
  if (problem) throw new CodedError('InvalidPlan', `Cannot read the plan: ${problem}`)
  return plan(String(description), point as Point)
}

function problemOf(point: unknown): string | undefined {
  if (!isRecord(point)) return 'point must be an object'
  const { fault, change, request, object = '', occurrence, through, resources } = point
  const isAtLeast = (value: unknown, min: number): boolean => Number.isInteger(value) && Number(value) >= min
  const isWrite = writeFaults.some((one) => one === fault)
  const valid: Record<string, boolean> = {
    fault: isWrite || fault === 'stale-view' || fault === 'missed-event',
    change: isAtLeast(change, isWrite ? 0 : 1),
    ...(isWrite && { request: typeof request === 'string', object: typeof object === 'string', occurrence: isAtLeast(occurrence, 1) }),
    ...(fault === 'stale-view' && { resources: resources === 'all' || resources === 'changed' }),
    ...(fault === 'missed-event' && { through: isAtLeast(through, Number(change)) }),
  }
  const wrong = Object.keys({ ...valid, ...point }).find((name) => valid[name] !== true)
  return wrong && `point.${wrong} is ${Object.hasOwn(valid, wrong) ? 'missing or invalid' : `not a field of ${fault}`}`
}
