/** A hunt's result as one HTML page without scripts or external files. */

import { entryLine, unusedEntries } from '../../base/accepted.js'
import { producerOf } from '../../base/version.js'
import { causeLines } from '../../faults/causes.js'
import { diagnosticsHtml, diagnosticsLinks } from '../../faults/verdicts/report/diagnostics.js'
import { page } from '../../faults/verdicts/report/page.js'
import { limited, table, text } from '../../faults/verdicts/report/parts.js'
import { toYaml } from '../../kubernetes/api/codec/yaml-text.js'
import { harmTitles } from './harm.js'
import { acceptEntry, currentIdNote, diffLines, effectLines, headline, hintsFor, scopeLines, summary } from './report-text.js'
import { failsHunt } from './search/findings.js'
import { migrateResult } from './stored-result.js'
import type { Difference, Evidence, Finding, HuntResult, PointKind, PointResult, TimelineEntry } from './types.js'

const ownStyle = `
section{margin-top:28px;padding:0 20px 16px;border:1px solid var(--line);border-radius:8px}
section h2{margin-top:16px}h3{margin:16px 0 4px;font-size:15px}h2,h3,.meta,li{overflow-wrap:anywhere}pre{margin:4px 0;white-space:pre-wrap;overflow-wrap:anywhere}a{color:var(--bad)}
.expected{color:var(--good)}.actual{color:var(--bad)}tr.fault{background:var(--shade);font-weight:600}tr.workload{background:var(--card)}
h4{margin:10px 0 4px}p,h4{overflow-wrap:anywhere}.entry{color:var(--warn)}
.findings li{margin:8px 0;padding:8px 12px;border-left:3px solid var(--bad);background:var(--card)}.findings a{font-weight:600}.findings p{margin:0}
.findings .accepted{border-color:var(--soft)}.accepted a{color:var(--ink)}
`
const entriesBeforeFault = 2
const entriesShown = 10

const details = (title: string, html: string): string => `<details class="inline"><summary>${text(title)}</summary>${html}</details>`

const folded = (title: string, lines: readonly string[]): string =>
  lines.length > 0 ? details(title, `<pre>${text(lines.join('\n'))}</pre>`) : ''

const rowsTable = (head: readonly string[], rows: readonly string[]): string =>
  `<div class="scroll"><table><tr>${head.map((title) => `<th>${title}</th>`).join('')}</tr>${rows.join('')}</table></div>`

function differenceHtml(difference: Difference): string {
  const lines = diffLines(difference).map((line) => `<span class="${line.startsWith('-') ? 'expected' : 'actual'}">${text(line)}</span>`)
  const diff = lines.length > 0 ? `<pre>${lines.join('\n')}</pre>` : ''
  return `<h4>${text(headline(difference))}</h4>${lines.length > entriesShown ? details(`${lines.length} lines`, diff) : diff}`
}

type Numbered = Finding & { readonly number: number }

function labels(finding: Finding): string {
  const { id, accepted, harm, isBelowThreshold } = finding
  const ofHarm = ` · <b>Harm:</b> ${text(harmTitles[harm])}${isBelowThreshold ? ', below --fail-on' : ''}`
  const ofId = ` · <code>${text(id)}</code>${text(currentIdNote(finding))}`
  const ofAcceptance = accepted ? ` · <b>Accepted:</b> ${text(accepted)}` : ''
  return ofHarm + ofId + ofAcceptance
}

function findingList(findings: readonly Numbered[], points: readonly PointResult[]): string {
  const items = findings.map((finding) => {
    const { number, description } = finding
    const count = points.filter((point) => point.finding === number).length
    return `<li value="${number}"${failsHunt(finding) ? '' : ' class="accepted"'}><a href="#finding-${number}">${text(description)}</a>
<p>${text(effectLines(finding).join('; '))}</p><p class="meta">${count} ${count === 1 ? 'point' : 'points'}${labels(finding)}</p></li>`
  })
  return items.length > 0 ? `<h2>Findings</h2><ol class="findings">${items.join('\n')}</ol>` : ''
}

function timelineHtml(timeline: readonly TimelineEntry[]): string {
  const rows = timeline.map(
    ({ atMs, source, message }) => `<tr class="${source}"><td>${atMs} ms</td><td>${source}</td><td>${text(message)}</td></tr>`,
  )
  return rowsTable(['Time', 'Source', 'Event'], rows)
}

