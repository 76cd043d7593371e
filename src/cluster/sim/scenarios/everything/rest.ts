/** Runs the check at rest (faults/rest/) in the simulator. */
import type { Plan } from '../../../../faults/plan/plan.js'
import { checkRest, violationsOfBusy } from '../../../../faults/rest/check.js'
import { clockLeadOf } from '../../../../faults/rest/clock-lead.js'
import { hiddenLine } from '../../../../faults/verdicts/hidden.js'
import { mustHold } from '../scenario.js'
import type { Run } from './run.js'

/** Containers outlive a kubelet in the simulator, so its restart must change nothing either. */
const roles = ['controller', 'scheduler', 'kubelet']
const limits = { patienceMs: 120_000, timersMs: 90_000, restartMs: 500 }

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
