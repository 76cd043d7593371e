/** Searches a system for a failing run, at random or exhaustively, and shrinks it. */
import { decide, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import type { SystemDefinition } from '../types.js'
import { Evidence } from './evidence.js'
import { type ExploreOptions, explore } from './exhaustive/explore.js'
import { checkIsolation, isolationLimit } from './isolation.js'
import { idsTo, type ModelOptions, type Position, withModel } from './model.js'
import { confirm, type PlayOptions, playModel } from './play.js'
import { type Budget, type CheckResult, type Covered, faultKinds, type ModelRun } from './protocol.js'
import { runAtRandom } from './random.js'
import { RunOn, timersLeft } from './run-on.js'
import { complete, follow, parseSchedule } from './runs.js'
import { faultCount, shrinkRun } from './shrink.js'

export interface CheckOptions
  extends Pick<ModelOptions, 'turn' | 'signal' | 'rejectionScope' | 'isOutOfTime' | 'shrinkWorkMax'>,
    Pick<PlayOptions, 'allSteps'> {
  /** The number of random runs. Default 3000, or fewer if the runs are long. */
  readonly seeds?: number | undefined
  /** Schedules to try first. Their steps that the system does not offer are skipped. */
  readonly schedules?: readonly string[] | undefined
  /** Makes the run of one seed, up to its verdict. Default: random choices. */
  readonly runner?: typeof runAtRandom | undefined
  /** A failing run with more steps is not shrunk. Default: no limit. */
  readonly shrinkStepsMax?: number | undefined
  /** Ends the search after this many inconclusive runs. Default: no limit. */
  readonly inconclusiveMax?: number | undefined
  /** States what the runner has covered, if that is not a random sample. */
  readonly describeScope?: (() => string) | undefined
  /** Called with the number of runs so far. */
  readonly onProgress?: ((runs: number) => void) | undefined
  /** Called when a run has failed, before it is shrunk. */
  readonly onFailure?: (() => void) | undefined
}

const seedsDefault = 3_000
/** Without `seeds`, a search also ends when it has reached both of these. */
const enough = { runs: 500, steps: 500_000 }
/** Checking isolation replays a run three times. It is done for the first runs, up to a number of steps, and then for a sample. */
const isolation = { runs: 30, steps: 3_000, oneIn: 40 }

const counted = (count: number, one: string, many = `${one}s`): string => `${count} ${count === 1 ? one : many}`

const singular = { drops: 'drop', duplicates: 'duplicate', reorders: 'reorder', delays: 'delay', partitions: 'partition', crashes: 'crash' }

function describeBudget(budget: Partial<Budget> = {}): string {
  const parts = faultKinds.flatMap((kind) => (budget[kind] ? [counted(budget[kind], singular[kind], kind)] : []))
  return parts.length === 0 ? 'no faults' : `up to ${parts.join(', ')}`
}

const describeSize = (position: Position): string => `${counted(position.steps, 'step')} and ${counted(faultCount(position), 'fault')}`

type Conclusion = Omit<CheckResult, 'runs' | 'covered'>

/** `scope` says what was searched. The summary adds what keeps it from passing, and any crash. */
function conclude(scope: string, evidence: Evidence, obligations: readonly Obligation[]): Conclusion {
  const { reasons, ...assessment } = decide([], obligations)
  const [crash] = evidence.crashes
  const notes = [
    ...(reasons.length > 0 ? [`Inconclusive: ${reasons.join('; ').replace(/\.$/, '')}.`] : []),
    ...(crash ? [`Undeclared crash of ${crash}. Set expectedCrashes to make that a failure.`] : []),
  ]
  return { ...assessment, summary: [scope, ...notes].join(' ') }
}

function failure(summary: string, evidence: Evidence, counterexample: ModelRun): Conclusion {
  const met = evidence.obligations().filter(({ measured }) => measured > 0)
  const { reasons: _, ...assessment } = decide([summary], [...met, outOfScope('The runs after the first failure')])
  return { ...assessment, summary, counterexample }
}

export async function checkModel(definition: SystemDefinition, options: CheckOptions): Promise<CheckResult> {
  const {
    seeds = seedsDefault,
    schedules = [],
    runner = runAtRandom,
    shrinkStepsMax = Number.POSITIVE_INFINITY,
    onProgress,
    onFailure,
    inconclusiveMax,
    describeScope,
    ...environment
  } = options
  const evidence = new Evidence(definition)
  const runOn = new RunOn()
  let runs = 0
  let steps = 0
  let inconclusive = 0
  let withFaults = 0
  let reason = ''
  let isCutShort = false
  // The default order comes first, because a failure there is the easiest to understand.
  for (const schedule of [...schedules, '', ...Array.from({ length: seeds }, (_, i) => i + 1)]) {
    const own = { ...environment, seed: typeof schedule === 'number' ? String(schedule) : '1' }
    const position = await withModel(definition, { ...own, evidence }, async (model) => {
      const start = await model.start()
      const end = await (typeof schedule === 'number'
        ? runner(model, start, own.seed)
        : complete(model, await follow(model, start, parseSchedule(schedule), true)))
      const run = await runOn.from(model, end, steps)
      if (run.verdict?.outcome === 'failed') {
        onFailure?.()
        return run.steps <= shrinkStepsMax ? (await shrinkRun(model, run)).position : run
      }
      if ((runs < isolation.runs && steps < isolation.steps) || runs % isolation.oneIn === 0) await checkIsolation(model, run)
      return run
    })
    runs++
    steps += position.steps
    if (position.verdict?.outcome === 'failed') {
      const isShrunk = position.steps <= shrinkStepsMax
      const it = !isShrunk ? 'It' : options.isOutOfTime?.() ? 'Shrunk until the time budget ended, it' : 'Shrunk, it'
      const run = await confirm(definition, { ...own, findsTurningPoint: isShrunk }, idsTo(position))
      return { ...failure(`Run ${runs} failed. ${it} has ${describeSize(position)}.`, evidence, run), runs }
    }
    onProgress?.(runs)
    if (position.world.refused) return { ...conclude(`Stopped in run ${runs}.`, evidence, [unmeasured(position.world.refused)]), runs }
    if (faultCount(position) > 0) withFaults++
    if (position.verdict?.outcome === 'inconclusive') {
      inconclusive++
      reason ||= position.verdict.message
    }
    // An inconclusive run can take as long as hundreds of ordinary ones.
    if ((inconclusive === runs && runs >= 10) || inconclusive === inconclusiveMax) break
    if (options.seeds === undefined && runs >= enough.runs && steps >= enough.steps) break
    isCutShort = schedule !== seeds && options.isOutOfTime?.() === true
    if (isCutShort) break
  }
  const sample = `${counted(runs, 'run')} with ${describeBudget(definition.faults)}${faultKinds.some((kind) => definition.faults?.[kind]) ? `; a fault was injected in ${withFaults} of them` : ''}`
  const obligations = [
    { measured: runs - inconclusive, needed: runs, met: sample, unmet: `In ${counted(inconclusive, 'run')}: ${reason}` },
    ...(isCutShort && runs < enough.runs ? [unmeasured(`A pass within a time budget needs ${enough.runs} runs`)] : []),
    ...evidence.obligations(),
    ...(runOn.leftTimers ? [timersLeft] : []),
    outOfScope('The runs outside the random sample'),
    isolationLimit(definition),
  ]
  const scope = `No failure in ${sample}. ${isCutShort ? 'The time budget ended the search. ' : ''}Random runs are a sample, not a proof.`
  return { ...conclude(describeScope?.() ?? scope, evidence, obligations), runs }
}

/** Replays one schedule, and continues it in the default order. Throws 'InvalidOption' if a step is not on offer. */
export async function replayModel(
  definition: SystemDefinition,
  options: PlayOptions,
): Promise<Pick<CheckResult, 'outcome' | 'summary' | 'counterexample'>> {
  const run = await playModel(definition, { ...options, complete: true, findsTurningPoint: true })
  const { outcome = 'inconclusive', message = '' } = run.verdict ?? {}
  const summary = `Replayed one run of ${counted(run.steps.length, 'step')}.`
  if (outcome === 'failed') return { outcome, summary, counterexample: run }
  return { outcome, summary: `${summary} ${message || 'No other run was checked.'}` }
}

/** The search computes each step of an actor once, so it could miss a variable that another actor changes later. */
async function sampleIsolation(definition: SystemDefinition, options: ModelOptions): Promise<void> {
  for (let run = 0, steps = 0; run < isolation.runs && steps < isolation.steps; run++)
    steps += await withModel(definition, options, async (model) => {
      const end = await runAtRandom(model, await model.start(), String(run))
      await checkIsolation(model, end)
      return end.steps
    })
}

/** Searches every run within the budget and the bounds. */
export async function exhaustModel(
  definition: SystemDefinition,
  options: ModelOptions & ExploreOptions,
): Promise<CheckResult & { covered: Covered }> {
  await sampleIsolation(definition, options)
  const merge = definition.completeState === true
  const evidence = new Evidence(definition)
  const { failed, inconclusive, leftTimers, interchangeable, ...covered } = await withModel(
    definition,
    { ...options, merge, evidence },
    (model) => explore(model, options),
  )
  const { states, transitions, skipped, runs, depth, limit } = covered
  const visited = `Visited ${counted(states, 'state')} and ${counted(transitions, 'transition')}; partial-order reduction skipped ${skipped} more`
  if (failed) {
    const ids = parseSchedule((await confirm(definition, options, failed)).schedule)
    const { position } = await withModel(definition, options, async (model) =>
      shrinkRun(model, await follow(model, await model.start(), ids, false)),
    )
    const summary = `${visited}. A run failed. Shrunk, it has ${describeSize(position)}.`
    return {
      ...failure(summary, evidence, await confirm(definition, { ...options, findsTurningPoint: true }, idsTo(position))),
      runs,
      covered,
    }
  }
  const acted = Object.fromEntries([...evidence.acted].map((kind) => [kind, definition.faults?.[kind]]))
  const whole = inconclusive ? 'the runs that could be checked' : 'every run'
  const scope = `${limit ? `the first ${counted(depth, 'step')} of ` : ''}${whole} with ${describeBudget(acted)}`
  const notes = [
    `${visited}. No failure in ${scope}, with the random numbers of seed ${options.seed}.`,
    ...(limit && runs === 0 ? ['No run reached its end, so only the invariants were checked.'] : []),
    ...interchangeable.map((names) => `Symmetry reduction treated ${names.join(', ')} as interchangeable where they acted alike.`),
    ...(merge ? ['States with equal stored and exposed values were merged (completeState).'] : []),
  ]
  const obligations = [
    ...(inconclusive ? [unmeasured(inconclusive.message)] : []),
    {
      measured: limit === 'states' ? 0 : states,
      met: `${counted(states, 'state')}: ${scope}`,
      unmet: 'The search stopped at its limit of states',
    },
    { measured: runs, unmet: 'No run reached its end', optional: Object.keys(definition.invariants ?? {}).length > 0 },
    ...evidence.obligations(),
    ...(limit ? [outOfScope(`The steps after the first ${depth}`)] : []),
    ...(leftTimers ? [timersLeft] : []),
    isolationLimit(definition),
  ]
  return { ...conclude(notes.join(' '), evidence, obligations), runs, covered }
}
