/** Turns the result of a check of manifests into a report. */

import { tally } from '../../../base/lists.js'
import { producerOf } from '../../../base/version.js'
import type { FilterName } from '../../../faults/verdicts/filters.js'
import { entriesBlock, entryCases } from '../../../faults/verdicts/report/accepted.js'
import { remark, tableHtml } from '../../../faults/verdicts/report/html.js'
import type { Block, Report, ReportProblem } from '../../../faults/verdicts/report/model.js'
import { count, some, without } from '../../../faults/verdicts/report/parts.js'
import type { ManifestApplication, ManifestFinding, ManifestResult } from '../types.js'
import { type ReportedFinding, type ReportedResult, withOneFindingPerCause } from './causes.js'
import { podChart } from './chart.js'
import { foldNotes, isOpen } from './findings.js'
import { problemOf, type ReplayOptions } from './problem.js'
import { manifestStyle } from './style.js'

/** For the charts of all findings and notes together. */
const chartCharactersMax = 3_000_000
const assumptionsMax = 3

/** These assumptions hold for nearly every input, and the manual describes them. */
const standingFilters: readonly string[] = [
  'working-container',
  'assumed-nodes',
  'node-size',
  'drain-pace',
  'one-node-zone',
] satisfies FilterName[]

export function manifestReport(given: ManifestResult, options: ReplayOptions = {}): Report {
  const result = withOneFindingPerCause(given)
  const { outcome, findings, notChecked, applications = [], timelines } = result
  const chartOf = budgetedCharts(result)
  const problemFor = (finding: ReportedFinding): ReportProblem => problemOf(finding, options, () => chartOf(finding))
  const noteFor = (note: ReportedFinding): ReportProblem => ({
    ...problemFor(note),
    ...{ status: 'note', brief: undefined, testCase: undefined },
    headline: `${note.message}${note.applications.length > 1 ? ` (in ${some(note.applications)})` : ''}`,
  })
  const { separate, shared } = foldNotes(result.notes)
  const ofApplications = applications.flatMap(({ name, reason }) => (reason === undefined ? [] : `${name}: ${reason}`))
  const reasons = outcome === 'inconclusive' ? [...new Set([...notChecked.slice(0, 1), ...ofApplications])] : []
  const [firstRun] = timelines
  return {
    title: 'troupe check',
    outcome,
    summary: summaryOf(result),
    problems: [
      ...findings.map(problemFor),
      ...separate.map(noteFor),
      ...shared.map((headline): ReportProblem => ({ status: 'note', headline, blocks: [] })),
    ],
    reasons,
    checked: result.checked,
    notChecked: without(notChecked, [...reasons, ...ofApplications]),
    sections: [
      { title: 'Not checked', lines: without(ofApplications, reasons) },
      entriesBlock(result),
      { title: 'Applications', html: () => applicationsHtml(applications) },
      { title: 'Pods on nodes', html: firstRun && (() => podChart(firstRun)) },
      ...assumptionBlocks(result),
    ],
    producer: producerOf(result),
    junit: { group: 'manifests', cases: entryCases(result) },
    style: manifestStyle,
  }
}

function assumptionBlocks({ assumed, hidden = [], outcome }: ManifestResult): Block[] {
  const sentences = hidden.filter(({ filter }) => standingFilters.includes(filter)).flatMap(({ examples }) => examples)
  const standing = assumed.filter((line) => sentences.some((sentence) => line.includes(sentence)))
  return [
    { title: 'Assumed', lines: without(assumed, standing), linesMax: outcome === 'failed' ? 0 : assumptionsMax },
    { title: 'Assumed', lines: standing, linesMax: 0 },
  ]
}

const applicationsHtml = (applications: readonly ManifestApplication[]): string =>
  tableHtml(
    ['name', 'status', 'reason'],
    applications.map(({ name, status, reason = '' }) => [name, status, reason]),
  )

/** Returns a function that draws a finding's chart, until the charts together have reached their size limit. */
function budgetedCharts({ timelines }: ManifestResult): (finding: ManifestFinding) => string {
  let left = chartCharactersMax
  return (finding) => {
    const run = timelines[finding.timeline]
    if (!run || finding.workloads.length === 0) return ''
    if (left <= 0) return remark('This chart is left out to limit the size of the report.')
    const chart = podChart(run, finding)
    left -= chart.length
    return chart
  }
}

function summaryOf({ findings, notes, workloads, nodes, zones, seeds, applications }: ReportedResult): string {
  const open = findings.filter(isOpen).length
  const reviewed = findings.filter((one) => one.accepted !== undefined).length
  const known = findings.length - open - reviewed
  const accepted = `${reviewed > 0 ? `, ${reviewed} accepted` : ''}${known > 0 ? `, ${known} also in the base` : ''}`
  const found = `${count(open, 'finding')}${accepted}, ${count(notes.length, 'note')}`
  if (applications) return `${found}; ${applicationCounts(applications)}; ${count(workloads.length, 'workload')}`
  const cluster = `${count(workloads.length, 'workload')} on ${count(nodes, 'node')}${zones > 0 ? ` in ${count(zones, 'zone')}` : ''}`
  return `${found}; ${cluster}, ${count(seeds.length, 'seed')}`
}

/** Returns a text such as "48 of 50 applications checked, 2 left out". */
function applicationCounts(applications: readonly ManifestApplication[]): string {
  const others = tally(applications.flatMap(({ status, checked }) => (checked ? [] : status.replace('-', ' '))))
  const checked = applications.filter((one) => one.checked).length
  return [`${checked} of ${count(applications.length, 'application')} checked`, ...[...others].map(([status, n]) => `${n} ${status}`)].join(
    ', ',
  )
}
