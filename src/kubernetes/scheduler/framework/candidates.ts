/** Nodes on which preemption would make room for a pod. */

import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { StateKey } from './cycle-state.js'

export interface Candidate {
  readonly node: string
  /** Most important first. */
  readonly victims: readonly PodInfo[]
  /** The number of victims whose eviction violates a PodDisruptionBudget. */
  readonly violations: number
}

export type CandidateReview = (candidates: readonly Candidate[]) => readonly Candidate[]

/** If a cycle sets it, preemption chooses among the candidates that it returns. */
export const candidateReview: StateKey<CandidateReview> = { name: 'CandidateReview' }
