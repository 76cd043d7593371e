/**
 * Renders a chaos result as one HTML page: the verdict, what the application did under the faults, and then Troupe's own
 * figures. The page is a pure function of the result, and has no scripts or external resources.
 */
import { producerOf } from '../../base/version.js'

import { causeLines } from '../causes.js'
import { violationLines } from '../contention/result.js'
import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import type { HistoryResult } from '../verdicts/histories/check-history.js'
import type { HistoryReader } from '../verdicts/histories/history-reader.js'
import { diagnosticsHtml, diagnosticsLinks } from '../verdicts/report/diagnostics.js'
import { historySection } from '../verdicts/report/history.js'
import { listSection, page, reasonList } from '../verdicts/report/page.js'
import { cards, percentile, rowsShown, table, text, without } from '../verdicts/report/parts.js'
import type { WorkloadResult } from '../workload.js'
import { applicationCharts, applicationSection } from './application.js'
import { bandsOf, latencyPlot, logBands, rateChart, timelineChart } from './charts.js'
import { checksSection, commandsSection, memorySection, type ReportMore } from './extra-sections.js'
import { dataFacts, lossCharts, lossLines, savedLossChart } from './loss.js'
import { stepTable } from './steps.js'

/** The search that the run was a try of. */
export interface SearchHeader {
  readonly outcome: ChaosResult['verdict']['outcome']
  /** Says which try the report shows. */
  readonly shown?: string | undefined
  readonly html: string
}

export function reportHtml(
  result: ChaosResult,
  { checks = [], commands = [], memory = [] }: ReportMore = {},
  search?: SearchHeader,
): string {
  const { plan, verdict, stage, startedAt, lengthMs, workload } = result
  const title = `${plan.name}: ${(search ?? verdict).outcome}`
  const bands = bandsOf(result)
  const diagnostics = diagnosticsHtml(result.diagnostics)
  return page(
    title,
    `${search?.html ?? ''}<header><h1>${text(search?.shown ?? plan.name)}</h1><p class="verdict ${verdict.outcome}">${text(headline(result))}</p>
<p class="meta">${text(producerOf(result))} · ${stage === 'sim' ? 'simulated, virtual time' : 'real threads'} · ${new Date(startedAt).toISOString()} · ${formatDuration(lengthMs)} · seed ${text(plan.seed)} · ${
      verdict.within === 'safe' ? 'all faults are within the fault model' : 'unsafe faults: failures and data loss are possible'
    }</p></header>
${reasonList(workload?.lost.length || lossLines(result).length > 0 ? verdict.reasons : verdict.reasons.slice(1))}
${applicationSection(result)}${lossCharts(result, faultBands(result))}
<section><h2>Timeline</h2>${timelineChart(
      [...bands.filter(({ kind }) => kind !== 'down'), ...logBands(result)],
      lengthMs,
    )}${diagnosticsLinks(result.diagnostics)}</section>
${applicationCharts(result, faultBands(result))}
<section><h2>Faults</h2>${stepTable(result)}</section>${linesSection('Violation', violationLines(result.contention))}${linesSection('Causes', causeLines(result.causes))}
${listSection('Ended worse than it began', result.worse)}${listSection('Warnings', result.warnings)}${listSection('Broken before the run', result.preexisting)}
${(result.clients ?? []).map((client) => historySection(`Client ${client.name}`, client)).join('')}
${probeSection(result)}
${diagnostics && `<section><h2>Pods, events and logs</h2>${diagnostics}</section>`}
${listSection('Checked', result.checked, 'plain')}${listSection('Not checked', without(result.notChecked, verdict.reasons), 'plain')}
${checks.length > 0 ? checksSection(checks) : ''}
<section><h2>Troupe's own components</h2><p>The figures from here on are about the cluster's actors and its store, not about your application.</p>${ownCards(result)}
${
  result.recoveries.length > 0
    ? timelineChart(
        bands.filter(({ kind }) => kind === 'fault' || kind === 'down'),
        lengthMs,
      )
    : ''
}</section>
${workload ? writesSection(workload, result) : ''}
${commandsSection(commands, faultBands(result), lengthMs)}
${memorySection(memory, lengthMs)}
${recoverySection(result)}
<details><summary>Plan</summary><pre>${text(JSON.stringify(plan, null, 2))}</pre></details>`,
  )
}

/** The report of a saved history. */
export function reportHistoryHtml(name: string, result: HistoryResult, history?: HistoryReader): string {
  const facts = result.loss ? dataFacts([result]) : {}
  const loss = cards(facts, Object.keys(facts)) + (history ? savedLossChart(result, history) : '')
  const coverage =
    listSection('Checked', result.checked, 'plain') + listSection('Not checked', without(result.notChecked, result.reasons), 'plain')
  return page(
    `${name}: ${result.outcome}`,
    `${loss}${historySection(name, result)}${coverage}<p class="meta">${text(producerOf(result))}</p>`,
  )
}

function linesSection(title: string, lines: readonly string[]): string {
  return lines.length > 0 ? `<section><h2>${title}</h2><div class="scroll"><pre>${text(lines.join('\n'))}</pre></div></section>` : ''
}

