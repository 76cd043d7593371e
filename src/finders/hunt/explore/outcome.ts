/** The result of one point. */
import { checkSymptom, type Symptom } from '../symptoms.js'
import type { Difference, Evidence, Failure } from '../types.js'
import type { Trial } from './trial.js'

export interface ExploreOutcome {
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'not-reached'
  readonly symptoms?: Symptom[]
  readonly evidence?: Evidence
  readonly notes?: string[]
}

export interface Problem {
  readonly failure: Failure
  readonly differences: readonly Difference[]
  readonly symptoms: Symptom[]
  readonly trial: Trial
}

/** A problem that belongs to a field instead of an object. */
export function fieldProblem(name: string, failure: Failure, trial: Trial): Problem {
  return { failure, differences: [], symptoms: [checkSymptom(failure.check, name)], trial }
}

/** The outcome for a problem that has repeated. It stays unconfirmed if a time limit or a lack of CPU could explain it. */
export function failed({ failure, differences, symptoms, trial }: Problem): ExploreOutcome {
  const { timeline, output, diagnostics } = trial.run
  if (trial.isUnfinished || trial.isStarved) return { outcome: 'unconfirmed', symptoms }
  return { outcome: 'failed', symptoms, evidence: { differences, failures: [failure], timeline, output, diagnostics } }
}

export const notReached = (what: string, reason: string): ExploreOutcome => ({
  outcome: 'not-reached',
  notes: [`Could not check ${what}: ${reason}.`],
})
