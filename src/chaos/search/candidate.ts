/** The plans that a search tries. */
import type { Plan } from '../plan/plan.js'

export interface Candidate {
  /** A short description of the plan's faults. */
  readonly title: string
  /** The plan, ready to run. */
  readonly plan: Plan
  /** A search does not pass before it has tried this plan. */
  readonly required: boolean
}

export interface SearchPlans {
  /** The plans, in the order in which to try them. */
  readonly candidates: readonly Candidate[]
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
}
