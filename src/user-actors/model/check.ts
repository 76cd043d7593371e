/** Searches a system for a failing run, at random or exhaustively, and shrinks it. */
import type { SystemDefinition } from '../types.js'
import { type ExploreOptions, explore } from './explore.js'
import { choicesTo, idsTo, type ModelOptions, type Position, withModel } from './model.js'
import { confirm } from './play.js'
import { type Budget, type CheckResult, type Covered, faultKinds } from './protocol.js'
import { runAtRandom } from './random.js'
import { complete, follow, parseSchedule } from './runs.js'
import { faultCount, shrinkRun } from './shrink.js'

export interface CheckOptions extends Pick<ModelOptions, 'turn' | 'signal' | 'rejectionScope'> {
  /** The number of random runs. Default 3000. */
  readonly seeds?: number | undefined
  /** Schedules to try first. Their steps that the system does not offer are skipped. */
  readonly schedules?: readonly string[] | undefined
  /** Called with the number of runs so far. */
  readonly onProgress?: ((runs: number) => void) | undefined
}

const seedsDefault = 3_000

const counted = (count: number, one: string, many = `${one}s`): string => `${count} ${count === 1 ? one : many}`

const singular = { drops: 'drop', duplicates: 'duplicate', reorders: 'reorder', delays: 'delay', partitions: 'partition', crashes: 'crash' }

function describeBudget(budget: Partial<Budget> = {}): string {
  const parts = faultKinds.flatMap((kind) => (budget[kind] ? [counted(budget[kind], singular[kind], kind)] : []))
  return parts.length === 0 ? 'no faults' : `up to ${parts.join(', ')}`
}

const describeSize = (position: Position): string => `${counted(position.steps, 'step')} and ${counted(faultCount(position), 'fault')}`

export async function checkModel(definition: SystemDefinition, options: CheckOptions): Promise<CheckResult> {
  const { seeds = seedsDefault, schedules = [], onProgress, ...environment } = options
  let [runs, inconclusive, withFaults, reason] = [0, 0, 0, '']
  // The default order comes first, because a failure there is the easiest to understand.
  for (const schedule of [...schedules, '', ...Array.from({ length: seeds }, (_, i) => i + 1)]) {
    const own = { ...environment, seed: typeof schedule === 'number' ? String(schedule) : '1' }
    const position = await withModel(definition, own, async (model) => {
      const start = await model.start()
      const run = await (typeof schedule === 'number'
        ? runAtRandom(model, start, own.seed)
        : complete(model, await follow(model, start, parseSchedule(schedule), true)))
      return run.verdict?.outcome === 'failed' ? (await shrinkRun(model, run)).position : run
    })
    runs++
    onProgress?.(runs)
    if (position.verdict?.outcome === 'failed') {
      const summary = `Run ${runs} failed. Shrunk, it has ${describeSize(position)}.`
      return { outcome: 'failed', summary, runs, counterexample: await confirm(definition, own, idsTo(position)) }
    }
    if (choicesTo(position).some(({ cost, cut }) => cost || cut)) withFaults++
    if (position.verdict?.outcome !== 'inconclusive') continue
    reason ||= position.verdict.message
    // Each of these takes as long as hundreds of ordinary runs.
    if (++inconclusive === runs && runs >= 10) break
  }
  const sample = `${counted(runs, 'run')} with ${describeBudget(definition.faults)}${faultKinds.some((kind) => definition.faults?.[kind]) ? `; ${withFaults} had a fault` : ''}`
  if (inconclusive > 0)
    return { outcome: 'inconclusive', summary: `No failure in ${sample}. ${inconclusive} were inconclusive: ${reason}`, runs }
  return { outcome: 'passed', summary: `No failure in ${sample}. Random runs are a sample, not a proof.`, runs }
}

/** Searches every run within the budget and the bounds. */
export async function exhaustModel(
  definition: SystemDefinition,
  options: ModelOptions & ExploreOptions,
): Promise<CheckResult & { covered: Covered }> {
  const merge = definition.completeState === true
  const { failed, inconclusive, ...covered } = await withModel(definition, { ...options, merge }, (model) => explore(model, options))
  const { states, transitions, skipped, runs, depth, limit } = covered
  const visited = `Visited ${counted(states, 'state')} and ${counted(transitions, 'transition')}; partial-order reduction skipped ${skipped} more`
  if (failed) {
    const { position } = await withModel(definition, options, async (model) =>
      shrinkRun(
        model,
        await follow(model, await model.start(), parseSchedule((await confirm(definition, options, failed)).schedule), false),
      ),
    )
    const summary = `${visited}. A run failed. Shrunk, it has ${describeSize(position)}.`
    return { outcome: 'failed', summary, runs, covered, counterexample: await confirm(definition, options, idsTo(position)) }
  }
  const scope = `${limit ? `the first ${counted(depth, 'step')} of every run` : 'every run'} with ${describeBudget(definition.faults)}`
  const isUnfinished = runs === 0 && (!definition.invariants || definition.eventually || definition.linearizable)
  const notes = [
    `${visited}. No failure in ${scope}, with the random numbers of seed ${options.seed}.`,
    ...(limit === 'states' ? ['The search stopped at its limit of states.'] : []),
    ...(limit && runs === 0 ? ['No run reached its end, so only the invariants were checked.'] : []),
    ...(merge ? ['States with equal stored and exposed values were merged (completeState).'] : []),
    ...(inconclusive ? [`Some runs were inconclusive: ${inconclusive.message}`] : []),
  ]
  return {
    outcome: limit === 'states' || inconclusive || isUnfinished ? 'inconclusive' : 'passed',
    summary: notes.join(' '),
    runs,
    covered,
  }
}