/** `anchor` is the id of its section. */
function evidenceHtml(evidence: Evidence, fault: PointKind, anchor: string, hints: readonly string[] = []): string {
  const { differences, failures, causes, timeline, output, diagnostics } = evidence
  const faultIndex = timeline.findIndex(({ source }) => source === 'fault')
  const nearFault = timeline.slice(faultIndex < 0 ? -entriesShown : Math.max(0, faultIndex - entriesBeforeFault)).slice(0, entriesShown)
  const [expected, actual] = fault === 'explore' ? ['expected', 'actual'] : ['without faults', 'with the fault']
  const legend = `<p><span class="expected">- ${expected}</span>, <span class="actual">+ ${actual}</span></p>`
  return `<h3>Causes</h3>${timelineHtml(nearFault)}${diagnosticsLinks(diagnostics, `${anchor}-`)}${causes ? `<pre>${text(causeLines(causes).join('\n'))}</pre>` : ''}
${failures.map(({ check, message }) => `<h3>${text(check)}</h3><pre>${text(message)}</pre>`).join('')}
${differences.length > 0 ? `<h3>Differences</h3>${legend}${differences.map(differenceHtml).join('')}` : ''}
${hints.map((hint) => `<p>${text(hint)}</p>`).join('')}
<h3>Details</h3>${details('Timeline', timelineHtml(timeline))}${folded('Operator output', output)}
${diagnosticsHtml(diagnostics, `${anchor}-`)}`
}

function unconfirmedHtml({ outcome, fault, description, symptoms = [], evidence }: PointResult, i: number): string {
  if (outcome !== 'unconfirmed') return ''
  const run = evidence ? details('The failed run', evidenceHtml(evidence, fault, `point-${i + 1}`)) : ''
  return `<section><h2>Unconfirmed: ${text(description)}</h2><p>${text(limited(symptoms).join('; '))}</p>${run}</section>`
}

function findingHtml(finding: Numbered): string {
  const { number, accepted, fault, description, plan } = finding
  return `<section id="finding-${number}"><h2>Finding ${number}: ${text(description)}</h2>
<p class="meta">Confirmed by a second run${labels(finding)}</p>
${evidenceHtml(finding, fault, `finding-${number}`, hintsFor(finding))}
${folded('Plan: save it and pass it with --plan', [toYaml(plan)])}
${folded('Entry for the --accepted file', accepted ? [] : [acceptEntry(finding)])}</section>`
}

function pointRow({ outcome, finding, description, symptoms = [] }: PointResult, findings: readonly Finding[]): string {
  const result = finding
    ? `<a href="#finding-${finding}">${findings[finding - 1]?.accepted ? 'accepted ' : ''}finding ${finding}</a>`
    : outcome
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

/** Formats a result as an HTML page. */
export function htmlReport(given: HuntResult): string {
  const result = migrateResult(given)
  const { outcome, command, points, findings, varying, hidden = [] } = result
  const numbered = findings.map((finding, i) => ({ ...finding, number: i + 1 }))
  const ordered = [...numbered.filter(({ accepted }) => !accepted), ...numbered.filter(({ accepted }) => accepted)]
  const entries = unusedEntries(result).map((entry) => `<p class="entry">${text(entryLine(entry))}</p>`)
  return page(
    `Troupe hunt: ${outcome}`,
    `<h1>Troupe hunt</h1><p class="meta"><code>${text(result.deployed ?? command.join(' '))}</code> · ${text(producerOf(result))}</p>
<p><span class="verdict ${outcome}">${outcome}</span> ${text(summary(result))}</p>
${findingList(ordered, points)}${entries.join('')}
${ordered.map(findingHtml).join('\n')}${points.map(unconfirmedHtml).join('')}
<h2>Coverage</h2>${scopeLines(result)
      .map((note) => `<p>${text(note)}</p>`)
      .join('')}${coverage(points)}
<h2>All points</h2>${rowsTable(
      ['Result', 'Point'],
      points.map((point) => pointRow(point, findings)),
    )}
${folded('Values that vary without faults and were not compared', varying)}
${folded(
  'What filters hid',
  hidden.map(({ filter, count, examples }) => `${filter} (${count}): ${examples.join('; ')}`),
)}`,
    ownStyle,
  )
}
