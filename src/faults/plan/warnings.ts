/** Finds the settings of a plan that have no effect. They are errors in a written plan, and warnings in one that was printed or stored. */
import { cutsPower, type Plan, parseWarnings } from './plan.js'

export interface UnusedSetting {
  readonly path: string
  readonly problem: string
}

export function unusedSettings(plan: Plan): UnusedSetting[] {
  const found: UnusedSetting[] = []
  // A search adds the steps to a plan that has none.
  if (plan.syncVolumes && plan.steps.length > 0 && !cutsPower(plan))
    found.push({ path: 'syncVolumes', problem: 'has no effect without a power-loss step' })
  for (const [i, { phases, tolerance, abort, check }] of plan.probes.entries()) {
    if ((tolerance > 0 || abort) && !phases.includes('during'))
      found.push({ path: `probes[${i}].${abort ? 'abort' : 'tolerance'}`, problem: 'has no effect without the phase "during"' })
    if (check.type === 'object' && !check.exists && (check.field !== undefined || check.condition))
      found.push({ path: `probes[${i}].check.${check.condition ? 'condition' : 'field'}`, problem: 'has no effect with exists: false' })
  }
  return found
}

export const planWarnings = (plan: Plan): string[] => [
  ...parseWarnings(plan),
  ...unusedSettings(plan).map(({ path, problem }) => `${path} ${problem}`),
]
