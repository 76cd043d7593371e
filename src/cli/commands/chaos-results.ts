/** What `troupe chaos run` and `troupe chaos search` do with a result: they print it, and write its reports. */

import { access, constants } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { FailureContext } from '../../faults/report/failure.js'
import { runReport } from '../../faults/report/run-report.js'
import type { ChaosResult } from '../../faults/result.js'
import { historyFiles } from '../../faults/verdicts/histories/elle.js'
import { failedStartHtml } from '../../faults/verdicts/report/diagnostics.js'
import { htmlOf } from '../../faults/verdicts/report/html.js'
import { junitOf } from '../../faults/verdicts/report/junit.js'
import type { Report } from '../../faults/verdicts/report/model.js'
import { type SearchSummary, searchReport, withVerdict } from '../../finders/chaos/tries/report.js'
import { ifRewritable, writeText } from '../../kernel/trace/drivers/save.js'
import { note, printReport, reportFileBlock } from '../report-output.js'
import type { RunOptions } from './chaos-options.js'
import { fileNameOf, type Saved, shrinkRunsOf, shrunkFileOf } from './chaos-shrink.js'

/** A run, or the run that a search shows. */
export interface Reported {
  readonly run: ChaosResult
  readonly search?: SearchSummary
  /** The command that replays it, unless it is shrunk. */
  readonly replay?: string | undefined
  readonly shrunk?: Saved | undefined
}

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

function reportOf({ ephemeral, histories }: RunOptions, { run, search, replay, shrunk }: Reported): Report {
  const flags = search ? '--manifests and without --name' : '--ephemeral and --manifests'
  const advice = shrunk?.isDamaged && !ephemeral ? `With ${flags}, each run gets a new cluster.` : undefined
  const context: FailureContext = {
    shrunk: shrunk && { ...shrunk, advice },
    replay: shrunk?.replay ?? replay,
    historyOf: (client) => (histories ? join(histories, `${client}.jsonl`) : "the client's history, which --histories DIR saves"),
  }
  return search ? searchReport(run, search, context) : runReport(run, context)
}

/** Writes the files that the flags ask for, and the report of a failure whose cluster will not show it later. Resolves with the report's path. */
export async function writeReports(options: RunOptions, reported: Reported): Promise<string | undefined> {
  const { report: path, junit, histories, ephemeral } = options
  const { run, search } = reported
  const report = reportOf(options, reported)
  if (path) await writeText(path, htmlOf(report))
  if (junit) await writeText(junit, junitOf(report))
  if (histories) for (const [name, text] of (run.clients ?? []).flatMap(historyFiles)) await writeText(join(histories, name), text)
  const hasEvidence = (run.diagnostics || run.stage === 'sim') && (search ? search.outcome !== 'passed' : ephemeral)
  return path ?? (hasEvidence ? keepReport(options, run.plan, 'report', htmlOf(report)) : undefined)
}

/**
 * Writes the reports, shrinks a failure, and prints the result. The reports come first, so that a kill during the shrinking loses nothing,
 * and are then written again with the fewest steps.
 */
export async function conclude(options: RunOptions, reported: Reported, shrink: () => Promise<Saved | undefined>): Promise<void> {
  const path = await writeReports(options, reported)
  let shrunk: Saved | undefined
  try {
    shrunk = await shrink()
    const [report, junit] = await Promise.all([path, options.junit].map(ifRewritable))
    if (shrunk && report) await writeText(report, htmlOf(reportOf(options, { ...reported, shrunk })))
    if (shrunk && junit) await writeText(junit, junitOf(reportOf(options, { ...reported, shrunk })))
  } finally {
    printReport(reportOf(options, { ...reported, shrunk }), { ...jsonOf(reported), shrunk }, options, [reportFileBlock(path)])
  }
}

/** The result as `--json` prints it, without the histories. */
function jsonOf({ run, search }: Reported): object {
  return { ...withVerdict(run, search), clients: run.clients?.map(({ history: _saved, ...client }) => client), search }
}
