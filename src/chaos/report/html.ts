/**
 * Renders a chaos result as one HTML page: the verdict, a timeline of faults and outages, write latency and throughput, recoveries and
 * probes. The page is a pure function of the result, and has no scripts or external resources.
 */
import { causeLines } from '../causes.js'
import type { HistoryResult } from '../clients/check-history.js'
import { formatDuration } from '../plan/duration.js'
import { describeFault } from '../plan/random-plan.js'
import type { ChaosResult } from '../result.js'
import type { WorkloadResult } from '../workload.js'
import { bandsOf, latencyPlot, rateChart, timelineChart } from './charts.js'
import { checksSection, commandsSection, memorySection, type ReportMore } from './extra-sections.js'
import { historySection } from './history.js'
import { percentile, table, text } from './parts.js'
import { style } from './style.js'

export function reportHtml(result: ChaosResult, { checks = [], commands = [], memory = [] }: ReportMore = {}): string {
  const { plan, verdict, stage, startedAt, lengthMs, workload } = result
  const title = `${plan.name}: ${verdict.outcome}`
  return page(
    title,
    `<header><h1>${text(plan.name)}</h1><p class="verdict ${verdict.outcome}">${text(headline(result))}</p>
<p class="meta">${stage === 'sim' ? 'simulated, virtual time' : 'real threads'} · ${new Date(startedAt).toISOString()} · ${formatDuration(lengthMs)} · seed ${text(plan.seed)} · ${
      verdict.within === 'safe' ? 'all faults are within the fault model' : 'unsafe faults: failures and data loss are possible'
    }</p></header>
${reasonList(verdict.reasons)}${causesSection(result)}
${listSection('Ended worse than it began', result.worse)}${listSection('Warnings', result.warnings)}${listSection('Broken before the run', result.preexisting)}
${(result.clients ?? []).map((client) => historySection(`Client ${client.name}`, client)).join('')}
<section class="cards">${cards(result)}</section>
${listSection('Checked', result.checked, 'plain')}${listSection('Not checked', result.notChecked, 'plain')}
${checks.length > 0 ? checksSection(checks) : ''}
<section><h2>Timeline</h2>${timelineChart(bandsOf(result), lengthMs)}</section>
${workload ? writesSection(workload, result) : ''}
${commandsSection(commands, faultBands(result), lengthMs)}
${memorySection(memory, lengthMs)}
<section><h2>Faults</h2>${faultTable(result)}</section>
${recoverySection(result)}
${probeSection(result)}
<details><summary>Plan</summary><pre>${text(JSON.stringify(plan, null, 2))}</pre></details>`,
  )
}

/** The report of a saved history. */
export function reportHistoryHtml(name: string, result: HistoryResult): string {
  return page(`${name}: ${result.outcome}`, historySection(name, result) + listSection('Not checked', result.notChecked, 'plain'))
}

function page(title: string, body: string): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${text(title)}</title><style>${style}</style></head><body><main>
${body}
</main></body></html>
`
}

/** Further reasons are collapsed. */
const reasonsShown = 5

function reasonList(reasons: readonly string[], kind = 'reasons'): string {
  const list = (some: readonly string[]) => `<ul class="${kind}">${some.map((reason) => `<li>${text(reason)}</li>`).join('')}</ul>`
  if (reasons.length === 0) return ''
  const rest = reasons.slice(reasonsShown)
  return rest.length === 0
    ? list(reasons)
    : `${list(reasons.slice(0, reasonsShown))}<details class="inline"><summary>and ${rest.length} more</summary>${list(rest)}</details>`
}

function causesSection({ causes }: ChaosResult): string {
  return causes ? `<section><h2>Causes</h2><div class="scroll"><pre>${text(causeLines(causes).join('\n'))}</pre></div></section>` : ''
}

function listSection(title: string, items: readonly string[] = [], kind?: string): string {
  return items.length > 0 ? `<section><h2>${title}</h2>${reasonList(items, kind)}</section>` : ''
}

function headline({ verdict, workload, worse = [] }: ChaosResult): string {
  const words = { passed: 'Passed', failed: 'Failed', aborted: 'Aborted', inconclusive: 'Inconclusive' }[verdict.outcome]
  if (workload?.lost.length) return `${words}: ${workload.lost.length} acknowledged writes were lost`
  if (verdict.outcome !== 'passed') return [words, ...verdict.reasons.slice(0, 1)].join(': ')
  if (worse.length > 0) return `${words}, but ${worse.length === 1 ? 'a workload' : `${worse.length} workloads`} ended worse`
  return workload ? `${words}: no acknowledged write was lost in Troupe's own test of the store` : words
}

