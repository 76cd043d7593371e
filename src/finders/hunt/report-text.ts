/** A hunt's result for a terminal or an assertion message. */

import { entryLine, unusedEntries } from '../../base/accepted.js'
import { bisect } from '../../base/lists.js'
import { producerOf } from '../../base/version.js'
import { causeLines } from '../../faults/causes.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { count, limited } from '../../faults/verdicts/report/parts.js'
import { isLabel, isOfResource, labelPaths } from './check-output.js'
import { harmTitles } from './harm.js'
import { varyingMark } from './masks/template.js'
import { classOfFault, classOfId } from './search/finding-id.js'
import { failsHunt } from './search/findings.js'
import { actionPaths } from './skipped-actions.js'
import { migrateResult } from './stored-result.js'
import type { Difference, Finding, HuntPlan, HuntResult } from './types.js'

type Field = Difference['fields'][number]

const valueLengthMax = 200
const diffLinesMax = 4
const contextLength = 40
const effects: Readonly<Record<Difference['type'], string>> = {
  missing: 'is missing',
  extra: 'should not exist',
  changed: 'differs',
  recreated: 'was deleted and created again',
  transient: 'was created and deleted again',
  regenerated: 'has a generated value that was replaced',
  inconsistent: 'has a copy of a generated value that does not match',
}

