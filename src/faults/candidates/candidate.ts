/** The plans that a search tries. */
import type { Plan } from '../plan/plan.js'

export interface Candidate {
  /** A short description of the plan's faults. */
  readonly title: string
  /** The plan, ready to run. */
  readonly plan: Plan
  /** If true, a search cannot pass until it has tried this plan. */
  readonly required: boolean
}

export interface GeneratedPlan {
  /** The plan, ready to run. */
  readonly plan: Plan
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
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
  /** Whether the cluster's pods are simulated. */
  readonly isSimulated?: boolean
  /** The faults that a search must try in order to pass, but that cannot run on this cluster. */
  readonly missing: readonly MissingFault[]
}