function cards({ workload, recoveries, events }: ChaosResult): string {
  const faults = events.filter(({ type }) => type === 'injected').length
  const times = recoveries.flatMap(({ ms }) => (ms === undefined ? [] : [ms]))
  const card = (value: string, label: string) => `<div><b>${text(value)}</b><span>${text(label)}</span></div>`
  return [
    card(String(faults), 'faults'),
    card(String(recoveries.length), 'crashes'),
    ...(times.length > 0
      ? [card(formatDuration(percentile(times, 0.5)), 'median recovery'), card(formatDuration(Math.max(...times)), 'longest recovery')]
      : []),
    ...(workload
      ? [
          card(String(workload.acknowledged), 'test writes acknowledged'),
          card(String(workload.lost.length), 'test writes lost'),
          card(formatDuration(workload.longestGapMs), 'longest write outage'),
        ]
      : []),
  ].join('')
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

/** A longer table is summarized, and its rows are collapsed. */
const rowsShown = 24

const faultBands = (result: ChaosResult) => bandsOf(result).filter(({ kind }) => kind === 'fault')

function faultTable({ plan, steps }: ChaosResult): string {
  const all = faultRows(plan, steps)
  if (all.length <= rowsShown) return table(['step', 'fault', 'injections', 'hits'], all)
  const kinds = [...new Set(plan.steps.map(({ fault }) => fault.type))].sort()
  const sums = kinds.map((kind) => {
    const own = all.filter((_, i) => plan.steps[i]?.fault.type === kind)
    const sum = (cell: number) => own.reduce((total, row) => total + Number(row[cell]), 0)
    return [kind, String(sum(2)), String(own.filter((row) => row[3] !== '0').length), String(sum(3))]
  })
  return `${table(['kind', 'injections', 'steps with hits', 'total hits'], sums)}
<details class="inline"><summary>All steps</summary>${table(['step', 'fault', 'injections', 'hits'], all)}</details>`
}

function faultRows(plan: ChaosResult['plan'], steps: ChaosResult['steps']): string[][] {
  return plan.steps.map((step) => {
    const counts = steps.find(({ name }) => name === step.name)
    return [step.name, describeFault(step.fault), String(counts?.injections ?? 0), String(counts?.hits ?? 0)]
  })
}

function recoverySection({ recoveries }: ChaosResult): string {
  if (recoveries.length === 0) return ''
  const rows = recoveries.map(({ actor, atMs, ms, reason }) => [
    actor,
    formatDuration(atMs),
    ms === undefined ? 'not recovered' : formatDuration(ms),
    reason,
  ])
  const head = ['actor', 'crashed at', 'recovery time', 'reason']
  if (rows.length <= rowsShown) return `<section><h2>Recoveries</h2>${table(head, rows)}</section>`
  const causes = [...new Set(recoveries.map(({ reason }) => reason.split(':')[0] ?? ''))].sort()
  const byCause = causes.map((cause) => {
    const times = recoveries.filter(({ reason, ms }) => reason.split(':')[0] === cause && ms !== undefined).map(({ ms }) => ms ?? 0)
    const at = (share: number) => (times.length > 0 ? formatDuration(Math.round(percentile(times, share))) : '–')
    return [cause, String(recoveries.filter(({ reason }) => reason.split(':')[0] === cause).length), at(0.5), at(0.95), at(1)]
  })
  return `<section><h2>Recoveries</h2>${table(['cause', 'crashes', 'median', 'p95', 'longest'], byCause)}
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
