/**
 * Shrinks a failing simulated run: first its faults, then its generated requests, then its schedule. A smaller run is kept only if it fails
 * with the same symptom.
 */

import { shrink } from '../base/shrink.js'
import type { RunResult, RunSpec } from '../cluster/sim/run.js'
import type { Plan } from '../faults/plan/plan.js'
import { shrinkPlan } from '../faults/plan/random-plan.js'

export interface Minimized {
  readonly spec: RunSpec
  /** The result of the smallest failing run. */
  readonly result: RunResult
  /** The number of runs tried. */
  readonly tries: number
}

/** `failed` is the result of `spec`. `run` is called at most `triesMax` times in each stage, and four times as often for the requests. */
export async function minimize(
  spec: RunSpec,
  failed: RunResult,
  run: (spec: RunSpec) => Promise<RunResult>,
  triesMax = 80,
): Promise<Minimized> {
  let tries = 0
  let smallest = { spec, result: failed }
  const kind = kindOf(failed)
  const stillFails = async (candidate: RunSpec): Promise<boolean> => {
    tries++
    const result = await run(candidate)
    if (result.outcome !== 'failed' || kindOf(result) !== kind) return false
    smallest = { spec: candidate, result }
    return true
  }
  // First try the default schedule, because the strategy would decide differently once faults are removed.
  if (failed.deviations !== '' && spec.schedule === undefined) await stillFails({ ...spec, schedule: '' })
  if (failed.plan) {
    const withPlan = (plan: Plan): RunSpec => ({ ...smallest.spec, plan })
    await shrinkPlan(failed.plan, (plan) => stillFails(withPlan(plan)), triesMax)
  }
  const skipSome = async (numbers: readonly number[], trialsMax: number): Promise<void> => {
    const skipped = smallest.spec.skip ?? []
    const active = numbers.filter((number) => !skipped.includes(number))
    const skipFor = (kept: readonly number[]): number[] => [...skipped, ...active.filter((number) => !kept.includes(number))]
    await shrink(active, (kept) => stillFails({ ...smallest.spec, skip: skipFor(kept).sort((a, b) => a - b) }), { trialsMax })
  }
  const { injected = [], requests = [] } = smallest.result
  const faults = injected.map((_, index) => index + 1).filter((number) => !requests.includes(number))
  await skipSome(faults, triesMax)
  await skipSome(requests, 4 * triesMax)
  const schedule = smallest.spec.schedule ?? smallest.result.deviations
  if (schedule !== '')
    await shrink(schedule.split(','), (some) => stillFails({ ...smallest.spec, schedule: some.join(',') }), { trialsMax: triesMax })
  return { ...smallest, tries }
}

/** An exception or a crash has no symptom. Its first line stands for it, without the numbers and the lists of values. */
function kindOf({ symptom, message }: RunResult): string {
  const [line = ''] = message.split('\n')
  return symptom ?? line.replace(/\[.*\]|\{.*\}/g, '').replace(/[\w-]+/g, (word) => (/\d/.test(word) ? 'N' : word))
}