function headline(result: ChaosResult): string {
  const { verdict, workload, worse = [] } = result
  const losses = lossLines(result)
  const words = { passed: 'Passed', failed: 'Failed', aborted: 'Aborted', inconclusive: 'Inconclusive' }[verdict.outcome]
  if (workload?.lost.length) return `${words}: ${workload.lost.length} acknowledged writes were lost by the cluster's store`
  if (losses.length > 0) return `${words}: ${losses.join('; ')}`
  if (verdict.outcome !== 'passed') return [words, ...verdict.reasons.slice(0, 1)].join(': ')
  if (worse.length > 0) return `${words}, but ${worse.length === 1 ? 'a workload' : `${worse.length} workloads`} ended worse`
  return words
}

function ownCards({ workload, recoveries }: ChaosResult): string {
  const times = recoveries.flatMap(({ ms }) => ms ?? [])
  return cards({
    'actor crashes': String(recoveries.length),
    ...(times.length > 0 && {
      'median actor recovery': formatDuration(percentile(times, 0.5)),
      'longest actor recovery': formatDuration(Math.max(...times)),
    }),
    ...(workload && {
      'test writes acknowledged': String(workload.acknowledged),
      'test writes lost': String(workload.lost.length),
      'longest gap in test writes': formatDuration(workload.longestGapMs),
    }),
  })
}

function writesSection(workload: WorkloadResult, result: ChaosResult): string {
  const latencies = workload.writes.filter(({ outcome }) => outcome === 'acknowledged').map(({ ms }) => ms)
  const summary =
    latencies.length > 0
      ? `Latency: median ${formatDuration(percentile(latencies, 0.5))}, p99 ${formatDuration(percentile(latencies, 0.99))}, maximum ${formatDuration(Math.max(...latencies))}.`
      : 'No write was acknowledged.'
  const bands = faultBands(result)
  return `<section><h2>Test writes</h2><p>Troupe's own client wrote ConfigMaps to test the cluster's store. They are not your applications' data.</p><p>${workload.acknowledged} acknowledged, ${workload.refused} refused, ${workload.unknown} with an unknown outcome. ${summary}</p>
${latencyPlot(workload, bands, result.lengthMs)}${rateChart(workload, bands, result.lengthMs)}</section>`
}

const faultBands = (result: ChaosResult) => bandsOf(result).filter(({ kind }) => kind === 'fault')

function recoverySection({ recoveries }: ChaosResult): string {
  if (recoveries.length === 0) return ''
  const rows = recoveries.map(({ actor, atMs, ms, reason }) => [
    actor,
    formatDuration(atMs),
    ms === undefined ? 'not recovered' : formatDuration(ms),
    reason,
  ])
  const head = ['actor', 'crashed at', 'recovery time', 'reason']
  if (rows.length <= rowsShown) return `<section><h2>Actor recoveries</h2>${table(head, rows)}</section>`
  const causes = [...new Set(recoveries.map(({ reason }) => reason.split(':')[0] ?? ''))].sort()
  const byCause = causes.map((cause) => {
    const times = recoveries.filter(({ reason, ms }) => reason.split(':')[0] === cause && ms !== undefined).map(({ ms }) => ms ?? 0)
    const at = (share: number) => (times.length > 0 ? formatDuration(Math.round(percentile(times, share))) : '–')
    return [cause, String(recoveries.filter(({ reason }) => reason.split(':')[0] === cause).length), at(0.5), at(0.95), at(1)]
  })
  return `<section><h2>Actor recoveries</h2>${table(['cause', 'crashes', 'median', 'p95', 'longest'], byCause)}
<details class="inline"><summary>All crashes</summary>${table(head, rows)}</details></section>`
}

const failedChecksShown = 500

function probeSection({ probes, events }: ChaosResult): string {
  if (probes.length === 0) return ''
  const rows = probes.map(({ name, phase, looks, failures, inconclusive = 0, failedMs, observedMs = 0, lastFound }) => [
    name,
    phase,
    `${looks - failures - inconclusive} of ${looks}`,
    failedMs === undefined ? '' : `${formatDuration(failedMs)} of ${formatDuration(observedMs)}`,
    lastFound ?? '',
  ])
  const failed = events.flatMap((event) => (event.type === 'probe' && !event.ok ? [event] : []))
  const checks = failed.slice(0, failedChecksShown).map(({ probe, phase, atMs, found = '', output }) => {
    const line = `<p>${text(`${formatDuration(atMs)}, ${probe} (${phase}): ${found}`)}</p>`
    return output ? `${line}<pre>${text(output)}</pre>` : line
  })
  const summary = `Checks that did not pass (${checks.length < failed.length ? `the first ${checks.length} of ` : ''}${failed.length})`
  return `<section><h2>Probes</h2>${table(['probe', 'phase', 'passed', 'failed for', 'last failure'], rows)}
${failed.length > 0 ? `<details class="inline"><summary>${summary}</summary>${checks.join('')}</details>` : ''}</section>`
}
