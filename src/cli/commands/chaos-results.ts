/** What `troupe chaos run` and `troupe chaos search` do with a result: they write the reports, and shrink a plan that failed. */

import { access, constants } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { defined } from '../../base/assert.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { shellOf } from '../../base/shell.js'
import { type LiveShrinkOptions, type Shrunk, shrinkLive } from '../../faults/live-shrink.js'
import { describeStep } from '../../faults/plan/describe-fault.js'
import { formatPlan, type Plan } from '../../faults/plan/plan.js'
import { reportJunit } from '../../faults/report/junit.js'
import type { ChaosResult } from '../../faults/result.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { historyFiles } from '../../faults/verdicts/histories/elle.js'
import { failedStartHtml } from '../../faults/verdicts/report/diagnostics.js'
import { formatSections } from '../../faults/verdicts/report/parts.js'
import type { PlanCluster } from '../../finders/chaos/plan-cluster.js'
import type { OpenSearch } from '../../finders/chaos/search.js'
import { shrinkRunsDefault } from '../../finders/chaos/settings.js'
import { type SearchSummary, searchHtml } from '../../finders/chaos/tries/report.js'
import { replayLine } from '../../finders/replay-line.js'
import { ifRewritable, writeText } from '../../kernel/trace/drivers/save.js'
import type { RunOptions } from './chaos-options.js'
import { note } from './chaos-progress.js'

type Limits = Pick<LiveShrinkOptions, 'signal' | 'isOutOfTime' | 'symptom'>

const shrinkRunsOf = ({ shrinkRuns, shrink, random }: RunOptions): number => shrinkRuns ?? ((shrink ?? random) ? shrinkRunsDefault : 0)
const fileNameOf = ({ name }: Plan): string => name.replace(/^\W|[^\w.-]/g, '_')
const shrunkFileOf = ({ savePlan }: RunOptions, plan: Plan): string =>
  `${savePlan?.replace(/\.(json|ya?ml)$/, '') ?? fileNameOf(plan)}.shrunk.json`

/** Fails before the run instead of after it. */
export async function checkOutputs(options: RunOptions, plan: Plan): Promise<void> {
  const { report, junit, histories, savePlan, dryRun } = options
  const unwritable = (what: string, path: string) => (error: unknown) => {
    throw new CodedError('FileUnusable', `Cannot write ${what} to "${path}": ${messageOf(error)}`)
  }
  const check = (what: string, file: string) => access(dirname(resolve(file)), constants.W_OK).catch(unwritable(what, file))
  for (const file of [report, junit]) if (file) await check('the report', file)
  if (savePlan || (shrinkRunsOf(options) > 0 && !dryRun)) await check('the plan', savePlan ?? shrunkFileOf(options, plan))
  if (histories && !plan.clients)
    throw new CodedError('InvalidOption', 'Cannot run a plan: --histories has no effect on a plan without clients. Remove it')
  if (histories) await Promise.resolve(histories).then(makeDirectory).catch(unwritable('the histories', histories))
}

/**
 * Writes a report that no flag has asked for, beside `--report` or else in the current folder, and resolves with its path. A folder that
 * cannot be written must not change the verdict.
 */
export async function keepReport({ report }: RunOptions, plan: Plan, suffix: string, html: string): Promise<string | undefined> {
  const file = `${(await ifRewritable(report))?.replace(/\.html?$/, '') ?? fileNameOf(plan)}.${suffix}.html`
  return writeText(file, html).then(
    () => file,
    (error: unknown) => void note(`Warning: the report is lost. ${messageOf(error)}`),
  )
}

/** A later start must not overwrite the report of an earlier run. */
export const failedStartKeeper =
  (options: RunOptions, plan: Plan) =>
  async (error: unknown, isFirst: boolean): Promise<void> => {
    const html = failedStartHtml(error)
    if (!html) return
    const own = isFirst && options.report
    const file = own ? await writeText(own, html).then(() => own) : await keepReport(options, plan, 'start', html)
    if (file) note(`The pods, events and logs of this start are in ${file}`)
  }

/** Writes the files that the flags ask for, and the report of a failure whose cluster will not show it later. Resolves with the report's path. */
export async function writeReports(options: RunOptions, run: ChaosResult, search?: SearchSummary): Promise<string | undefined> {
  const { report, junit, histories, ephemeral } = options
  if (report) await writeText(report, searchHtml(run, search))
  if (junit)
    await writeText(
      junit,
      reportJunit(withVerdict(run, search), search?.shown ? [`The figures below are of one try. ${search.shown}`] : []),
    )
  if (histories) await writeHistories(histories, run)
  const hasEvidence = (run.diagnostics || run.stage === 'sim') && (search ? search.outcome !== 'passed' : ephemeral)
  return report ?? (hasEvidence ? keepReport(options, run.plan, 'report', searchHtml(run, search)) : undefined)
}

