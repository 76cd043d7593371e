/** Plans as data: their ids, the workload that they run, and reading them from a file. */

import { digestOf } from '../../../base/digest.js'
import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { parseWrittenPlan } from '../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { inPlanFile } from '../../../faults/plan/plan-reader.js'
import { isInShard as isHashInShard } from '../../../faults/verdicts/search/shard.js'
import { type ExplorePoint, explorePointProblem, sampleChangesProblem } from '../explore/point.js'
import { callFaults } from '../faults/calls.js'
import { faults, isOfService, pointsOf } from '../faults/catalog.js'
import { type Fault, isAtLeast } from '../faults/fault.js'
import type { Files } from '../ports.js'
import { type HuntPlan, huntFaults, type Point, type PointResult } from '../types.js'
import type { Step, Workload } from '../workload.js'

export interface ExplorePlan {
  readonly kind: 'HuntPlan'
  readonly description: string
  readonly point: ExplorePoint
}

export type FaultPlan = HuntPlan | Plan
export type AnyPlan = FaultPlan | ExplorePlan
export type Title = Pick<PointResult, 'id' | 'fault' | 'description'>

const morePointsMax = 100
const expectedMorePoints = `morePoints must be a list of at most ${morePointsMax} points`
const invalid = (problem: string): CodedError => new CodedError('InvalidPlan', `Cannot read the plan: ${problem}`)

export const isExplorePlan = (plan: AnyPlan): plan is ExplorePlan => 'point' in plan && plan.point.fault === 'explore'

export function titleOf(plan: AnyPlan): Title {
  if (!('point' in plan)) return { id: digestOf(plan), fault: 'plan', description: `Chaos plan "${plan.name}"` }
  const more = isExplorePlan(plan) ? [] : (plan.morePoints ?? [])
  return { id: digestOf([plan.point, ...more]), fault: more.length > 0 ? 'random' : plan.point.fault, description: plan.description }
}

export function isInShard(plan: AnyPlan, shard: string): boolean {
  return isHashInShard(Number.parseInt(titleOf(plan).id, 16), shard)
}

/** A change that is left out stays as an empty step, so that the others keep their numbers. */
export function withoutChanges(workload: Workload, omitted: readonly number[]): Workload {
  if (omitted.length === 0) return workload
  const count = 'steps' in workload ? workload.steps.filter(({ names }) => names).length : 0
  if (!('steps' in workload) || omitted.some((change) => change > count))
    throw invalid(`omitChanges does not fit the workload, which has ${count} change steps`)
  let change = 0
  const steps = workload.steps.flatMap((step): Step[] => {
    if (step.names) change++
    if (!omitted.includes(change)) return [step]
    return step.names ? [{ description: 'left out', names: [], run: async () => {} }] : []
  })
  return { ...workload, steps }
}

/** Reads a finding's plan or a chaos plan. Throws 'InvalidPlan' or 'FileUnusable'. */
export async function readPlan(given: string | object, files: Files): Promise<AnyPlan> {
  if (typeof given !== 'string') return planOf(given)
  const document = await files.readDocument(given)
  return inPlanFile(given, () => planOf(document))
}

/** Throws 'InvalidPlan' if the plan cannot act in a hunt that has no outside service. */
export function checkWithoutService(plan: AnyPlan): void {
  if ('point' in plan && !isExplorePlan(plan) && pointsOf(plan).some(isOfService))
    throw invalid('it has a fault at a call to an outside service, so it needs --service')
}

function planOf(document: unknown): AnyPlan {
  if (!isRecord(document) || document['kind'] !== 'HuntPlan') return parseWrittenPlan(document)
  const problem = planProblem(document)
  if (problem) throw invalid(problem)
  return { ...document, description: String(document['description'] ?? 'Replay') } as HuntPlan | ExplorePlan
}

function planProblem({ kind: _, description: __, point, ...rest }: Record<string, unknown>): string | undefined {
  const isExplore = isRecord(point) && point['fault'] === 'explore'
  const { morePoints = [], omitChanges = [], sampleChanges, ...others } = rest
  const [unknown] = Object.keys(isExplore ? rest : others)
  if (unknown !== undefined) return `unknown field "${unknown}"`
  if (isExplore) return explorePointProblem(point)
  if (!Array.isArray(omitChanges) || !omitChanges.every(isAtLeast(1))) return 'omitChanges must be a list of change numbers'
  if (!Array.isArray(morePoints) || morePoints.length > morePointsMax) return expectedMorePoints
  return (
    sampleChangesProblem(sampleChanges) ??
    [point, ...morePoints].map((one, i) => pointProblem(one, i === 0 ? 'point' : `morePoints[${i - 1}]`)).find(Boolean)
  )
}

function pointProblem(point: unknown, path: string): string | undefined {
  if (!isRecord(point)) return `${path} must be an object`
  const fault = huntFaults.find((name) => name === point['fault'])
  if (!fault) return `${path}.fault is missing or invalid`
  const mayBeOfService = fault in callFaults || fault === 'stale-read'
  const mayOutlast = fault === 'crash-after' || fault === 'crash-before'
  const fields: Fault<Point>['fields'] = {
    ...(mayOutlast && { through: (value: unknown) => value === undefined || isAtLeast(Number(point['change']) + 1)(value) }),
    ...faults[fault].fields,
    ...(mayBeOfService && { service: (value = true) => value === true }),
  }
  const wrong = Object.keys(fields).find((name) => !fields[name]?.(point[name], point))
  if (wrong) return `${path}.${wrong} is missing or invalid`
  const extra = Object.keys(point).find((name) => name !== 'fault' && !Object.hasOwn(fields, name))
  return extra === undefined ? undefined : `${path}.${extra} is not a field of ${fault}`
}
