/** `troupe sim`: runs one seed, many seeds, every fault injection point (directed) or every interleaving (exhaustive). */

import { setMaxListeners } from 'node:events'
import { constants } from 'node:os'
import { dirname } from 'node:path'
import { CodedError } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { type Outcome, unmeasured } from '../../base/obligations.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { troupeVersion } from '../../base/version.js'
import type { Coverage } from '../../cluster/sim/coverage.js'
import type { CheckedScenario, RunSpec } from '../../cluster/sim/run.js'
import type { Scenario } from '../../cluster/sim/scenarios/scenario.js'
import { seedAt } from '../../cluster/sim/seeds.js'
import { DirectedTally, hasCrashed, hasFailed, Tally } from '../../cluster/sim/tally.js'
import { parsePlanText } from '../../faults/plan/parse-plan.js'
import { formatPlan, type Plan } from '../../faults/plan/plan.js'
import { inPlanFile } from '../../faults/plan/plan-reader.js'
import { blockLines } from '../../faults/verdicts/report/text.js'
import { writeText } from '../../kernel/trace/drivers/save.js'
import { readTextFile } from '../../kubernetes/client/drivers/user-file.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { printJson, table } from '../output.js'
import { withManifests } from './plan-manifests.js'
import { createRunLog, type LogForm, type RunLog } from './sim-log.js'
import { type CompletedRun, describeCoverage, remarkBlocks, show, showAssessment } from './sim-show.js'
import { sweep } from './sim-sweep.js'

export interface SimOptions {
  readonly seed: string
  readonly seeds?: number
  readonly scenario?: string
  /** Path of a user's scenario module. */
  readonly scenarioFile?: string
  readonly strategy: string
  readonly target?: readonly string[]
  readonly points?: number
  readonly orders?: number
  readonly depth?: number
  readonly states?: number
  readonly skipFaults?: readonly number[]
  /** A file path, or true for stdout. */
  readonly coverage?: string | true
  readonly schedule?: string
  /** A file path, or JSON text. */
  readonly plan?: string
  readonly mutant?: readonly string[]
  readonly untilFail?: boolean
  readonly shrink?: boolean
  readonly json?: boolean
  readonly verbose?: boolean
  /** Print the log before the verdict. Only for a single run. */
  readonly log?: LogForm
}

export function sim(options: SimOptions): Promise<number> {
  process.on('exit', exitedEarly)
  return search(options).finally(() => process.off('exit', exitedEarly))
}

/** A scenario runs in this process, so its process.exit(0) would look like a pass. */
function exitedEarly(code: number): void {
  if (code !== exitCodes.ok) return
  process.stderr.write('The process exited before the simulation had a result. Does the scenario call process.exit()?\n')
  process.exitCode = exitCodes.failed
}

async function search(options: SimOptions): Promise<number> {
  // An actor's stop signal has many listeners, and here all actors are in one thread.
  setMaxListeners(0)
  checkOptions(options)
  const { checkerOf, checkSpec } = await import('../../cluster/sim/run.js')
  const plan = await planOf(options.plan)
  const own =
    options.scenarioFile === undefined
      ? undefined
      : await (await import('../../library/tasks/drivers/scenario-file.js')).loadScenario(options.scenarioFile)
  const spec = specOf(options, 0, plan)
  const scenario = checkSpec(spec, own)
  if (options.strategy === 'directed') return directed(options, spec, own)
  const checker = checkerOf(scenario)
  if (options.strategy === 'exhaustive')
    return checker ? exhaustModel(options, spec, scenario, checker) : exhaustive(options, spec, scenario)
  const { seeds, untilFail = false, json = false, verbose = false } = options
  if ((seeds ?? 1) === 1 && !untilFail) {
    const log = options.log && createRunLog(options.log, (await import('../../cluster/sim/simulation.js')).epochMs)
    const completed = await runOnThisThread(spec, own, verbose, log)
    if (log) process.stdout.write(log.text())
    show(completed, options)
    await reportCoverage(options, completed.result.coverage)
    return finish(
      [completed],
      options,
      own,
      completed.result,
      () => json || showAssessment(completed.result, options, `seed ${completed.result.seed}`),
    )
  }
  const specs = function* () {
    for (let n = 0; seeds === undefined || n < seeds; n++) yield specOf(options, n, plan)
  }
  const tally = new Tally()
  const printRun = runPrinter(options)
  const { failed, coverage, interrupted, summary, speed } = await sweep({
    specs: specs(),
    ...(seeds === undefined ? {} : { of: seeds }),
    what: 'seeds',
    untilFail,
    onRun(completed) {
      tally.add('seeds', completed.result)
      printRun(completed)
    },
  })
  await reportCoverage(options, coverage)
  const assessment = tally.assess(interrupted ? [interruption] : [])
  return finish(failed, options, own, { ...assessment, interrupted }, () => showAssessment(assessment, options, summary, speed))
}

