/** Reduces a finding to the fewest faults, and then the fewest changes, that still show its symptoms. */
import { shrink } from '../../../base/shrink.js'
import { pointsOf } from '../faults/catalog.js'
import type { Candidate } from '../faults/fault.js'
import type { Evidence, HuntPlan } from '../types.js'
import { Baseline } from './baseline.js'
import { findingId, releasedId } from './finding-id.js'
import { withoutChanges } from './plans.js'
import { planOfAll, separator } from './random.js'
import { isReferenceFailure, Runner } from './runner.js'

const trialsMax = 12

export interface Shrunk {
  readonly plan: HuntPlan
  readonly evidence: Evidence
}

/** Undefined if nothing could be left out. No trial begins once `isOver()`. */
export async function shrinkFinding(
  runner: Runner,
  plan: HuntPlan,
  ids: readonly (string | undefined)[],
  isOver: () => boolean,
): Promise<Shrunk | undefined> {
  let smallest: Shrunk | undefined
  async function stillFails(against: Runner, candidate: HuntPlan): Promise<boolean> {
    const run = await against.attempt(candidate, { isPatient: true })
    const isSame = [findingId, releasedId].some((idOf) => ids.includes(idOf(plan, against.baseline.symptoms(run))))
    if (run.faultOffset === undefined || run.doubt || !isSame) return false
    smallest = { plan: candidate, evidence: against.baseline.evidence(run) }
    return true
  }

  const descriptions = plan.description.split(separator)
  const all = pointsOf(plan).map((point, i): Candidate => ({ point, description: descriptions[i] ?? point.fault }))
  await shrink(all, async ([first, ...more]) => first !== undefined && !isOver() && stillFails(runner, planOfAll([first, ...more])), {
    trialsMax,
  })

  const fewest = smallest?.plan ?? plan
  const { workload } = runner.testbed
  const count = 'steps' in workload ? workload.steps.filter(({ names }) => names).length : 0
  const needed = pointsOf(fewest).flatMap((point) => [point.change, ...('through' in point ? [point.through] : [])])
  const optional = Array.from({ length: count }, (_, i) => i + 1).filter((change) => !needed.includes(change))
  async function failsWith(kept: readonly number[]): Promise<boolean> {
    const omitChanges = optional.filter((change) => !kept.includes(change))
    const shorter = isOver() ? undefined : await learnWithout(runner, omitChanges)
    return shorter !== undefined && stillFails(shorter, { ...fewest, omitChanges })
  }
  await shrink(optional, failsWith, { trialsMax })
  return smallest
}

/** Undefined if the remaining changes do not work. Two runs tell generated names from fixed ones. */
async function learnWithout({ testbed, baseline }: Runner, omitted: readonly number[]): Promise<Runner | undefined> {
  // A wait that depended on an omitted change would last for the whole timeout.
  const longestMs = Math.max(...baseline.references.map(({ workload }) => workload.longestStepMs))
  const workload = withoutChanges(testbed.workload, omitted)
  const timeoutMs = Math.min(testbed.settings.timeoutMs, 3 * longestMs + testbed.settings.recoveryMs + 2_000)
  const hasty =
    'steps' in workload
      ? { ...workload, steps: workload.steps.map((step) => ({ ...step, options: { ...step.options, timeoutMs } })) }
      : workload
  const shorter = new Runner({ ...testbed, workload: hasty }, new Baseline(testbed, baseline))
  try {
    shorter.baseline.add(await shorter.record())
    shorter.baseline.add(await shorter.record())
    return shorter
  } catch (error) {
    if (isReferenceFailure(error)) return undefined
    throw error
  }
}
