/** A cluster that runs chaos plans. It is temporary, or one that was already running. */

import type { GeneratedPlan, SearchPlans } from '../../faults/candidates/candidate.js'
import type { SearchScope } from '../../faults/candidates/search-plans.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { ChaosEvent, ChaosResult } from '../../faults/result.js'

export interface PlanRunOptions {
  readonly mayIdle: boolean
  readonly workload?: false
  readonly onEvent: (event: ChaosEvent) => void
  /** Cancels a run on a temporary cluster. The search uses it when a parallel try has failed, or the machine is overloaded. */
  readonly signal?: AbortSignal | undefined
}

export interface PlanCluster {
  /** Whether every run starts from a clean state, without data or damage from an earlier run. */
  readonly isFresh: boolean
  generate(base: Plan, namespace: string): Promise<GeneratedPlan>
  searchPlans(base: Plan, scope: SearchScope): Promise<SearchPlans>
  run(plan: Plan, options: PlanRunOptions): Promise<ChaosResult>
  close(): Promise<void>
}

export interface DeployOptions {
  readonly manifests?: readonly string[]
  readonly startTimeout?: number
}
