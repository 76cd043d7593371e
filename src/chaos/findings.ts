import type { Obligation } from '../base/obligations.js'

/** What a run has found so far. */
export class Findings {
  /** Each one fails the run. */
  readonly failures: string[] = []
  /** What could not be injected or observed. Without a failure, each one makes the run inconclusive. */
  readonly doubts: string[] = []
  /** What the run had to measure, and how much it did. */
  readonly obligations: Obligation[] = []
  readonly warnings: string[] = []
}