/** Returns the function that prints the runs of one sweep. Of the runs that are inconclusive for the same reasons, the text has the first. */
function runPrinter(options: SimOptions): (completed: CompletedRun) => void {
  const reasonsShown = new Set<string>()
  return (completed) => {
    const { result } = completed
    const reasons = String(result.unchecked)
    const hasNewReason = result.outcome === 'inconclusive' && !reasonsShown.has(reasons)
    if (hasNewReason) reasonsShown.add(reasons)
    const isNotable = hasFailed(result) || hasCrashed(result) || hasNewReason || result.warnings
    if (options.json || options.verbose || isNotable) show(completed, options)
  }
}

const interruption = unmeasured('the rest of the search, which was interrupted')

function refuse(option: string, why: string): never {
  throw new CodedError('InvalidOption', `Cannot use --${option}: ${why}`, { details: { option } })
}

/** Rejects options that conflict or would have no effect. */
function checkOptions({
  strategy,
  scenario,
  scenarioFile,
  target,
  points,
  orders,
  depth,
  states,
  seeds,
  untilFail,
  coverage,
  log,
  plan,
}: SimOptions): void {
  if (log !== undefined && ((seeds ?? 1) !== 1 || untilFail || strategy === 'directed' || strategy === 'exhaustive'))
    refuse('log', 'it requires a single run')
  // The plan would replace the fault of every point.
  if (strategy === 'directed' && plan !== undefined) refuse('plan', '--strategy directed chooses the faults itself')
  if (scenario !== undefined && scenarioFile !== undefined) refuse('scenario-file', 'it conflicts with --scenario')
  const isDirected = strategy.startsWith('directed')
  if (target && !isDirected) refuse('target', 'it requires --strategy directed')
  if (points !== undefined && strategy !== 'directed') refuse('points', 'it requires --strategy directed')
  if (seeds === 0) refuse('seeds', 'it must be at least 1')
  if (points === 0) refuse('points', 'it must be at least 1')
  if ((orders ?? depth) !== undefined && strategy !== 'exhaustive')
    refuse(orders === undefined ? 'depth' : 'orders', 'it requires --strategy exhaustive')
  if (states !== undefined && (strategy !== 'exhaustive' || states === 0))
    refuse('states', 'it requires --strategy exhaustive, and must be at least 1')
  if (orders === 0 || depth === 0) refuse(orders === 0 ? 'orders' : 'depth', 'it must be at least 1')
  if (strategy === 'exhaustive' && coverage !== undefined) refuse('coverage', '--strategy exhaustive does not collect coverage')
  if ((strategy === 'directed' || strategy === 'exhaustive') && (seeds !== undefined || (untilFail && strategy === 'exhaustive')))
    refuse(seeds === undefined ? 'until-fail' : 'seeds', `--strategy ${strategy} explores a single seed`)
}

/** `text` is a file path or JSON. */
export async function planOf(text: string | undefined): Promise<Plan | undefined> {
  if (text === undefined) return undefined
  if (text.trimStart().startsWith('{')) return withManifests(parsePlanText(text), '.')
  const plan = inPlanFile(text, () => parsePlanText(readTextFile(text, { role: 'the plan' })))
  return withManifests(plan, dirname(text))
}

