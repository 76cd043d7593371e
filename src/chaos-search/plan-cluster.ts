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