const shortened = (value: string): string => (value.length > valueLengthMax ? `${value.slice(0, valueLengthMax)}...` : value)
const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`)

const skippedActions = [
  [actionPaths.replaced, 'was not replaced'],
  [actionPaths.ran, 'did not run'],
  [actionPaths.renewed, 'was not renewed'],
] as const

/** Such as 'Outside resource b-2 (demo) in buckets leaked'. Undefined for any other difference. */
function resourceHeadline({ object, type, fields }: Difference): string | undefined {
  const [name, original] = [labelPaths.resource, labelPaths.original].map((label) => {
    const field = fields.find(({ path }) => path === label)
    return field && shortened(field.actual ?? field.expected ?? '')
  })
  if (!name || !isOfResource({ object })) return undefined
  const list = object.replace(/^\S+ /, '')
  const resource = `Outside resource ${name}${list === 'resource' ? '' : ` in ${list}`}`
  if (type === 'extra') return original ? `${resource} exists twice: it duplicates ${original}` : `${resource} leaked`
  const paths = fields.filter((field) => !isLabel(field)).map(({ path }) => path)
  return type === 'changed' ? `${resource} is wrong: ${shortened(paths.join(', '))}` : `${resource} ${effects[type]}`
}

export function headline({ object, type, fields }: Difference): string {
  const ofResource = resourceHeadline({ object, type, fields })
  if (ofResource) return ofResource
  const skipped = skippedActions.find(([path]) => fields[0]?.path.endsWith(path))
  if (skipped) return `${object} ${skipped[1]}`
  if (object.endsWith('*') && (type === 'extra' || type === 'missing')) return `${object}: too ${type === 'extra' ? 'many' : 'few'} objects`
  return `${object} ${effects[type]}`
}

/** Drops the common start of two long values, so that their first difference is shown. A varying part matches anything. */
function fromDifference(field: Field): Field {
  const { expected = '', actual = '' } = field
  if (Math.min(expected.length, actual.length) === 0 || Math.max(expected.length, actual.length) <= valueLengthMax) return field
  let inExpected = 0
  let inActual = 0
  for (const [index, part] of expected.split(varyingMark).entries()) {
    const find = (length: number): number => actual.indexOf(part.slice(0, length), inActual)
    const length = bisect(0, part.length, (at) => find(at + 1) < 0 || (index === 0 && find(at + 1) > 0))
    inActual = find(length) + length
    inExpected += length + (index > 0 ? varyingMark.length : 0)
    if (length < part.length) break
  }
  const from = (text: string, at: number): string => (at > valueLengthMax / 2 ? `...${text.slice(at - contextLength)}` : text)
  return { ...field, expected: from(expected, inExpected), actual: from(actual, inActual) }
}

/** `-` is the run without faults, and `+` the run with the fault. */
export function diffLines({ fields }: Difference): string[] {
  const shown = fields.filter(({ path }) => path !== labelPaths.resource && path !== labelPaths.original)
  return shown
    .map(fromDifference)
    .flatMap(({ path, expected, actual }) => [
      ...(expected ? [`- ${path}: ${shortened(expected)}`] : []),
      ...(actual ? [`+ ${path}: ${shortened(actual)}`] : []),
    ])
}

/** If they do not all fit, the last line names the other fields that differ. */
function firstDiffLines(difference: Difference): string[] {
  const lines = limited(diffLines(difference), diffLinesMax)
  const isShown = (path: string): boolean => lines.some((line) => line.startsWith(`${path}: `, 2))
  const others = difference.fields.filter((field) => difference.type === 'changed' && !isLabel(field) && !isShown(field.path))
  return others.length > 0 ? lines.with(-1, `${lines.at(-1)} Also wrong: ${shortened(others.map(({ path }) => path).join(', '))}`) : lines
}

export function summary({ findings, points, durationMs, jobs }: HuntResult): string {
  const outcomes = points.map(({ outcome }) => outcome)
  const counts = [...new Set(outcomes)].map((outcome) => `${outcomes.filter((one) => one === outcome).length} ${outcome.replace('-', ' ')}`)
  if (jobs > 1) counts.push(`${jobs} jobs`)
  const accepted = findings.filter((finding) => finding.accepted).length
  const failing = findings.filter(failsHunt).length
  const ran = outcomes.filter((outcome) => outcome !== 'skipped').length
  const milder = findings.length - failing - accepted
  const found = [
    count(failing, 'finding'),
    ...(accepted > 0 ? [`${accepted} accepted`] : []),
    ...(milder > 0 ? [`${milder} below --fail-on`] : []),
  ]
  return `${found.join(' and ')} in ${ran < points.length ? `${ran} of ` : ''}${count(points.length, 'point')} (${[...counts, formatDuration(durationMs)].join(', ')})`
}

/** What is wrong, without the details. */
export const effectLines = ({ failures, differences }: Finding): string[] =>
  limited([...new Set([...failures.map(({ check }) => check), ...differences.map(headline)])])

/** One line, for the progress and the summary. */
export const findingTitle = (finding: Finding): string =>
  `${finding.differences.map(headline)[0] ?? finding.failures[0]?.check} (${finding.accepted ? 'accepted' : finding.harm}): ${finding.description}`

/** An entry for the file of accepted findings. It is invalid until it has a reason. */
export const acceptEntry = ({ id, fault }: Finding): string =>
  `- { id: ${id}, ${classOfId(id) === classOfFault(fault) && classOfId(id) !== fault ? `fault: ${fault}, ` : ''}reason: "" }`

/** What a reader may not expect of this fault's findings. */
export function hintsFor({ fault, plan }: Finding): string[] {
  if (fault === 'drift') return ['If the operator need not repair this, declare it with --allow-drift KIND[/NAME][:FIELD].']
  if (fault === 'stale-read') return ['If a read of the real service always shows the last write, leave stale-read out of --faults.']
  const { point } = plan as Partial<HuntPlan>
  const skips = point?.fault === 'missed-event' ? point.through > point.change : fault === 'early-change'
  return skips
    ? [
        'The result depends on whether the operator sees a passing state. The run without faults may be the wrong one, if it keeps a trace of that state.',
      ]
    : []
}

const harmLine = ({ harm }: Finding): string => `Harm: ${harmTitles[harm]} (${harm})`

/** Follows a finding's id, if that is an older one. */
export const currentIdNote = ({ currentId }: Finding): string => (currentId ? ` (an older id: replace it with ${currentId})` : '')

/** At most 30 lines. The HTML report has the rest. */
export function findingLines(finding: Finding, i: number): string[] {
  const { id, partIds = [], accepted, description, differences, failures, causes = [], timeline, plan } = finding
  if (!failsHunt(finding))
    return [
      `${accepted ? 'Accepted' : 'Milder'} finding ${i + 1}: ${description}`,
      ...indented([
        ...effectLines(finding),
        harmLine(finding),
        `Id: ${id}${currentIdNote(finding)}`,
        `Reason: ${accepted?.trim() ?? 'its harm is below --fail-on'}`,
      ]),
      '',
    ]
  const faultIndex = timeline.findIndex(({ source }) => source === 'fault')
  const nearFault = timeline.slice(faultIndex < 0 ? -6 : Math.max(0, faultIndex - 2))
  const { omitChanges = [] } = plan as Partial<HuntPlan>
  const [first, ...others] = differences
  const [title, ...steps] = causeLines(causes.slice(0, 1)).filter((line) => line.trim())
  const details = [
    ...(first ? [headline(first), ...indented(firstDiffLines(first))] : []),
    ...limited([...failures.flatMap(({ check, message }) => `${check}: ${message}`.split('\n')), ...others.map(headline)], first ? 5 : 10),
    harmLine(finding),
    ...(title ? [title, ...steps.slice(-5)] : []),
    faultIndex < 0 ? 'End of the timeline:' : 'Timeline around the fault:',
    ...indented(
      limited(
        nearFault.map(({ atMs, source, message }) => `${String(atMs).padStart(6)} ms  ${source.padEnd(8)}  ${message}`),
        6,
      ),
    ),
    ...(omitChanges.length > 0 ? [`Not needed to reproduce it: change ${omitChanges.join(', ')}`] : []),
    ...hintsFor(finding),
    `Id: ${id}. To accept it, add this to the --accepted file with a reason:`,
    `  ${acceptEntry(finding)}`,
    ...(partIds.length > 0 ? [`With --shard or --budget, also accept its parts: ${partIds.join(', ')}`] : []),
  ]
  return [`Finding ${i + 1}: ${description}`, ...indented(details), '']
}

/** What was checked and what was not, and the notes. */
export function scopeLines({ checked, notChecked, notes }: HuntResult): string[] {
  const labelled = (label: string, lines: readonly string[]): string[] => (lines.length > 0 ? [`${label}: ${lines.join('; ')}.`] : [])
  const limits = notChecked.filter((line) => !notes.includes(line))
  return [...labelled('Checked', checked), ...labelled('Not checked', limits), ...notes]
}

/** Formats a result as text. */
export function textReport(given: HuntResult): string {
  const result = migrateResult(given)
  const doubtful = result.points.filter(({ outcome }) => outcome === 'unconfirmed' || outcome === 'not-reached')
  return [
    ...result.findings.flatMap(findingLines),
    ...limited(
      doubtful.map(
        ({ outcome, description, symptoms }) => `${outcome}: ${description}${symptoms ? `: ${shortened(symptoms.join('; '))}` : ''}`,
      ),
    ),
    ...scopeLines(result),
    `Version: ${producerOf(result)}`,
    ...unusedEntries(result).map(entryLine),
    // Several findings do not fit on a screen, so the report ends with a list of them.
    ...(result.findings.length > 1
      ? limited(
          result.findings.map((finding, i) => `${i + 1}. ${findingTitle(finding)}`),
          20,
        )
      : []),
    `${result.outcome}: ${summary(result)}`,
  ].join('\n')
}
