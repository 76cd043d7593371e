/** Estimates how far a plan has left an actor's clock ahead, for the check at rest. */
import type { Plan, Step } from '../plan/plan.js'

/** No workload with which Troupe tests itself depends on a longer time. */
const clockLeadMsMax = 20_000

/** A jump outlasts its fault, and so does the time that a fast clock has gained. */
export function clockLeadOf({ steps, durationMs }: Plan): number {
  const gainOf = ({ fault, everyMs, times = everyMs ? Math.ceil(durationMs / everyMs) : 1 }: Step): number => {
    if (fault.type === 'clock-jump') return times * fault.byMs
    return fault.type === 'clock-drift' ? Math.max(0, fault.rate - 1) * durationMs : 0
  }
  const totalMs = steps.reduce((sum, step) => sum + gainOf(step), 0)
  return Math.min(clockLeadMsMax, Math.ceil(totalMs))
}
