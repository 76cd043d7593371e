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

interface MissingFault {
  /** The fault's type. */
  readonly fault: string
  /** Why it cannot run, and what it needs. */
  readonly reason: string
}

export interface SearchPlans {
  /** The plans, in the order in which to try them. */
  readonly candidates: readonly Candidate[]
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
  /** The faults that a pass needs, but that cannot run here. Versions up to 0.3.0 left it out. */
  readonly missing?: readonly MissingFault[]
}

export interface OfferedPlans extends SearchPlans {
  /** Why they may lack a strong fault that `missing` does not list. */
  readonly doubt?: string
}
