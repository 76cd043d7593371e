/** Runs a chaos plan alongside the workload. */
import { CodedError } from '../../../base/errors.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { ChaosResult } from '../../../faults/result.js'
import type { Injector, RunControl } from './fault.js'

export function chaosPlan(plan: Plan, run: RunControl): Injector {
  let running: Promise<ChaosResult> | undefined
  let hits = 0
  return {
    measure: () => hits,
    isActive: () => running !== undefined,
    afterStart() {
      running = run.testbed.cluster.chaos.run(plan, { workload: false, signal: run.signal }).result
      run.track(running)
    },
    async afterWorkload() {
      const result = await running
      running = undefined
      if (!result || result.verdict.outcome === 'inconclusive' || plan.steps.length === 0) return
      hits = result.steps.reduce((sum, step) => sum + step.hits, 0)
      run.acted(`Chaos plan "${plan.name}" ended`)
      if (result.verdict.outcome !== 'passed') throw new CodedError('PlanFailed', result.verdict.reasons.join('; '))
    },
  }
}