/** Programs read the verdict of a search that did not fail in the same fields as that of a run. */
function withVerdict(run: ChaosResult, search: SearchSummary | undefined): ChaosResult {
  if (!search || search.outcome === 'failed') return run
  const { outcome, reasons, checked, notChecked } = search
  return { ...run, verdict: { outcome, within: 'safe', reasons }, outcome, checked, notChecked }
}

/** The result as `--json` prints it, without the histories. */
export function jsonOf(run: ChaosResult, search?: SearchSummary): object {
  return { ...withVerdict(run, search), clients: run.clients?.map(({ history: _saved, ...client }) => client), search }
}

async function writeHistories(histories: string, result: ChaosResult): Promise<void> {
  for (const [name, text] of (result.clients ?? []).flatMap(historyFiles)) await writeText(join(histories, name), text)
}

type Saved = Shrunk & { readonly file: string; readonly replay: string }

/** Without `--json`, it prints what it has found. */
export async function shrink(options: RunOptions, cluster: PlanCluster, failed: ChaosResult, limits: Limits): Promise<Saved | undefined> {
  const runsMax = shrinkRunsOf(options)
  if (failed.verdict.outcome !== 'failed' || runsMax === 0 || failed.plan.steps.length === 0) return undefined
  note(`Shrinking the plan in at most ${runsMax} runs. Ctrl-C keeps the smallest one so far.`)
  const run = async (plan: Plan): Promise<ChaosResult> => {
    const result = await cluster.run(plan, { mayIdle: true, onEvent: () => {} })
    const steps = plan.steps.map(({ name, forMs }) => (forMs === undefined ? name : `${name} for ${formatDuration(forMs)}`))
    note(`  ${steps.join(', ') || 'no faults'}: ${result.verdict.outcome}`)
    return result
  }
  const file = shrunkFileOf(options, failed.plan)
  const save = (plan: Plan): Promise<void> => writeText(file, `${formatPlan(plan)}\n`)
  await save(failed.plan)
  const shrunk = await shrinkLive(failed, { run, isFresh: cluster.isFresh, runsMax, onSmaller: save, ...limits })
  await save(shrunk.plan)
  const saved = { ...shrunk, file, replay: replayCommand(options, file) }
  if (!options.json) process.stdout.write(`${describeShrunk(options, failed.plan, saved)}\n`)
  return saved
}

/** As shrink(), for the simulated run that failed with the plan `failed`. The file is named after `base`, the plan of the search. */
export async function shrinkSimulated(opened: OpenSearch<RunOptions>, base: Plan, failed: Plan): Promise<Saved | undefined> {
  const { settings: options } = opened
  if (shrinkRunsOf(options) === 0) return undefined
  note('Shrinking the simulated run. Ctrl-C keeps the smallest one so far.')
  const { spec, shrunk } = defined(await opened.shrinkSimulated(options.shrinkRuns), 'a simulated failure with a plan can be shrunk')
  const file = shrunkFileOf(options, base)
  await writeText(file, `${formatPlan(shrunk.plan)}\n`)
  const shell = shellOf(process)
  const replay = replayLine({ ...spec, plan: undefined }, shell) + (spec.plan ? ` --plan ${shell.word(file)}` : '')
  const saved = { ...shrunk, file, replay }
  if (!options.json) process.stdout.write(`${describeShrunk(options, failed, saved)}\n`)
  return saved
}

function replayCommand(options: RunOptions, file: string): string {
  const { ephemeral, name = '', nodes = 1, apiServers, runtime, powerLoss, clientNode, manifests = [] } = options
  const fresh = [
    '--ephemeral',
    '--nodes',
    String(nodes),
    '--runtime',
    runtime ?? 'sim',
    ...(apiServers ? ['--api-servers', String(apiServers)] : []),
    ...(powerLoss ? ['--power-loss'] : []),
    ...(clientNode ? ['--client-node'] : []),
    ...manifests.flatMap((path) => ['--manifests', path]),
  ]
  return ['troupe', 'chaos', 'run', file, ...(ephemeral ? fresh : ['--name', name])].map(shellOf(process).word).join(' ')
}

function describeShrunk(
  { ephemeral, budget }: RunOptions,
  original: Plan,
  { plan, symptom, runs, stopped, isDamaged, replay }: Saved,
): string {
  const isSmaller = plan !== original
  const summary = `${plan.steps.length} of ${original.steps.length} steps after ${runs} ${runs === 1 ? 'run' : 'runs'}, with the symptom: ${symptom}`
  const flags = budget ? '--manifests and without --name' : '--ephemeral and --manifests'
  const advice = isDamaged && !ephemeral ? [`With ${flags}, each run gets a new cluster.`] : []
  return formatSections({
    [isSmaller || !stopped ? 'Shrunk' : 'Not shrunk']: [summary, ...(stopped ? [`Stopped: ${stopped}.`] : []), ...advice],
    Steps: plan.steps.map(describeStep),
    Replay: [replay],
  })
}
