/** Formats the result of a manifest check as text, for a terminal or an assertion message. */

import { entryLine, unusedEntries } from '../../../base/accepted.js'
import { tally } from '../../../base/lists.js'
import { refuseUnknownOptions } from '../../../base/unknown-option.js'
import { producerOf } from '../../../base/version.js'
import { count, some } from '../../../faults/verdicts/report/parts.js'
import type { Explanation } from '../../../kubernetes/why/explanation.js'
import { blockerLines, explanationLines, printable } from '../../../kubernetes/why/format.js'
import type { ManifestApplication, ManifestFinding, ManifestObject, ManifestResult, SourceLocation, StoryLine } from '../types.js'
import { type ReportedFinding, type ReportedResult, withOneFindingPerCause } from './causes.js'

export interface ManifestReportOptions {
  /** Returns the command that reproduces a finding. By default, the report shows the finding's `replay` options as JSON. */
  readonly replayOf?: (finding: ManifestFinding) => string
  /** A remark to print below the replay command. */
  readonly replayHint?: string | undefined
}

/** Throws 'InvalidOption' for an unknown option. `call` is such as 'textReport()'. */
export const checkReportOptions = (call: string, options: ManifestReportOptions): void =>
  refuseUnknownOptions(call, options, ['replayOf', 'replayHint'])

/**
 * The maximum lines of each part of a finding, which then takes at most 35 lines. `scope` limits each list that follows the findings, such
 * as the notes, and applies only if several applications were checked.
 */
const linesMax = { story: 10, blockers: 8, chain: 4, ids: 10, scope: 12 }
const labelWidth = 'Remedy: '.length

/** Formats the result of checkManifests() as text. */
export function manifestReportText(given: ManifestResult, options: ManifestReportOptions = {}): string {
  checkReportOptions('textReport()', options)
  const result = withOneFindingPerCause(given)
  const { findings, outcome } = result
  const blocks = findings.filter(isOpen).flatMap((finding) => [...findingLines(finding, options), ''])
  const rest = [
    ...findings.filter((finding) => !isOpen(finding)).map(acceptedLine),
    ...scopeLines(result),
    ...unusedEntries(result).map(entryLine),
    `Version: ${producerOf(result)}`,
    `Outcome: ${outcome} (${summary(result)})`,
  ]
  return [...blocks, ...rest.map(oneLine)].join('\n')
}

/** Whether a finding fails the check, because the user has not accepted it and the base revision does not have it. */
export const isOpen = ({ accepted, isInBase }: ManifestFinding): boolean => accepted === undefined && !isInBase
export const acceptedLine = ({ ids, accepted, message }: ReportedFinding): string =>
  accepted === undefined ? `Also in the base: ${some(ids)} (${message})` : `Accepted: ${some(ids)} (${accepted.trim()})`

export function findingLines(finding: ReportedFinding, { replayOf, replayHint }: ManifestReportOptions): string[] {
  const { location, object, field, message, story, why, remedy, replay, applications, ids } = finding
  return [
    `${placeOf(location)}: ${nameOf(object)}${field && `, ${field}`}`,
    `  ${message}`,
    ...labelled('In:', applications.length > 0 ? [applications.join(', ')] : []),
    ...labelled('Story:', folded(storyLines(story), linesMax.story)),
    ...labelled('Why:', why ? whyLines(why) : []),
    ...labelled('Remedy:', [remedy]),
    ...labelled('Replay:', [replayOf?.(finding) ?? JSON.stringify(replay), ...(replayHint ? [`(${replayHint})`] : [])]),
    ...labelled('Id:', folded([...ids], linesMax.ids, 0)),
  ].map(oneLine)
}

/**
 * Merges two or more 'single-replica' notes into one `shared` line, and returns the other notes as `separate`. Many workloads have one
 * replica on purpose, and their notes would hide the others.
 */
