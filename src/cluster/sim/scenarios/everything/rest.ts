/** Runs the check at rest (faults/rest/) in the simulator. */
import type { Plan, Step } from '../../../../faults/plan/plan.js'
import { checkRest, violationsOfBusy } from '../../../../faults/rest/check.js'
import { hiddenLine } from '../../../../faults/verdicts/hidden.js'
import { mustHold } from '../scenario.js'
import type { Run } from './run.js'

/** Containers outlive a kubelet in the simulator, so its restart must change nothing either. */
const roles = ['controller', 'scheduler', 'kubelet']
const limits = { patienceMs: 120_000, timersMs: 90_000, restartMs: 500 }

/** No workload of the scenario depends on a longer time. */
const clockLeadMsMax = 20_000

/** A jump outlasts its fault, and so does the time that a fast clock has gained. */
function clockLeadOf({ steps, durationMs }: Plan): number {
  const gainOf = ({ fault, everyMs, times = everyMs ? Math.ceil(durationMs / everyMs) : 1 }: Step): number => {
    if (fault.type === 'clock-jump') return times * fault.byMs
    return fault.type === 'clock-drift' ? Math.max(0, fault.rate - 1) * durationMs : 0
  }
  const totalMs = steps.reduce((sum, step) => sum + gainOf(step), 0)
  return Math.min(clockLeadMsMax, Math.ceil(totalMs))
}

/** Rejects with code 'Violated'. Call it when the workloads have ended. */
export async function mustRest({ sim, log, options }: Pick<Run, 'sim' | 'log' | 'options'>, plan: Plan): Promise<void> {
  const { context, supervisor } = sim
  const { clock, signal } = context
  const writes = async (after: number, through: number) => log.objects.filter(({ revision }) => revision > after && revision <= through)
  const result = await checkRest({ context, supervisor, clock, writes }, { roles, ...limits, clockLeadMs: clockLeadOf(plan), signal })
  const violations = [...violationsOfBusy(result.busy), ...result.violations]
  for (const violation of violations) sim.violated(violation)
  mustHold(violations)
  for (const line of hiddenLine(result.hidden.counts())) options.reporter.measured(line)
  if (!supervisor.workers().some(({ spec }) => roles.includes(spec.start.role))) return
  options.reporter.goal({
    measured: result.confirmed.length,
    met: 'that restarting the controllers at rest changes nothing',
    unmet: 'No controller could be restarted at rest',
  })
}
