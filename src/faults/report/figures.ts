/** The charts and tables of a chaos run's HTML report: what the application did under the faults, and then Troupe's own figures. */
import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import { diagnosticsLinks } from '../verdicts/report/diagnostics.js'
import type { Block } from '../verdicts/report/model.js'
import { cards, percentile, rowsShown, table, text } from '../verdicts/report/parts.js'
import type { WorkloadResult } from '../workload.js'
import { type Band, bandsOf, latencyPlot, logBands, rateChart, timelineChart } from './charts.js'

export function timelineHtml(result: ChaosResult): string {
  const bands = [...bandsOf(result).filter(({ kind }) => kind !== 'down'), ...logBands(result)]
  return timelineChart(bands, result.lengthMs) + diagnosticsLinks(result.diagnostics)
}

/** The figures of Troupe's own actors and store. */
export function ownBlocks(result: ChaosResult): Block[] {
  const { workload, recoveries, lengthMs } = result
  const bands = bandsOf(result).filter(({ kind }) => kind === 'fault' || kind === 'down')
  const scope = "<p>The figures from here on are about the cluster's actors and its store, not about your application.</p>"
  const writes = workload && [
    `${workload.acknowledged} acknowledged, ${workload.refused} refused, ${workload.unknown} with an unknown outcome; ${workload.lost.length} lost`,
    `The longest gap was ${formatDuration(workload.longestGapMs)}. These are ConfigMaps of Troupe's own client, not your applications' data.`,
  ]
  const times = recoveries.flatMap(({ ms }) => ms ?? [])
  return [
    {
      title: "Troupe's own components",
      html: () => scope + ownCards(result) + (recoveries.length > 0 ? timelineChart(bands, lengthMs) : ''),
    },
    { title: 'Test writes', lines: writes, linesMax: 0, html: workload && (() => writesHtml(workload, result)) },
    {
      title: 'Actor recoveries',
      lines: times.length > 0 ? [`${recoveries.length}, longest ${formatDuration(Math.max(...times))}`] : [],
      linesMax: 0,
      html: () => recoveriesHtml(result),
    },
  ]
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

function writesHtml(workload: WorkloadResult, result: ChaosResult): string {
  const latencies = workload.writes.filter(({ outcome }) => outcome === 'acknowledged').map(({ ms }) => ms)
  const summary =
    latencies.length > 0
      ? `Latency: median ${formatDuration(percentile(latencies, 0.5))}, p99 ${formatDuration(percentile(latencies, 0.99))}, maximum ${formatDuration(Math.max(...latencies))}.`
      : 'No write was acknowledged.'
  const bands = faultBands(result)
  return `<p>Troupe's own client wrote ConfigMaps to test the cluster's store. They are not your applications' data.</p><p>${workload.acknowledged} acknowledged, ${workload.refused} refused, ${workload.unknown} with an unknown outcome. ${summary}</p>
${latencyPlot(workload, bands, result.lengthMs)}${rateChart(workload, bands, result.lengthMs)}`
}

export const faultBands = (result: ChaosResult): Band[] => bandsOf(result).filter(({ kind }) => kind === 'fault')

function recoveriesHtml({ recoveries }: ChaosResult): string {
  if (recoveries.length === 0) return ''
  const rows = recoveries.map(({ actor, atMs, ms, reason }) => [
    actor,
    formatDuration(atMs),
    ms === undefined ? 'not recovered' : formatDuration(ms),
    reason,
  ])
  const head = ['actor', 'crashed at', 'recovery time', 'reason']
  if (rows.length <= rowsShown) return table(head, rows)
  const causes = [...new Set(recoveries.map(({ reason }) => reason.split(':')[0] ?? ''))].sort()
  const byCause = causes.map((cause) => {
    const times = recoveries.filter(({ reason, ms }) => reason.split(':')[0] === cause && ms !== undefined).map(({ ms }) => ms ?? 0)
    const at = (share: number) => (times.length > 0 ? formatDuration(Math.round(percentile(times, share))) : '–')
    return [cause, String(recoveries.filter(({ reason }) => reason.split(':')[0] === cause).length), at(0.5), at(0.95), at(1)]
  })
  return `${table(['cause', 'crashes', 'median', 'p95', 'longest'], byCause)}
<details class="inline"><summary>All crashes</summary>${table(head, rows)}</details>`
}

const failedChecksShown = 500

export function probesHtml({ probes, events }: ChaosResult): string {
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
  return `${table(['probe', 'phase', 'passed', 'failed for', 'last failure'], rows)}
${failed.length > 0 ? `<details class="inline"><summary>${summary}</summary>${checks.join('')}</details>` : ''}`
}
