/** What a failed run shows, as the headline and the first blocks of a report's problem. Findings and unconfirmed failures share it. */

import { causeLines } from '../../../faults/causes.js'
import { diagnosticsHtml } from '../../../faults/verdicts/report/diagnostics.js'
import { linesHtml } from '../../../faults/verdicts/report/html.js'
import type { Block } from '../../../faults/verdicts/report/model.js'
import { text } from '../../../faults/verdicts/report/parts.js'
import { folded } from '../../../faults/verdicts/report/text.js'
import type { Evidence, Failure, HuntPlan, PointKind, TimelineEntry } from '../types.js'
import { diffLines, firstDiffLines, headline } from './differences.js'

export interface FailedRun extends Evidence {
  readonly fault: PointKind
  readonly description: string
  readonly plan?: object | undefined
}

const entriesBeforeFault = 2
const entriesShown = 6
const causeStepsShown = 5
const othersShown = 5

const failureLines = ({ check, message }: Failure): string[] => `${check}: ${message}`.split('\n')

/** The check of an explored change says more than the objects that differ. */
const leadingFailure = ({ fault, differences, failures }: FailedRun): Failure | undefined =>
  fault === 'explore' || differences.length === 0 ? failures[0] : undefined

export function headlineOf(run: FailedRun): string {
  const failure = leadingFailure(run)
  if (failure) return `${failure.message.split('\n', 1)[0]} (${failure.check})`
  return run.differences.map(headline)[0] ?? run.description
}

/** `anchor` begins the HTML ids of its logs. */
export function evidenceBlocks(run: FailedRun, anchor: string): Block[] {
  const { differences, timeline, output, diagnostics } = run
  const [, ...laterCauses] = run.causes ?? []
  const allValues = differences.flatMap((one) => [headline(one), ...diffLines(one).map((line) => `  ${line}`)])
  return [
    { title: 'Steps', lines: stepLines(run), linesMax: 8 },
    { title: 'Values', lines: valueLines(run), form: 'aligned' },
    { title: 'Also', lines: otherLines(run), form: 'aligned', linesMax: othersShown },
    { title: 'Cause', lines: firstCauseLines(run), form: 'aligned' },
    { title: 'Timeline', lines: nearFault(timeline), form: 'aligned' },
    detail('All values', allValues),
    detail('All causes', laterCauses.length > 0 || isCauseCut(run) ? causeLines(run.causes) : []),
    detail('All events', timeline.length > entriesShown ? timeline.map(timelineLine) : []),
    detail('Operator log', output),
    { title: 'Cluster', html: () => diagnosticsHtml(diagnostics, `${anchor}-`) },
  ]
}

/** A block that only the verbose text shows, and that is collapsed in HTML. */
export function detail(title: string, lines: readonly string[], form: Block['form'] = 'aligned'): Block {
  const html = (): string =>
    `<details class="inline"><summary>Show ${text(title.toLowerCase())}</summary>${linesHtml(lines, form)}</details>`
  return { title, lines, form, linesMax: 0, html: lines.length > 0 ? html : undefined }
}

/** The changes that the plan needs, with the fault after the one in which it began. */
function stepLines({ fault, description, steps = [], timeline, plan = {} }: FailedRun): string[] {
  if (fault === 'explore') return [description]
  const { omitChanges = [] } = plan as Partial<HuntPlan>
  const faultIndex = timeline.findIndex(({ source }) => source === 'fault')
  const laterChanges = faultIndex < 0 ? 0 : timeline.slice(faultIndex).filter(({ kind }) => kind === 'change').length
  const changes = steps.map((step, i) => (omitChanges.includes(i + 1) ? [] : `Change ${i + 1}: ${step}`))
  return changes.toSpliced(Math.max(0, steps.length - laterChanges), 0, `Fault: ${description}`).flat()
}

function valueLines({ fault, differences: [first] }: FailedRun): string[] {
  const lines = first ? firstDiffLines(first) : []
  if (!first || lines.length === 0) return []
  return [`${first.object} (${fault === 'explore' ? '- expected, + actual' : '- without the fault, + with it'})`, ...lines]
}

/** What is wrong besides the headline. */
function otherLines(run: FailedRun): string[] {
  const leading = leadingFailure(run)
  const failures = run.failures.flatMap((one) => failureLines(one).slice(one === leading ? 1 : 0))
  return [...failures, ...run.differences.slice(leading ? 0 : 1).map(headline)]
}

const wholeFirstCause = ({ causes = [] }: FailedRun): string[] => causeLines(causes.slice(0, 1)).filter((line) => line.trim())
const isCauseCut = (run: FailedRun): boolean => wholeFirstCause(run).length > 1 + causeStepsShown

function firstCauseLines(run: FailedRun): string[] {
  const [title, ...steps] = wholeFirstCause(run)
  return title ? [title, ...steps.slice(-causeStepsShown)] : []
}

const timelineLine = ({ atMs, source, message }: TimelineEntry): string => `${String(atMs).padStart(6)} ms  ${source.padEnd(8)}  ${message}`

/** The entries around the fault, or else the last ones. */
function nearFault(timeline: readonly TimelineEntry[]): string[] {
  const faultIndex = timeline.findIndex(({ source }) => source === 'fault')
  const usualStart = faultIndex < 0 ? timeline.length : faultIndex - entriesBeforeFault
  const start = Math.max(0, Math.min(usualStart, timeline.length - entriesShown))
  return folded(timeline.slice(start).map(timelineLine), entriesShown, 0)
}
