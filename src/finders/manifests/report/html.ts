/** Renders a check of manifests as one HTML page. The page is a pure function of the result, and has no scripts or external resources. */

import { entryLine } from '../../../base/accepted.js'
import { producerOf } from '../../../base/version.js'
import { listSection, page } from '../../../faults/verdicts/report/page.js'
import { count, some, table, text } from '../../../faults/verdicts/report/parts.js'
import { formatExplanation } from '../../../kubernetes/why/format.js'
import type { ManifestFinding, ManifestResult, StoryLine } from '../types.js'
import { type ReportedFinding, withOneFindingPerCause } from './causes.js'
import { podChart } from './chart.js'
import { manifestStyle } from './style.js'
import { checkReportOptions, foldNotes, isOpen, type ManifestReportOptions, nameOf, placeOf } from './text.js'
import { clockTime } from './time-axis.js'

/** These bound the size of the page. `entries` is for each section, and `chartCharacters` for the charts of all findings and notes. */
const limits = { entries: 200, storyLines: 30, characters: 1_000, whyCharacters: 6_000, chartCharacters: 3_000_000 }
/** The number of findings that start expanded. */
const findingsOpen = 3

/** Formats the result of checkManifests() as an HTML page. */
export function manifestReportHtml(given: ManifestResult, options: ManifestReportOptions = {}): string {
  checkReportOptions('htmlReport()', options)
  const result = withOneFindingPerCause(given)
  const { outcome, findings, timelines, seeds } = result
  const failing = findings.filter(isOpen)
  const accepted = findings.filter((finding) => finding.accepted !== undefined)
  const known = findings.filter((finding) => !isOpen(finding) && finding.accepted === undefined)
  const notes = foldNotes(result.notes)
  const chartOf = budgetedCharts(result)
  const section = (title: string, all: readonly ReportedFinding[], lead = '', lines: readonly string[] = []): string => {
    const entries = all.slice(0, limits.entries).map((finding, i) => {
      const attributes = all === failing ? `class="finding failing"${i < findingsOpen ? ' open' : ''}` : 'class="finding"'
      return `<details ${attributes}>${summaryOf(finding)}${factsOf(finding, options)}${chartOf(finding)}</details>`
    })
    entries.push(...lines.map((line) => `<p>${clipped(line, limits.whyCharacters)}</p>`))
    return entries.length > 0 ? `<section><h2>${title}</h2>${lead && remark(lead)}${entries.join('\n')}${overflow(all)}</section>` : ''
  }
  const facts = [
    producerOf(result),
    'simulated, virtual time',
    count(result.workloads.length, 'workload'),
    count(result.nodes, 'node') + (result.zones > 0 ? ` in ${count(result.zones, 'zone')}` : ''),
    seedList(seeds),
  ]
  return page(
    `Manifest check: ${outcome}`,
    `<header><h1>Manifest check</h1><p class="verdict ${outcome}">${clipped(headline(result, failing.length))}</p>${remark(facts.join(' · '))}</header>
${section('Findings', failing)}
${section('Accepted findings', accepted)}${unmatchedSection(result)}${section('Findings that the base revision also has', known)}${applicationsSection(result)}
${section('Notes', notes.separate, 'Notes are expected consequences, or depend on a guess. They do not fail the check.', notes.shared)}
${timelines[0] ? `<section><h2>Pods on nodes</h2>${podChart(timelines[0])}</section>` : ''}
${boundedList('Assumed', result.assumed)}${boundedList('Checked', result.checked)}${boundedList('Not checked', result.notChecked)}`,
    manifestStyle,
  )
}

function headline({ outcome, findings, notes, notChecked }: ManifestResult, failing: number): string {
  if (outcome === 'inconclusive') return ['Inconclusive', ...notChecked.slice(0, 1)].join(': ')
  const accepted = findings.filter((one) => one.accepted !== undefined).length
  const numbers = {
    finding: failing,
    'accepted finding': accepted,
    'earlier finding': findings.length - failing - accepted,
    note: notes.length,
  }
  const counts = Object.entries(numbers).flatMap(([noun, n]) => (n > 0 ? count(n, noun) : []))
  return `${outcome === 'passed' ? 'Passed' : 'Failed'}${counts.length > 0 ? `: ${counts.join(', ')}` : ''}`
}

/** Returns a function that draws a finding's chart, until the charts together have reached their size limit. */
function budgetedCharts({ timelines }: ManifestResult): (finding: ManifestFinding) => string {
  let left = limits.chartCharacters
  return (finding) => {
    const run = timelines[finding.timeline]
    if (!run || finding.workloads.length === 0) return ''
    if (left <= 0) return remark('This chart is left out to limit the size of the report.')
    const chart = podChart(run, finding)
    left -= chart.length
    return chart
  }
}

