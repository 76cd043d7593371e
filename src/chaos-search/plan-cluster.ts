/** A cluster that runs chaos plans. It is temporary, or one that was already running. */
import type { Plan } from '../chaos/plan/plan.js'
import type { GeneratedPlan } from '../chaos/plan/random-pod-plan.js'
import type { ChaosEvent, ChaosResult } from '../chaos/result.js'
import type { SearchPlans } from '../chaos/search/candidate.js'
import type { SearchScope } from '../chaos/search/search-plans.js'

export interface PlanRunOptions {
  readonly mayIdle: boolean
  readonly workload?: false
  readonly onEvent: (event: ChaosEvent) => void
  /** Cancels a run on a temporary cluster, when a try beside it has failed. */
  readonly signal?: AbortSignal | undefined
}

export interface PlanCluster {
  /** Whether no run meets data or damage that an earlier one has left. */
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
