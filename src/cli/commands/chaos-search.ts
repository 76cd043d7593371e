/** `troupe chaos search`: prints a search's progress and result, and writes its files. */
import { formatPlan } from '../../faults/plan/plan.js'
import { runReport } from '../../faults/report/run-report.js'
import type { ChaosResult } from '../../faults/result.js'
import { htmlOf } from '../../faults/verdicts/report/html.js'
import { count, formatSections } from '../../faults/verdicts/report/parts.js'
import { type OpenSearch, withSearch } from '../../finders/chaos/search.js'
import { withDefaultBudget, withTryDurations } from '../../finders/chaos/settings.js'
import type { SearchSummary } from '../../finders/chaos/tries/report.js'
import type { SearchResult } from '../../finders/chaos/tries/run.js'
import { failureOf } from '../../finders/chaos/tries/simulation.js'
import type { ChaosSearchProgress } from '../../finders/chaos/types.js'
import { ifRewritable, writeText } from '../../kernel/trace/drivers/save.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { runningCluster } from '../local-clusters/running-plan-cluster.js'
import { print } from '../output.js'
import { clearProgress, note, showProgress } from '../report-output.js'
import { checkSearchFlags, type RunOptions } from './chaos-options.js'
import { printProgress } from './chaos-progress.js'
import { checkOutputs, conclude, failedStartKeeper, keepReport, writeReports } from './chaos-results.js'
import { replayOfGenerated, type Saved, shrink, shrinkSimulated } from './chaos-shrink.js'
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
        const file = await keepReport(options, run.plan, `failure-${++failures}`, htmlOf(runReport(run)))
        if (file) note(`The report of this run is in ${file}`)
      },
    },
    dryRun ? listPlans : searchAndReport,
  ).finally(clearProgress)
}

/** A terminal shows each step in its one line of progress. A log gets the steps only with --verbose. */
function printSearchProgress(options: RunOptions, { type, message, spentMs, try: number, event }: ChaosSearchProgress): void {
  const label = number === undefined ? '' : `(try ${number}) `
  if (type === 'notice') note(message)
  else if (!event || process.stderr.isTTY) showProgress(`[${spentOf(options, spentMs)}] ${label}${message}`)
  else if (options.verbose) printProgress(event, label)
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
  const isSimulated = failureOf(found.simulation)?.plan !== undefined
  const shrinkFailure = async (): Promise<Saved | undefined> => {
    if (found.outcome !== 'failed') return undefined
    return isSimulated
      ? shrinkSimulated(opened, run.plan)
      : shrink(options, cluster, run, { ...limits, symptom: found.tries.at(-1)?.symptom })
  }
  await savePlanOf(options, run, summary)
  const replay = isSimulated ? undefined : await replayOfGenerated(options, run)
  await conclude(options, { run, search: summary, replay }, shrinkFailure)
  return exitCodeByOutcome[found.outcome]
}

async function savePlanOf({ savePlan }: RunOptions, run: ChaosResult, { simulation, shown }: SearchSummary): Promise<void> {
  if (shown && savePlan) await writeText(savePlan, `${formatPlan(failureOf(simulation)?.plan ?? run.plan)}\n`)
}

/** Saves the result so far to the files that can be written again. */
async function saveSoFar(options: RunOptions, { run, ...summary }: SearchResult): Promise<void> {
  const [report, junit, savePlan] = await Promise.all([options.report, options.junit, options.savePlan].map(ifRewritable))
  if (!run) return
  await savePlanOf({ ...options, savePlan }, run, summary)
  await writeReports({ ...options, report, junit }, { run, search: summary })
}
