/** What one run shows about the failure of another. */
import type { ChaosResult } from './result.js'

/** The symptoms of a run's failures. A cluster that runs a version before 0.3.0 reports none, so there the whole reason must repeat. */
export function symptomsOf({ verdict, statements }: ChaosResult): readonly string[] {
  if (verdict.outcome !== 'failed') return []
  return statements?.flatMap(({ symptom }) => symptom ?? []) ?? verdict.reasons
}

/** An anomaly in a history is proof by itself. Other failures can come from the machine's timing, and must repeat. */
export const isProven = ({ clients = [], contention }: ChaosResult): boolean =>
  clients.some(({ anomaly }) => anomaly) || Boolean(contention?.violations.length)

export const hasStarted = ({ events }: ChaosResult): boolean => events.some((event) => event.type === 'phase' && event.phase === 'during')

export interface ControlProblem {
  readonly message: string
  /** False if the run could not tell, as on an overloaded machine. Such a run confirms nothing. */
  readonly isDamage: boolean
}

/** What a run without faults found. A workload that is already broken does not fail a run, so it is compared with the start of `first`. */
export function problemOf(control: ChaosResult, first: ChaosResult): ControlProblem | undefined {
  const { verdict, probes = [], preexisting = [] } = control
  const known = first.preexisting ?? []
  if (verdict.outcome === 'passed' && preexisting.length <= known.length) return undefined
  if (verdict.outcome === 'passed')
    return { message: `broken at its start: ${preexisting.find((one) => !known.includes(one))}`, isDamage: true }
  // A probe that fails before the plan aborts the run, but so does a cancellation.
  const isUnhealthy = probes.some(
    ({ phase, looks, failures, inconclusive = 0 }) => phase === 'before' && failures > 0 && failures + inconclusive === looks,
  )
  return {
    message: `${verdict.outcome}: ${verdict.reasons.at(-1)}`,
    isDamage: verdict.outcome === 'failed' || (verdict.outcome === 'aborted' && isUnhealthy),
  }
}
