/** A hunt's result as one HTML page without scripts or external files. */

import { toYaml } from '../api/codec/yaml-text.js'
import { causeLines } from '../chaos/causes.js'
import { table, text } from '../chaos/report/parts.js'
import { style } from '../chaos/report/style.js'
import { diffLines, headline, scopeLines, summary } from './report-text.js'
import type { Difference, Finding, PointResult, ReportedResult } from './types.js'

const ownStyle = `
section{margin-top:28px;padding:0 20px 16px;border:1px solid var(--line);border-radius:8px}
section h2{margin-top:16px}h3{margin:16px 0 4px;font-size:15px}h2,h3,.meta,li{overflow-wrap:anywhere}pre{margin:4px 0}a{color:var(--bad)}
.expected{color:var(--good)}.actual{color:var(--bad)}tr.fault{background:var(--shade);font-weight:600}tr.workload{background:var(--card)}
`

const folded = (title: string, lines: readonly string[]): string =>
  lines.length > 0 ? `<details class="inline"><summary>${text(title)}</summary><pre>${text(lines.join('\n'))}</pre></details>` : ''

const rowsTable = (head: readonly string[], rows: readonly string[]): string =>
  `<div class="scroll"><table><tr>${head.map((title) => `<th>${title}</th>`).join('')}</tr>${rows.join('')}</table></div>`

function differenceHtml(difference: Difference): string {
  const lines = diffLines(difference).map((line) => `<span class="${line.startsWith('-') ? 'expected' : 'actual'}">${text(line)}</span>`)
  return `<h3>${text(headline(difference))}</h3>${lines.length > 0 ? `<pre>${lines.join('\n')}</pre>` : ''}`
}

function findingHtml({ description, differences, failures, causes, timeline, output, plan }: Finding, i: number): string {
  const rows = timeline.map(
    ({ atMs, source, message }) => `<tr class="${source}"><td>${atMs} ms</td><td>${source}</td><td>${text(message)}</td></tr>`,
  )
  return `<section id="finding-${i + 1}"><h2>Finding ${i + 1}: ${text(description)}</h2>
<p class="meta">Confirmed by a second run. <span class="expected">- without faults</span>, <span class="actual">+ with the fault</span></p>
${failures.map(({ check, message }) => `<h3>${text(check)}</h3><pre>${text(message)}</pre>`).join('')}
${differences.map(differenceHtml).join('')}
${causes ? `<h3>Causes</h3><pre>${text(causeLines(causes).join('\n'))}</pre>` : ''}<h3>Timeline</h3>${rowsTable(['Time', 'Source', 'Event'], rows)}
${folded('Operator output', output)}${folded('Plan: save it and pass it with --plan', [toYaml(plan)])}</section>`
}

function pointRow({ outcome, finding, description, symptoms = [] }: PointResult): string {
  const result = finding ? `<a href="#finding-${finding}">finding ${finding}</a>` : outcome
  return `<tr><td>${result}</td><td>${text(description)}${folded('Symptoms', symptoms)}</td></tr>`
}

function coverage(points: readonly PointResult[]): string {
  const outcomes = ['passed', 'failed', 'unconfirmed', 'not-reached', 'skipped']
  const count = (fault: string, outcome: string): number =>
    points.filter((point) => point.fault === fault && point.outcome === outcome).length
  const rows = [...new Set(points.map(({ fault }) => fault))].map((fault) => [
    fault,
    ...outcomes.map((outcome) => String(count(fault, outcome))),
  ])
  return table(['Fault', 'Passed', 'Failed', 'Unconfirmed', 'Not reached', 'Skipped'], rows)
}

export function htmlReport(result: ReportedResult): string {
  const { verdict, command, points, findings, varying } = result
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<title>Troupe hunt: ${verdict}</title><style>${style}${ownStyle}</style></head><body><main>
<h1>Troupe hunt</h1><p class="meta"><code>${text(result.deployed ?? command.join(' '))}</code></p>
<p><span class="verdict ${verdict}">${verdict}</span> ${text(summary(result))}</p>
${scopeLines(result)
  .map((note) => `<p>${text(note)}</p>`)
  .join('')}${coverage(points)}
${findings.map(findingHtml).join('\n')}
<h2>All points</h2>${rowsTable(['Result', 'Point'], points.map(pointRow))}
${folded('Values that vary without faults and were not compared', varying)}
</main></body></html>
`
}
