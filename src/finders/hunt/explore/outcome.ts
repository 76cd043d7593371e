/** The result of one point. */
import { checkSymptom, type Symptom } from '../symptoms.js'
import type { Difference, Evidence, Failure, PointResult } from '../types.js'
import type { Trial } from './trial.js'

export interface ExploreOutcome {
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'not-reached'
  readonly symptoms?: Symptom[]
  readonly evidence?: Evidence
  readonly doubt?: PointResult['doubt']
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
export function failed(problem: Problem): ExploreOutcome {
  const { isUnfinished, isStarved } = problem.trial
  if (isUnfinished || isStarved) return unconfirmed(problem, 'overloaded')
  return { outcome: 'failed', symptoms: problem.symptoms, evidence: evidenceOf(problem) }
}

export function unconfirmed(problem: Problem, doubt: PointResult['doubt'] = 'not-repeated'): ExploreOutcome {
  return { outcome: 'unconfirmed', symptoms: problem.symptoms, evidence: evidenceOf(problem), doubt }
}

export function evidenceOf({ failure, differences, trial }: Problem): Evidence {
  const { timeline, output, diagnostics } = trial.run
  return { differences, failures: [failure], timeline, output, diagnostics }
}

export const notReached = (what: string, reason: string): ExploreOutcome => ({
  outcome: 'not-reached',
  notes: [`Could not check ${what}: ${reason}.`],
})