function summaryOf({ message, rule, location }: ManifestFinding): string {
  return `<summary><b>${clipped(message)}</b><span>${clipped(`${placeOf(location)} · ${rule}`)}</span></summary>`
}

function factsOf(finding: ReportedFinding, { replayOf, replayHint }: ManifestReportOptions): string {
  const { object, field, why, replay } = finding
  const explanation = why && formatExplanation(why).trim()
  const steps = replay.steps ? `, steps: ${replay.steps.join(', ') || 'none'}` : ''
  const facts = {
    Accepted: clipped(finding.accepted ?? ''),
    [finding.applications.length > 1 ? 'Applications' : 'Application']: clipped(finding.applications.join(', '), limits.whyCharacters),
    Object: clipped(nameOf(object)),
    Field: field && `<code>${clipped(field)}</code>`,
    Story: storyList(finding.story),
    Why: explanation && indentedBlock(cut(explanation, limits.whyCharacters)),
    Remedy: clipped(finding.remedy),
    'Seen with': finding.seeds.length > 0 && clipped(seedList(finding.seeds)),
    // The command and the ID are for copying, so they are never cut.
    Replay:
      (replayOf ? `<pre>${text(replayOf(finding))}</pre>` : text(`seed ${replay.seed}${steps}`)) +
      (replayHint ? remark(`(${replayHint})`) : ''),
    ID: finding.ids.map((id) => `<code>${text(id)}</code>`).join('<br>'),
  }
  const rows = Object.entries(facts).map(([name, html]) => (html ? `<dt>${name}</dt><dd>${html}</dd>` : ''))
  return `<dl>${rows.join('')}</dl>`
}

/** Renders preformatted text in which a line that wraps keeps its indentation. */
function indentedBlock(block: string): string {
  const lines = block.split('\n').map((line) => `<span style="--indent:${line.search(/\S|$/) + 1}ch">${text(line)}\n</span>`)
  return `<pre>${lines.join('')}</pre>`
}

/** Renders a story as a numbered list. A long one keeps its start and its end. */
function storyList(story: readonly StoryLine[]): string {
  const items = story.map((line, i) => `<li value="${i + 1}"><span>${clockTime(line.atMs)}</span> ${clipped(line.text)}</li>`)
  const excess = items.length - limits.storyLines
  if (excess > 0) items.splice(limits.storyLines / 2, excess, `<li class="meta">Not shown: ${count(excess, 'line')}.</li>`)
  return items.length > 0 ? `<ol>${items.join('')}</ol>` : ''
}

function applicationsSection({ applications }: ManifestResult): string {
  if (!applications) return ''
  const rows = applications.slice(0, limits.entries).map(({ name, status, reason = '' }) => [name, status, cut(reason)])
  return `<section><h2>Applications</h2>${table(['name', 'status', 'reason'], rows)}${overflow(applications)}</section>`
}

/** Lists the entries that accept no finding. */
function unmatchedSection({ accepted }: ManifestResult): string {
  const unmatched = accepted.filter(({ status }) => status !== 'found')
  const ambiguous = accepted.filter(({ replacements }) => replacements).slice(0, limits.entries)
  const advice = ambiguous.map((entry) => `<p>${text(entryLine(entry))}</p>`).join('')
  if (unmatched.length === 0) return advice
  const rows = unmatched.slice(0, limits.entries).map(({ id, reason, status, gap = '' }) => [status, id, cut(reason), cut(gap)])
  return `${advice}<section><h2>Accepted, but not found</h2>${table(['status', 'ID', 'reason', 'could be hidden by'], rows)}${overflow(unmatched)}</section>`
}

function boundedList(title: string, items: readonly string[]): string {
  const shown = items.slice(0, limits.entries).map((item) => cut(item))
  return listSection(title, shown, 'plain') + overflow(items)
}

const seedList = (seeds: readonly string[]): string => `${seeds.length === 1 ? 'seed' : 'seeds'} ${some(seeds)}`

const remark = (sentence: string): string => `<p class="meta">${clipped(sentence)}</p>`

/** The remark below a list that had more entries than are shown. */
const overflow = ({ length }: readonly unknown[]): string =>
  length > limits.entries ? remark(`Not shown: ${length - limits.entries} more. The JSON result has them all.`) : ''

const cut = (value: string, length = limits.characters): string =>
  value.length > length ? `${value.slice(0, length)}… (${count(value.length - length, 'more character')})` : value

/** Cuts and escapes text. */
const clipped = (value: string, length?: number): string => text(cut(value, length))
