/** Formats the result of a whole search, as HTML and as text. The reports show it separately from the figures of a single try. */

import { violationLines } from '../../../faults/contention/result.js'
import { reportHtml } from '../../../faults/report/html.js'
import { lossLines } from '../../../faults/report/loss.js'
import type { ChaosResult } from '../../../faults/result.js'
import { anomalyLines } from '../../../faults/verdicts/report/history.js'
import { listSection, reasonList } from '../../../faults/verdicts/report/page.js'
import { count, formatSections, limited, table, text, without } from '../../../faults/verdicts/report/parts.js'
import type { SearchResult } from './run.js'
import { failureOf } from './simulation.js'

export type SearchSummary = Omit<SearchResult, 'run'>

const linesMax = 5

/** Returns the report of one try, below the summary of its search if it had one. */
export function searchHtml(run: ChaosResult, search: SearchSummary | undefined): string {
  return reportHtml(run, {}, search && { outcome: search.outcome, shown: search.shown, html: searchSection(run.plan.name, search) })
}

function searchSection(name: string, { outcome, reasons, seed, tries, checked, notChecked }: SearchSummary): string {
  const rows = tries.map((one) => [String(one.number), one.title, one.outcome, one.reasons[0] ?? ''])
  return `<header><h1>Search of ${text(name)}</h1><p class="verdict ${outcome}">${outcome}</p><p class="meta">seed ${text(seed)}</p></header>
${reasonList(reasons)}<details class="inline"><summary>All tries (${tries.length})</summary>${table(['try', 'faults', 'outcome', 'reason'], rows)}</details>
${listSection('Passed', checked, 'plain')}${listSection('Not covered', without(notChecked, reasons), 'plain')}<hr>`
}

/** Returns a summary that fits on one screen. The HTML report and the JSON have the complete lists. */
export function searchText(result: SearchResult, spent: string): string {
  const { seed, tries, simulation, outcome, reasons, checked, notChecked, run, shown = '' } = result
  const ended = simulation?.others.filter((one) => one.outcome !== 'unfinished') ?? []
  const simulated = simulation ? `${count(simulation.passed + ended.length, 'simulated run')} and ` : ''
  const replay = failureOf(simulation)?.replay
  const anomalies = (run?.clients ?? []).flatMap(({ anomaly }) => (anomaly ? anomalyLines(anomaly) : []))
  const failure = run &&
    outcome === 'failed' && [shown, ...lossLines(run), ...anomalies, ...violationLines(run.contention), ...run.verdict.reasons.slice(1)]
  const most = failure ? 3 : 2 * linesMax
  return formatSections({
    Search: [`${simulated}${tries.length} ${tries.length === 1 ? 'try' : 'tries'} in ${spent}, seed ${seed}`],
    Result: [outcome, ...limited(reasons, linesMax)],
    Failure: limited(failure || [], 2 * linesMax),
    Replay: replay ? [replay] : [],
    Passed: limited(checked, most),
    'Not covered': limited(without(notChecked, reasons), most),
  })
}
