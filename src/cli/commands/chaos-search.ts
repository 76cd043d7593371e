/** `troupe chaos search`: prints a search's progress and result, and writes its files. */
import { formatPlan } from '../../faults/plan/plan.js'
import { reportHtml } from '../../faults/report/html.js'
import type { ChaosResult } from '../../faults/result.js'
import { count, formatSections } from '../../faults/verdicts/report/parts.js'
import { type OpenSearch, withSearch } from '../../finders/chaos/search.js'
import { withDefaultBudget, withTryDurations } from '../../finders/chaos/settings.js'
import { type SearchSummary, searchText } from '../../finders/chaos/tries/report.js'
import type { SearchResult } from '../../finders/chaos/tries/run.js'
import { failureOf } from '../../finders/chaos/tries/simulation.js'
import type { ChaosSearchProgress } from '../../finders/chaos/types.js'
import { ifRewritable, writeText } from '../../kernel/trace/drivers/save.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { runningCluster } from '../local-clusters/running-plan-cluster.js'
import { print } from '../output.js'
import { checkSearchFlags, type RunOptions } from './chaos-options.js'
import { note, printProgress } from './chaos-progress.js'
import { checkOutputs, failedStartKeeper, jsonOf, keepReport, shrink, shrinkSimulated, writeReports } from './chaos-results.js'
import { basePlan, interruption } from './chaos-start.js'

const minutesOf = (ms: number): string => `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1_000) % 60).padStart(2, '0')}`
const spentOf = ({ budget }: RunOptions, spentMs: number): string => minutesOf(spentMs) + (budget ? ` of ${minutesOf(budget)}` : '')

export async function search(flags: RunOptions, path: string | undefined): Promise<number> {
  const { name, deleteData, dryRun } = flags
  const options: RunOptions = withDefaultBudget({ ...flags, ephemeral: name === undefined, random: true })
  checkSearchFlags(options)
  const given = await basePlan(options, path)
  await checkOutputs(options, given)
  const hasDuration = path !== undefined || options.duration !== undefined
  const { base, podTryMsMin } = withTryDurations(given, hasDuration)
  const otherwise = 'remove --name to search temporary clusters'
  let failures = 0
  return withSearch(
    {
      base,
      podTryMsMin,
      signal: interruption(),
      settings: dryRun ? { ...options, budget: Number.POSITIVE_INFINITY } : options,
      ...(name !== undefined && { connect: (until) => runningCluster({ name, otherwise }, until, deleteData ? options : undefined) }),
      onProgress: (progress) => printSearchProgress(options, progress),
      onFailedStart: failedStartKeeper(options, base),
      async onOtherFailure(run) {
        const file = await keepReport(options, run.plan, `failure-${++failures}`, reportHtml(run))
        if (file) note(`The report of this run is in ${file}`)
      },
    },
    dryRun ? listPlans : searchAndReport,
  )
}

function printSearchProgress(options: RunOptions, { type, message, spentMs, try: number, event }: ChaosSearchProgress): void {
  const label = number === undefined ? '' : `(try ${number}) `
  if (event) printProgress(event, label)
  else note(type === 'notice' ? message : `[${spentOf(options, spentMs)}] ${label}${message}`)
}

async function listPlans(opened: OpenSearch<RunOptions>): Promise<number> {
  const plans = await opened.plans()
  const { simulation } = plans
  const simulated = simulation && [`${count(simulation.required, 'run')} of the scenario "everything" from seed ${simulation.firstSeed}`]
  print(plans, opened.settings.json ?? false, () =>
    formatSections({ Simulator: simulated, Plans: plans.candidates.map(({ title }) => title), 'Left out': plans.skipped }),
  )
  return exitCodes.ok
}

async function searchAndReport(opened: OpenSearch<RunOptions>): Promise<number> {
  const { settings: options, cluster, limits } = opened
  const { run, summary, found } = await opened.run((soFar) => saveSoFar(options, soFar))
  const report = await save(options, run, summary)
  if (!options.json)
    process.stdout.write(
      `${searchText(found, spentOf(options, summary.searchMs))}\n${report ? `${formatSections({ Report: [report] })}\n` : ''}`,
    )
  const symptom = found.tries.at(-1)?.symptom
  const failedPlan = failureOf(found.simulation)?.plan
  const shrinkFailure = () =>
    failedPlan ? shrinkSimulated(opened, run.plan, failedPlan) : shrink(options, cluster, run, { ...limits, symptom })
  const shrunk = found.outcome === 'failed' ? await shrinkFailure() : undefined
  if (options.json) print({ ...jsonOf(run, summary), shrunk }, true, String)
  return exitCodeByOutcome[found.outcome]
}

async function save(options: RunOptions, run: ChaosResult, summary: SearchSummary): Promise<string | undefined> {
  const plan = failureOf(summary.simulation)?.plan ?? run.plan
  if (summary.shown && options.savePlan) await writeText(options.savePlan, `${formatPlan(plan)}\n`)
  return writeReports(options, run, summary)
}

/** Saves the result so far to the files that can be written again. */
async function saveSoFar(options: RunOptions, { run, ...summary }: SearchResult): Promise<void> {
  const [report, junit, savePlan] = await Promise.all([options.report, options.junit, options.savePlan].map(ifRewritable))
  if (run) await save({ ...options, report, junit, savePlan }, run, summary)
}
