/** Turns a hunt's result into the report that all bug finders share. */

import { grouped } from '../../../base/lists.js'
import { producerOf } from '../../../base/version.js'
import { formatDuration } from '../../../faults/verdicts/duration.js'
import { entriesBlock, entryCases } from '../../../faults/verdicts/report/accepted.js'
import type { TestCase } from '../../../faults/verdicts/report/junit-suite.js'
import type { Block, Report, ReportProblem } from '../../../faults/verdicts/report/model.js'
import { alignedLines, count, some, table, without } from '../../../faults/verdicts/report/parts.js'
import { problemLines } from '../../../faults/verdicts/report/text.js'
import { failsHunt } from '../search/findings.js'
import { migrateResult } from '../stored-result.js'
import type { HuntResult, PointKind, PointResult } from '../types.js'
import { detail } from './evidence.js'
import { findingTitle, type ProblemContext, problemOfFinding, problemOfUnconfirmed } from './problems.js'

/** Returns the command that replays the plan with this name. See plansOf(). */
export type ReplayCommand = (name: string) => string

type SameSymptoms = [PointResult, ...PointResult[]]

const faultWords: Readonly<Record<PointKind, string>> = {
  'crash-after': 'crashes',
  'crash-before': 'crashes',
  restart: 'restarts',
  'lost-response': 'lost responses',
  'slow-response': 'slow responses',
  conflict: 'write conflicts',
  'api-error': 'failed requests',
  'stale-view': 'stale caches',
  'lagging-cache': 'stale caches',
  'stale-read': 'stale reads of the service',
  'missed-event': 'missed events',
  drift: "other clients' edits",
  'early-change': 'changes during a reconcile',
  'unready-pods': 'pending pods',
  'late-collection': 'late garbage collection',
  'hand-over': 'changes of leader',
  'deposed-leader': 'changes of leader',
  plan: 'the chaos plan',
  random: 'several faults at once',
  explore: 'generated changes to the sample',
}
const pointOutcomes = ['passed', 'failed', 'unconfirmed', 'not-reached', 'skipped'] as const
const junitTags = { passed: undefined, failed: 'failure', unconfirmed: 'error', 'not-reached': 'error', skipped: 'skipped' } as const

const findingName = (index: number): string => `finding-${index + 1}`
const unconfirmedName = (index: number): string => `unconfirmed-${index + 1}`

/** In each group, a point that has evidence comes first. */
function unconfirmedOf({ points }: HuntResult): SameSymptoms[] {
  const unconfirmed = points.filter(({ outcome }) => outcome === 'unconfirmed')
  const groups = [...grouped(unconfirmed, ({ id, symptoms }) => symptoms?.join('\n') ?? id).values()]
  return groups.map((same) => same.toSorted((a, b) => Number(!a.evidence) - Number(!b.evidence)) as SameSymptoms)
}

/** The plans of the report's problems, by a name such as 'finding-1' or 'unconfirmed-1'. */
export function plansOf(result: HuntResult): Map<string, object> {
  return new Map([
    ...result.findings.map(({ plan }, i) => [findingName(i), plan] as const),
    ...unconfirmedOf(result).flatMap(([{ plan }], i) => (plan ? [[unconfirmedName(i), plan] as const] : [])),
  ])
}

/** Without `replayCommand`, a problem shows its plan instead. */
export function huntReport(given: HuntResult, replayCommand?: ReplayCommand): Report {
  const result = migrateResult(given)
  const { outcome, notes, notChecked, durationMs } = result
  const contextOf = (name: string): ProblemContext => ({ name, replay: replayCommand?.(name), result })
  const findings = result.findings.map((finding, i) => problemOfFinding(finding, contextOf(findingName(i))))
  const unconfirmed = unconfirmedOf(result).map((same, i) => ({ same, problem: problemOfUnconfirmed(same, contextOf(unconfirmedName(i))) }))
  const problemAt = (point: PointResult): ReportProblem | undefined =>
    findings[(point.finding ?? 0) - 1] ?? unconfirmed.find(({ same }) => same.includes(point))?.problem
  // A result lists what prevents a pass both as a note and as not checked.
  const reasons = notChecked.filter((line) => notes.includes(line))
  return {
    title: 'troupe hunt',
    outcome,
    summary: summaryOf(result),
    problems: [...findings, ...unconfirmed.map(({ problem }) => problem)],
    reasons,
    checked: [...recoveriesOf(result), ...result.checked],
    notChecked: without(notChecked, reasons),
    sections: sectionsOf(result, without(notes, reasons)),
    producer: producerOf(result),
    junit: {
      group: 'hunt',
      durationMs,
      cases: [...result.points.map((one) => caseOf(one, problemAt(one), result)), ...entryCases(result)],
    },
  }
}

