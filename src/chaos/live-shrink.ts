/**
 * Shrinks a plan that failed on a live cluster. Unlike a simulation, a run can leave damage that fails every later one. So a run without
 * faults must pass first, and on a reused cluster again after each run that did not pass.
 */
import { messageOf } from '../base/errors.js'
import type { Plan } from './plan/plan.js'
import { shrinkPlan } from './plan/random-plan.js'
import type { ChaosResult } from './result.js'

export interface LiveShrinkOptions {
  /** Runs a plan. A rejection ends the shrinking. */
  readonly run: (plan: Plan) => Promise<ChaosResult>
  /** Whether each run gets a new cluster. */
  readonly isFresh: boolean
  /** Includes the runs without faults. */
  readonly runsMax: number
  readonly signal: AbortSignal
  /** No run starts once this returns true. */
  readonly isOutOfTime?: (() => boolean) | undefined
}

export interface Shrunk {
  /** The smallest plan that failed with the symptom. */
  readonly plan: Plan
  readonly symptom: string
  readonly runs: number
  /** Why shrinking ended early. Without it, removing any one of several steps made the symptom go away in one run. */
  readonly stopped?: string
}

/** A fault is not halved to less than a second. */
const shortMs = 2_000

/** The symptoms of a run's failures. A cluster that runs a version before 0.3.0 reports none, so there the whole reason must repeat. */
export function symptomsOf({ verdict, statements }: ChaosResult): readonly string[] {
  if (verdict.outcome !== 'failed') return []
  return statements?.flatMap(({ symptom }) => symptom ?? []) ?? verdict.reasons
}

/** `failed` must have the outcome 'failed'. Never rejects. */
export async function shrinkLive(failed: ChaosResult, { run, isFresh, runsMax, signal, isOutOfTime }: LiveShrinkOptions): Promise<Shrunk> {
  const [symptom = ''] = symptomsOf(failed)
  let [plan, runs, undecided, needsControl] = [failed.plan, 0, 0, true]
  const counted = async (candidate: Plan): Promise<ChaosResult> => {
    if (runs === runsMax) throw new Error(`the budget of ${runsMax} runs is used up, so fewer steps may do`)
    if (isOutOfTime?.()) throw new Error('the time budget is used up, so fewer steps may do')
    if (!signal.aborted) runs++
    const result = signal.aborted ? undefined : await run(candidate)
    if (!result || signal.aborted) throw new Error('it was interrupted')
    return result
  }
  const control = async (): Promise<void> => {
    const problem = needsControl && problemOf(await counted({ ...plan, steps: [] }), failed)
    needsControl = false
    if (!problem) return
    const cause = isFresh ? 'The faults may not be the cause' : 'Either an earlier run left damage, or the faults are not the cause'
    throw new Error(`a run without faults does not pass either (${problem}). ${cause}, so a smaller plan that fails would prove nothing`)
  }
  const stillFails = async (candidate: Plan): Promise<boolean> => {
    await control()
    const result = await counted(candidate)
    const { outcome } = result.verdict
    needsControl = !isFresh && outcome !== 'passed'
    if (outcome === 'passed') return false
    // Such a run does not show that the removed steps are needed.
    if (outcome !== 'failed') undecided++
    const isSame = symptomsOf(result).includes(symptom)
    if (isSame) plan = candidate
    return isSame
  }
  try {
    await control()
    await shrinkPlan(failed.plan, stillFails, Number.POSITIVE_INFINITY, shortMs)
    if (undecided > 0 && plan.steps.length > 1)
      throw new Error(`${undecided} of the runs were inconclusive or aborted, so fewer steps may do`)
    return { plan, symptom, runs }
  } catch (error) {
    return { plan, symptom, runs, stopped: messageOf(error) }
  }
}

/** A workload that is already broken does not fail a run, so it is compared with the start of the first one. */
export function problemOf({ verdict, preexisting = [] }: ChaosResult, first: ChaosResult): string | undefined {
  if (verdict.outcome !== 'passed') return `${verdict.outcome}: ${verdict.reasons.at(-1)}`
  const known = first.preexisting ?? []
  return preexisting.length > known.length ? `broken at its start: ${preexisting.find((problem) => !known.includes(problem))}` : undefined
}
