/** Adds to a result what a replay needs to know about a generated workload. */
import { type AnyPlan, isExplorePlan } from '../search/plans.js'
import type { Testbed } from '../testbed.js'
import type { Finding, HuntResult, PointResult } from '../types.js'

export function withSampleChanges({ workload, observer }: Testbed, result: HuntResult): HuntResult {
  if (!('steps' in workload && workload.generated)) return result
  const { changes: sampleChanges, rejections } = workload.generated
  function completed<Failed extends Finding | PointResult>(failed: Failed): Failed {
    const plan = failed.plan as AnyPlan | undefined
    return plan && 'point' in plan && !isExplorePlan(plan) ? { ...failed, plan: { ...plan, sampleChanges } } : failed
  }
  const notes = [...rejections].map(([step, reason]) => observer.secrets.mask(`Step "${step}" was rejected and changed nothing: ${reason}`))
  const { findings, points } = result
  return { ...result, sampleChanges, findings: findings.map(completed), points: points.map(completed), notes: [...notes, ...result.notes] }
}