function specOf(options: SimOptions, number: number, plan: Plan | undefined): RunSpec {
  const { seed, scenario, scenarioFile, strategy, schedule, mutant, target, coverage, skipFaults } = options
  return {
    seed: seedAt(seed, number),
    scenario,
    scenarioFile,
    strategy,
    schedule,
    plan,
    mutants: mutant,
    targets: target,
    skip: skipFaults,
    coverage: coverage === undefined ? undefined : true,
  }
}

/** Runs on this thread, so that the log can be printed as it is written. */
async function runOnThisThread(spec: RunSpec, scenario: Scenario | undefined, verbose: boolean, kept?: RunLog): Promise<CompletedRun> {
  const { executeRun } = await import('../../cluster/sim/run.js')
  const log = (record: LogRecord): void => {
    kept?.onLog(record)
    const { at, level, actor, message, fields } = record
    if (verbose) process.stderr.write(`${at} ${level} ${actor} ${message} ${fields ? JSON.stringify(fields) : ''}\n`)
  }
  return {
    spec,
    result: await executeRun(spec, {
      turn: nextTurn,
      scenario,
      ...(verbose || kept ? { onLog: log } : {}),
      ...(kept ? { trace: kept.trace } : {}),
    }),
  }
}

/** Enough for one point of each kind in a busy cluster. It takes a few minutes on two cores. */
const pointsDefault = 250

/** One run for each fault injection point, up to --points. The most informative points come first. */
async function directed(options: SimOptions, spec: RunSpec, own: Scenario | undefined): Promise<number> {
  const { directedPoints } = await import('../../cluster/sim/run.js')
  const { verbose, untilFail = false, points: most = pointsDefault } = options
  const prepared = await directedPoints(spec, { turn: nextTurn, scenario: own })
  const all = prepared.points
  const points = all.slice(0, most)
  const kinds = new Set(all.map(({ kind }) => kind)).size
  const rest = points.length < all.length ? ` of ${kinds} kinds; running ${points.length} (use --points ${all.length} to run all)` : ''
  process.stderr.write(`Found ${all.length} points at which to inject a fault${rest}\n`)
  const tally = new DirectedTally(prepared)
  const printRun = runPrinter(options)
  const { failed, coverage, interrupted, summary, speed } = await sweep({
    specs: points.map(({ number }) => ({ ...spec, strategy: `directed:${number}` })),
    of: points.length,
    what: 'points',
    untilFail,
    onRun(completed) {
      tally.add('points', completed.result)
      printRun(completed)
    },
  })
  const rows = [...tally.groups].map(([group, count]) => [
    group.replace(/ points$/, ''),
    `${count.runs}`,
    `${count.failed}`,
    `${count.inconclusive}`,
  ])
  if (verbose) process.stderr.write(`${table(['PATTERN', 'POINTS', 'FAILED', 'NOT TRIGGERED'], rows)}\n`)
  await reportCoverage(options, coverage)
  const assessment = tally.assess(interrupted ? [interruption] : [])
  return finish(failed, options, own, { ...assessment, interrupted }, () => showAssessment(assessment, options, summary, speed))
}

/** Visits every state of a system that declares its faults. */
async function exhaustModel(options: SimOptions, spec: RunSpec, scenario: Scenario, checker: CheckedScenario['checker']): Promise<number> {
  const { json = false, depth, states } = options
  if (options.orders !== undefined) refuse('orders', 'the model checker counts states; use --states')
  const { outcome, checked, notChecked, summary, covered, counterexample } = await checker.exhaust(
    spec,
    { depth, states },
    { turn: nextTurn },
  )
  if (counterexample)
    show(await runOnThisThread({ ...spec, strategy: 'random', schedule: counterexample.schedule }, scenario, false), options)
  else if (json) printJson({ outcome, checked, notChecked, summary, covered, troupeVersion })
  if (!json) showAssessment({ outcome, checked, notChecked }, { ...options, shrink: true }, summary)
  return exitCodeByOutcome[outcome]
}

