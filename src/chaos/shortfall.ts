/** Finds the steps that did less than their plan asked for. */
import type { Step } from './plan.js'

/** `hits` has one entry for each injection of the step. */
export function shortfallOf({ name, fault, times }: Step, hits: readonly number[]): string[] {
  const acted = hits.filter((count) => count > 0).length
  const asked = times ?? Math.max(1, hits.length)
  if (acted < asked) return [`step "${name}" took effect ${acted} of ${asked} times`]
  const each = fault.type === 'restart-storm' ? fault.kills : 'times' in fault ? (fault.times ?? 0) : 0
  const total = hits.reduce((sum, count) => sum + count, 0)
  return total < each * asked ? [`step "${name}" had ${total} of ${each * asked} hits`] : []
}
