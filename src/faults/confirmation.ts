/** Helps to confirm a run's failure: by repeating the run, and by comparing it with a control run, which has no faults. */
import type { ChaosResult } from './result.js'

/** Returns the symptoms of a run's failures, by which two runs are compared. */
export function symptomsOf({ verdict, statements }: ChaosResult): readonly string[] {
  if (verdict.outcome !== 'failed') return []
  return statements.flatMap(({ symptom }) => symptom ?? [])
}

/** Whether the failure needs no confirmation, as with an anomaly in a client's history. Other failures can be caused by timing. */
export const isProven = ({ clients = [], contention }: ChaosResult): boolean =>
  clients.some(({ anomaly }) => anomaly) || Boolean(contention?.violations.length)

export const hasStarted = ({ events }: ChaosResult): boolean => events.some((event) => event.type === 'phase' && event.phase === 'during')

export interface ControlProblem {
  readonly message: string
  /** Whether the workload is really damaged. It is false if the run was inconclusive, as on an overloaded machine. */
  readonly isDamage: boolean
}

/**
 * Returns the problem that a control run found, if any. A run passes even if the workload was broken before it began, so the problems at
 * the control run's start are also compared with those at the start of the run `first`.
 */
export function problemOf(control: ChaosResult, first: ChaosResult): ControlProblem | undefined {
  const { verdict, probes = [], preexisting = [] } = control
  const known = first.preexisting ?? []
  if (verdict.outcome === 'passed' && preexisting.length <= known.length) return undefined
  if (verdict.outcome === 'passed')
    return { message: `broken at its start: ${preexisting.find((one) => !known.includes(one))}`, isDamage: true }
  // A run is aborted if a probe fails before the plan, but also if it is cancelled. Only the probe's failure shows damage.
  const isUnhealthy = probes.some(
    ({ phase, looks, failures, inconclusive = 0 }) => phase === 'before' && failures > 0 && failures + inconclusive === looks,
  )
  return {
    message: `${verdict.outcome}: ${verdict.reasons.at(-1)}`,
    isDamage: verdict.outcome === 'failed' || (verdict.outcome === 'aborted' && isUnhealthy),
  }
}