export function foldNotes<T extends ManifestFinding>(notes: readonly T[]): { readonly separate: readonly T[]; readonly shared: string[] } {
  const names = [...new Set(notes.filter(({ rule }) => rule === 'single-replica').map(({ object }) => nameOf(object)))]
  if (names.length < 2) return { separate: notes, shared: [] }
  return {
    separate: notes.filter(({ rule }) => rule !== 'single-replica'),
    shared: [`${names.length} workloads have one replica, so each has no ready pod while that is replaced: ${some(names)}.`],
  }
}

export const nameOf = ({ kind, namespace, name }: ManifestObject): string => `${kind} ${namespace && `${namespace}/`}${name}`

/** The lines after the findings: the notes, and what was assumed, checked and not checked. */
export function scopeLines({ notes, assumed, checked, notChecked, applications = [] }: ReportedResult): string[] {
  const { separate, shared } = foldNotes(notes)
  // A check of many applications can have hundreds of lines here, so the lists are cut. The reason why an application was not checked is
  // always shown.
  const reasons = applications.flatMap(({ name, reason }) => (reason === undefined ? [] : `${name}: ${reason}`))
  const listed = (label: string, lines: readonly string[]): string[] => {
    const hidden = applications.length > 1 ? lines.length - linesMax.scope : 0
    const shown = hidden > 1 ? [...lines.slice(0, linesMax.scope), `(${hidden} more lines are in the JSON result)`] : lines
    return shown.map((line) => `${label}: ${line}`)
  }
  return [
    ...listed('Note', separate.map(noteLine)),
    ...shared.map((line) => `Note: ${line}`),
    ...listed('Assumed', assumed),
    ...listed('Checked', checked),
    ...listed(
      'Not checked',
      notChecked.filter((line) => !reasons.includes(line)),
    ),
    ...reasons.map((line) => `Not checked: ${line}`),
  ]
}

const noteLine = ({ location, message, applications }: ReportedFinding): string =>
  `${placeOf(location)}: ${message}${applications.length > 1 ? ` (in ${some(applications)})` : ''}`

export function summary({ findings, notes, workloads, nodes, zones, seeds, applications }: ReportedResult): string {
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

/**
 * Formats a location as `file:line`. A line number in the output of Helm or kustomize is written out in words, so that no editor turns it
 * into a link to the wrong line.
 */
export function placeOf({ file, line, renderedBy, sourceFile, sourceLine }: SourceLocation): string {
  if (sourceLine !== undefined) return `${sourceFile ?? file}:${sourceLine}`
  if (line === undefined) return file
  return renderedBy ? `${file} (line ${line} of ${renderedBy}'s output)` : `${file}:${line}`
}

function storyLines(story: readonly StoryLine[]): string[] {
  const times = story.map(({ atMs }) => `+${((atMs - (story[0]?.atMs ?? 0)) / 1000).toFixed(1)}s`)
  return story.map(({ text }, i) => `${times[i]?.padStart(times.at(-1)?.length ?? 0)}  ${text}`)
}

/** Shows what blocks the object or, if nothing does, the last changes that led to its state. */
function whyLines(why: Explanation): string[] {
  if (!why.blockers?.length)
    return explanationLines(why)
      .slice(-linesMax.chain)
      .map(({ who, what }) => (who ? `${who} ${what}` : `(${what})`))
  const lines = blockerLines(why).map(({ depth, text }) => `${'  '.repeat(depth)}${text}`)
  return folded(lines, linesMax.blockers, 0)
}

/** Cuts a list to `most` lines. It keeps the first lines and `last` lines from the end, with a count of the others between them. */
function folded(lines: string[], most: number, last: number = Math.floor(most / 2)): string[] {
  if (lines.length <= most) return lines
  return [...lines.slice(0, most - last - 1), `(${lines.length - most + 1} more lines)`, ...lines.slice(lines.length - last)]
}

const labelled = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => `  ${(i === 0 ? label : '').padEnd(labelWidth)}${line}`)
const oneLine = (text: string): string => printable(text.replace(/[\t\r\n]+/g, ' '))