/** One run for each interleaving of a small scenario. */
async function exhaustive(options: SimOptions, spec: RunSpec, scenario: Scenario): Promise<number> {
  const { exhaust } = await import('../../cluster/sim/exhaustive.js')
  const { json = false, orders: ordersMax, depth = 12 } = options
  if (options.states !== undefined) refuse('states', 'it requires a system that sets `faults`')
  if (spec.skip) refuse('skip-faults', 'with --strategy exhaustive it requires a system that sets `faults`')
  const { failed, ...found } = await exhaust(
    { scenario, seed: spec.seed, mutants: spec.mutants, depth: options.depth, ordersMax },
    { turn: nextTurn },
  )
  const { orders, complete, cutShort } = found
  const whole = cutShort ? `the first ${depth} scheduling decisions` : 'the whole run'
  const summary = `${orders} interleavings, a ${complete ? 'complete' : 'partial'} search of ${whole}`
  const showOutcome = (): unknown => json || showAssessment(found, options, summary)
  if (!failed) {
    const remarks = blockLines(remarkBlocks({ ...found, unchecked: [] }), '', {})
    for (const line of json ? [JSON.stringify(found)] : remarks) process.stdout.write(`${line}\n`)
    if (scenario.skippable)
      process.stderr.write(
        'Only events within 5 ms of each other were reordered. Set `faults` in the system to search all orders and faults.\n',
      )
    showOutcome()
    return exitCodeByOutcome[found.outcome]
  }
  // Run the failure again exactly as the printed replay command would.
  const { planWithoutFaults } = await import('../../cluster/sim/exhaustive.js')
  const completed = await runOnThisThread(
    { ...spec, strategy: 'random', schedule: failed.schedule, plan: planWithoutFaults(spec.seed) },
    scenario,
    false,
  )
  if (!hasFailed(completed.result))
    throw new CodedError(
      'NotDeterministic',
      `An interleaving failed, but its replay passed. Check for real timers, I/O, Date.now(), Math.random() or state in module variables.\n${failed.result.message}`,
    )
  show(completed, options)
  return finish([completed], options, scenario, found, showOutcome)
}

/** Returns the exit code. With --shrink, it minimizes the first failure before it shows the outcome. */
async function finish(
  completed: readonly CompletedRun[],
  options: SimOptions,
  own: Scenario | undefined,
  { interrupted = false, outcome }: { readonly interrupted?: boolean; readonly outcome: Outcome },
  showOutcome: () => unknown,
): Promise<number> {
  const first = completed.find(({ result }) => hasFailed(result))
  if (first && options.shrink) await showShrunk(first, own, options)
  showOutcome()
  return !first && interrupted ? 128 + constants.signals.SIGINT : exitCodeByOutcome[outcome]
}

async function showShrunk(first: CompletedRun, own: Scenario | undefined, options: SimOptions): Promise<void> {
  const { minimize } = await import('../../finders/minimize.js')
  const checker = (await import('../../cluster/sim/run.js')).checkerOf(own)
  const run = async (spec: RunSpec) => (await runOnThisThread(spec, own, false)).result
  const byChecker = async ({ schedule, tries }: { readonly schedule: string; readonly tries: number }) => {
    const spec = { ...first.spec, schedule }
    return { spec, result: await run(spec), tries }
  }
  const { spec, result, tries } = checker
    ? await byChecker(await checker.shrink(first.spec, { turn: nextTurn }))
    : await minimize(first.spec, first.result, run)
  if (tries === 0) {
    process.stderr.write('Nothing to shrink: the run has no faults or scheduling decisions that could be removed\n')
    return
  }
  process.stderr.write(`Smallest failing run after ${tries} attempts:\n`)
  show({ spec, result }, options)
  if (result.plan && !options.json) process.stdout.write(`${formatPlan(result.plan)}\n`)
}

async function reportCoverage({ coverage: where }: SimOptions, coverage: Coverage | undefined): Promise<void> {
  if (where === undefined || !coverage) return
  if (where === true) {
    process.stdout.write(`${describeCoverage(coverage)}\n`)
    return
  }
  await writeText(where, `${JSON.stringify(coverage, null, 2)}\n`)
}
