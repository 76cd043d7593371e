/** What the test of one point is given, and what it returns. */
import type { Symptom } from '../symptoms.js'
import type { Effect, Evidence, PointKind, PointResult } from '../types.js'

export interface Tested {
  readonly outcome: Exclude<PointResult['outcome'], 'skipped'>
  readonly symptoms?: readonly Symptom[]
  /** Why the point has neither passed nor failed. */
  readonly reasons?: readonly string[]
  /** Absent in a failure whose symptoms are those of a known finding. */
  readonly evidence?: Evidence
  /** In an unconfirmed point. Default 'cut-short'. */
  readonly doubt?: PointResult['doubt']
  readonly effects?: readonly Effect[]
  /** In a point that is not reached: it turned out to be no point, because its fault has nothing to act on or to be compared with. */
  readonly isInapplicable?: boolean
  /** In a point that passed in a short run. */
  readonly isShort?: boolean
  /** In an unconfirmed point: another point is confirming the same symptoms. */
  readonly isWaiting?: boolean
  /** The result may be due to the job's lack of a network, so a job that has one should repeat the point. */
  readonly needsNetwork?: boolean
  readonly notes?: readonly string[]
}

export interface TestContext {
  /** The faults that have had a point. Shared by all jobs. */
  readonly begun: Set<PointKind>
  isKnown(symptoms: readonly Symptom[]): boolean
  /** See Suspects.claim(). */
  claim(symptoms: readonly Symptom[]): boolean
  /** Called when the point shows a failure that is still to be confirmed. Its run may still be waiting for a repair. */
  onSuspect(symptoms: readonly Symptom[], evidence: Evidence): void
  onConfirming(): void
  budgetLeftMs(): number
}
