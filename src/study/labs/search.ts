/** Runs the search that a lab's test asks for, and counts the messages of its runs. */
import { type CheckOptions, checkModel } from '../user-actors/model/check.js'
import { isBetweenActors } from '../user-actors/model/choices.js'
import { type Position, pathTo, withModel } from '../user-actors/model/model.js'
import type { CheckResult } from '../user-actors/model/protocol.js'
import { runAtRandom } from '../user-actors/model/random.js'
import { complete } from '../user-actors/model/runs.js'
import type { SystemDefinition } from '../user-actors/types.js'
import { SystematicSearch } from './systematic.js'
import type { LabTest, SystematicBounds } from './types.js'

/** The messages that the actors sent each other in one run. */
export interface MessageCounts {
  /** The count for a run in the default order, with no faults but the scenario's own. */
  readonly faultFree: number
  /** `mean` and `max` cover the fault-free run and the random runs. */
  readonly mean: number
  readonly max: number
}

/** The result of one test, with its whole failing run. */
export interface TestResult extends Pick<CheckResult, 'outcome' | 'summary' | 'counterexample'> {
  readonly messages?: MessageCounts
  /** What the test's adversary could not do to this solution. */
  readonly skipped?: readonly string[]
}

type TypedRunner = (...args: [...Parameters<typeof runAtRandom>, skipped: Set<string>]) => Promise<Position>

function messagesIn(end: Position): number {
  let count = 0
  for (const { events } of pathTo(end)) for (const event of events) if (event.type === 'sent' && isBetweenActors(event.message)) count++
  return count
}

export async function search(system: SystemDefinition, test: LabTest, options: CheckOptions): Promise<TestResult> {
  const { seeds, systematic } = test
  const counts: number[] = []
  const skipped = new Set<string>()
  const runner: typeof runAtRandom = async (...args) => {
    const end = await ((test.runner ?? runAtRandom) as TypedRunner)(...args, skipped)
    counts.push(messagesIn(end))
    return end
  }
  const result = await (systematic
    ? checkSystematically(system, systematic, { ...options, seeds })
    : checkModel(system, { ...options, seeds, runner }))
  const faultFree = await withModel(system, { ...options, seed: '1' }, async (model) =>
    messagesIn(await complete(model, await model.start())),
  )
  const mean = Math.round(counts.reduce((sum, count) => sum + count, faultFree) / (counts.length + 1))
  const scope = skipped.size > 0 ? `No failure in the runs that were possible. Not checked: ${[...skipped].join('; ')}.` : test.scope
  const summary = result.outcome === 'passed' ? (scope ?? result.summary) : result.summary
  const max = counts.reduce((most, count) => Math.max(most, count), faultFree)
  return { ...result, summary, messages: { faultFree, mean, max }, ...(skipped.size > 0 && { skipped: [...skipped] }) }
}

async function checkSystematically(system: SystemDefinition, bounds: SystematicBounds, options: CheckOptions): Promise<TestResult> {
  const { onProgress, ...others } = options
  let schedules = 0
  let covered = bounds.deviations
  const onSchedule = (): void => {
    schedules++
    onProgress?.(schedules)
  }
  const runner: typeof runAtRandom = async (model, start) => {
    const { end, deviations } = await new SystematicSearch(model, onSchedule).run(start, bounds)
    covered = Math.min(covered, deviations)
    return end
  }
  const describeScope = (): string => `No failure in ${schedules} schedules: ${describeCoverage(covered, bounds)}.`
  const result = await checkModel(system, { ...others, runner, describeScope })
  if (!result.counterexample || schedules === 0) return result
  return { ...result, summary: `Schedule ${schedules} failed. The run shown has ${result.counterexample.steps.length} steps.` }
}

function describeCoverage(covered: number, { deviations }: SystematicBounds): string {
  const all = `all with up to ${covered} ${covered === 1 ? 'deviation' : 'deviations'} from the default order`
  if (covered === deviations) return all
  const some = covered === 0 ? 'some with 1 deviation from the default order' : `${all}, and some with ${covered + 1}`
  return `${some}. The search stopped at a limit`
}
