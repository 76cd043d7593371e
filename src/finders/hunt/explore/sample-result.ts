/** Adds to a result what a replay needs to know about a generated workload. */
import { type AnyPlan, isExplorePlan } from '../search/plans.js'
import type { Testbed } from '../testbed.js'
import type { Finding, HuntResult } from '../types.js'

export function withSampleChanges({ workload, observer }: Testbed, result: HuntResult): HuntResult {
  if (!('steps' in workload && workload.generated)) return result
  const { changes: sampleChanges, rejections } = workload.generated
  function completed(finding: Finding): Finding {
    const plan = finding.plan as AnyPlan
    return 'point' in plan && !isExplorePlan(plan) ? { ...finding, plan: { ...plan, sampleChanges } } : finding
  }
  const notes = [...rejections].map(([step, reason]) => observer.secrets.mask(`Step "${step}" was rejected and changed nothing: ${reason}`))
  return { ...result, sampleChanges, findings: result.findings.map(completed), notes: [...notes, ...result.notes] }
}
