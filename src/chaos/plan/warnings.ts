/** Warnings about settings of a plan that have no effect. */
import { cutsPower, type Plan, parseWarnings } from './plan.js'

export function planWarnings(plan: Plan): string[] {
  const { probes } = plan
  const unused = probes.flatMap(({ name, phases, tolerance, abort }) =>
    (tolerance > 0 || abort) && !phases.includes('during')
      ? `probe "${name}" sets tolerance or abort, which apply only to the phase "during"`
      : [],
  )
  const absent = probes.flatMap(({ name, check }) =>
    check.type === 'object' && !check.exists && (check.field !== undefined || check.condition)
      ? `probe "${name}" sets exists: false, so its field and condition are not checked`
      : [],
  )
  const sync = plan.syncVolumes && !cutsPower(plan) ? ['syncVolumes has no effect without a power-loss step'] : []
  return [...parseWarnings(plan), ...sync, ...unused, ...absent]
}
