/**
 * Shrinks a plan that failed on a live cluster. Unlike a simulation, a run can leave damage that fails every later one. So a run without
 * faults must pass first, and on a reused cluster again after each run that did not pass.
 */
import { messageOf } from '../base/errors.js'
import { injectionsOf } from './application.js'
import { problemOf, symptomsOf } from './confirmation.js'
import type { Plan, Step } from './plan/plan.js'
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
  /** The symptom to keep, if only one has been confirmed. */
  readonly symptom?: string | undefined
  /** Called with each smaller plan that fails. */
  readonly onSmaller?: (plan: Plan) => Promise<void>
  /** No run starts once this returns true. */
  readonly isOutOfTime?: (() => boolean) | undefined
}

export interface Shrunk {
  /** The smallest plan that failed with the symptom. */
  readonly plan: Plan
  /** Identifies the check that failed. */
  readonly symptom: string
  /** The number of runs that shrinking made. */
  readonly runs: number
  /** Why shrinking ended early. Without it, removing any one of several steps made the symptom go away in one run. */
  readonly stopped?: string
  /** Whether it stopped because a run without faults showed damage. */
  readonly isDamaged?: boolean
  /** For a simulated run: the `troupe sim` command that replays the smallest one. */
  readonly replay?: string
}

/** A fault is not halved to less than a second. */
const shortMs = 2_000

/** `failed` must have the outcome 'failed'. Never rejects. */
export async function shrinkLive(failed: ChaosResult, options: LiveShrinkOptions): Promise<Shrunk> {
  const { run, isFresh, runsMax, signal, isOutOfTime, onSmaller, symptom = worstSymptomOf(failed) } = options
  let isDamaged = false
  let plan = failed.plan
  let runs = 0
  let undecided = 0
  let needsControl = true
  const counted = async (candidate: Plan): Promise<ChaosResult> => {
    if (runs === runsMax) throw new Error(`the budget of ${runsMax} runs is used up, so fewer steps may do`)
    if (isOutOfTime?.()) throw new Error('the time budget is used up, so fewer steps may do')
    if (!signal.aborted) runs++
    const result = signal.aborted ? undefined : await run(candidate)
    if (!result || signal.aborted)
      throw new Error(isOutOfTime?.() ? 'the time budget is used up, so fewer steps may do' : 'it was interrupted')
    return result
  }
  const control = async (): Promise<void> => {
    const problem = needsControl && problemOf(await counted({ ...plan, steps: [] }), failed)
    needsControl = false
    if (!problem) return
    isDamaged = problem.isDamage
    if (!isDamaged)
      throw new Error(`a run without faults had no result (${problem.message}), so a smaller plan that fails would prove nothing`)
    const cause = isFresh ? 'The faults may not be the cause' : 'Either an earlier run left damage, or the faults are not the cause'
    throw new Error(
      `a run without faults does not pass either (${problem.message}). ${cause}, so a smaller plan that fails would prove nothing`,
    )
  }
  const stillFails = async (candidate: Plan): Promise<boolean> => {
    await control()
    const result = await counted(candidate)
    const { outcome } = result.verdict
    needsControl = !isFresh && outcome !== 'passed'
    if (outcome === 'passed') return false
    // Such a run does not show that the removed steps are needed.
    if (outcome !== 'failed') undecided++
    const isSame = symptomsOf(result).includes(symptom) && (hasLoss(result) || !hasLoss(failed))
    if (!isSame) return false
    plan = candidate
    await onSmaller?.(plan)
    return true
  }
  try {
    await control()
    for (const steps of suspectedSteps(failed)) if (await stillFails({ ...plan, steps })) break
    await shrinkPlan(plan, stillFails, Number.POSITIVE_INFINITY, shortMs)
    if (undecided > 0 && plan.steps.length > 1)
      throw new Error(`${undecided} of the runs were inconclusive or aborted, so fewer steps may do`)
    return { plan, symptom, runs }
  } catch (error) {
    return { plan, symptom, runs, stopped: messageOf(error), isDamaged }
  }
}

const hasLoss = ({ clients = [] }: ChaosResult): boolean => clients.some(({ loss }) => loss)

/** Wrong data matters more than the failed probes that often come with it. */
function worstSymptomOf(failed: ChaosResult): string {
  const { clients = [], statements } = failed
  const client = clients.find(({ loss }) => loss) ?? clients.find(({ anomaly }) => anomaly)
  const ofClient = statements.find(({ kind, subject, symptom }) => symptom && kind === 'client' && subject === client?.name)
  return ofClient?.symptom ?? symptomsOf(failed)[0] ?? ''
}

/**
 * The sets of steps to try first: those under which the first lost write was made, and then those of the last. If no fault was in force, it
 * is the next one, because a crash loses what was written before it.
 */
function suspectedSteps(failed: ChaosResult): Step[][] {
  const { application, lengthMs, plan } = failed
  const slots = application?.sources.find(({ writes }) => writes)?.writes
  if (!slots) return []
  const injections = injectionsOf(failed)
  const slotMs = lengthMs / slots.length
  const sets = [slots.findIndex(({ lost }) => lost > 0), slots.findLastIndex(({ lost }) => lost > 0)].map((slot) => {
    const later = injections.filter(({ toMs }) => toMs >= slot * slotMs)
    const untilMs = Math.max(slot * slotMs, later[0]?.beganMs ?? 0) + slotMs
    return plan.steps.filter(({ name }) => later.some(({ step, beganMs }) => step === name && beganMs < untilMs))
  })
  const distinct = new Map(sets.map((steps) => [steps.map(({ name }) => name).join(), steps]))
  return [...distinct.values()].filter(({ length }) => length > 0 && length < plan.steps.length)
}
