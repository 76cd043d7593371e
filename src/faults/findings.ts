import type { Obligation, Problem, Topic } from '../base/obligations.js'

export type Doubt = Topic & { readonly message: string }

/** What a run has found so far. */
import { Hidden } from './verdicts/hidden.js'
export class Findings {
  /** Each one fails the run. */
  readonly failures: Problem[] = []
  /** What could not be injected or observed. Without a failure, each one makes the run inconclusive. */
  readonly doubts: Doubt[] = []
  /** What the run had to measure, and how much it did. */
  readonly obligations: Obligation[] = []
  readonly hidden = new Hidden()
  readonly warnings: string[] = []

  doubt(topic: Topic, message: string): void {
    this.doubts.push({ ...topic, message })
  }
}