/** Such as '1 finding in 57 of 60 fault points: 55 passed, 2 failed; 2.5 min'. */
function summaryOf({ findings, points, durationMs }: HuntResult): string {
  const withOutcome = (outcome: PointResult['outcome']): number => points.filter((point) => point.outcome === outcome).length
  const accepted = findings.filter((finding) => finding.accepted).length
  const failing = findings.filter(failsHunt).length
  const milder = findings.length - failing - accepted
  const found = [count(failing, 'finding'), accepted > 0 && `${accepted} accepted`, milder > 0 && `${milder} below --fail-on`]
  const ran = points.length - withOutcome('skipped')
  const share = `${ran < points.length ? `${ran} of ` : ''}${count(points.length, 'fault point')}`
  const outcomes = pointOutcomes.filter((outcome) => outcome !== 'skipped' && withOutcome(outcome) > 0)
  const counts = outcomes.map((outcome) => `${withOutcome(outcome)} ${outcome.replace('-', ' ')}`).join(', ')
  const unitMs = durationMs < 120_000 ? 1_000 : 6_000
  const roundedMs = Math.round(durationMs / unitMs) * unitMs
  const isUniform = ran === withOutcome('passed')
  return `${found.filter(Boolean).join(' and ')} in ${share}${isUniform ? '' : `: ${counts}`}; ${formatDuration(roundedMs)}`
}

/** The faults that passed, in words. */
function recoveriesOf({ points }: HuntResult): string[] {
  const passed = points.filter(({ outcome }) => outcome === 'passed')
  const kinds = [...grouped(passed, ({ fault }) => faultWords[fault])].map(([words, same]) => `${words} (${same.length})`)
  return kinds.length > 0 ? [`the operator's recovery from ${kinds.join(', ')}`] : []
}

const pointLine = ({ description, symptoms }: PointResult): string => (symptoms ? `${description}: ${some(symptoms, '; ')}` : description)

function sectionsOf(result: HuntResult, notes: readonly string[]): Block[] {
  const { outcome, command, deployed, findings, points, varying, hidden = [] } = result
  const failing = findings.filter(failsHunt)
  const notReached = points.filter((point) => point.outcome === 'not-reached')
  const resultOf = (point: PointResult): string => (point.finding ? findingName(point.finding - 1) : point.outcome)
  return [
    // Several findings do not fit on a screen, so the text ends with a list of them.
    { title: 'Findings', lines: failing.length > 1 ? failing.map(findingTitle) : [], linesMax: 20 },
    { title: 'Not reached', lines: notReached.map(pointLine), linesMax: outcome === 'inconclusive' ? 5 : 0 },
    entriesBlock(result),
    { title: 'Notes', lines: notes, linesMax: outcome === 'passed' ? 3 : 5 },
    { title: 'Operator', lines: [deployed ?? command.join(' ')], linesMax: 0 },
    coverageOf(points),
    detail('All points', alignedLines(points.map((point) => [resultOf(point), pointLine(point)]))),
    detail('Not compared', varying),
    detail(
      'Filtered',
      hidden.map(({ filter, count: hits, examples }) => `${filter} (${hits}): ${some(examples, '; ')}`),
    ),
  ]
}

function coverageOf(points: readonly PointResult[]): Block {
  const head = ['Fault', 'Passed', 'Failed', 'Unconfirmed', 'Not reached', 'Skipped']
  const rows = [...grouped(points, ({ fault }) => fault)].map(([fault, same]) => [
    fault,
    ...pointOutcomes.map((outcome) => String(same.filter((point) => point.outcome === outcome).length)),
  ])
  if (rows.length === 0) return { title: 'Coverage' }
  return { title: 'Coverage', lines: alignedLines([head, ...rows]), form: 'aligned', linesMax: 0, html: () => table(head, rows) }
}

function caseOf(point: PointResult, problem: ReportProblem | undefined, result: HuntResult): TestCase {
  const { fault, description, outcome, isTolerated, symptoms = [] } = point
  const isExcused = problem?.status === 'excused' || isTolerated || (result.outcome === 'passed' && outcome === 'not-reached')
  const head = { group: fault, name: description, tag: isExcused ? 'skipped' : junitTags[outcome] } as const
  if (!problem) return { ...head, message: outcome, lines: symptoms }
  return { ...head, message: problem.brief ?? problem.headline, lines: problemLines(problem) }
}
