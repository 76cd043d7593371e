/** Maps the findings and notes of a check to files and lines of the user's repository, for SARIF and for GitHub's annotations. */
import { printable } from '../../../kubernetes/why/format.js'
import { qualifiedId } from '../accepted.js'
import type { ManifestFinding, ManifestResult, SourceLocation } from '../types.js'
import { type ReportedFinding, withOneFindingPerCause } from './causes.js'
import { foldNotes, nameOf } from './findings.js'
import type { ReplayOptions } from './problem.js'

export interface RepositoryReportOptions extends ReplayOptions {
  /** Returns a file's path from the root of the repository, with `/` between names, or undefined if it is not a file there. */
  readonly root: (file: string) => string | undefined
}

interface Place {
  readonly path: string
  readonly line: number | undefined
}

export interface PlacedFinding {
  /** The finding or note. If several notes share this entry, it is the first of them that has a place, or else the first. */
  readonly finding: ManifestFinding
  /** An identifier that is unique within the result, and does not change when the check is repeated. */
  readonly key: string
  readonly isNote: boolean
  readonly place: Place | undefined
  readonly text: string
}

/**
 * Returns the findings and then the notes, each with its place. The notes about workloads with one replica share one entry. Accepted
 * findings are left out: GitHub ignores SARIF's suppressions, and would keep their alerts open.
 */
export function placedFindings(result: ManifestResult, options: RepositoryReportOptions): PlacedFinding[] {
  const { findings, notes } = withOneFindingPerCause(result)
  const placed = (finding: ReportedFinding, isNote: boolean): PlacedFinding => ({
    finding,
    key: qualifiedId(finding),
    isNote,
    place: placeIn(finding.location, options),
    text: textOf(finding, options),
  })
  const { separate, shared } = foldNotes(notes)
  const folded = notes.filter((note) => !separate.includes(note)).map((note) => placed(note, true))
  const open = folded.filter(({ finding }) => finding.accepted === undefined)
  const first = open.find(({ place }) => place) ?? open[0]
  return [
    ...findings.map((finding) => placed(finding, false)),
    ...separate.map((note) => placed(note, true)),
    ...(first ? [{ ...first, key: first.finding.rule, text: linesOf(shared) }] : []),
  ].filter(({ finding }) => finding.accepted === undefined)
}

/**
 * Returns the file and line in the repository, if any. For rendered manifests it uses `sourceLine`, because `line` counts the lines of
 * Helm's or kustomize's output.
 */
function placeIn({ file, line, renderedBy, sourceFile, sourceLine }: SourceLocation, { root }: RepositoryReportOptions): Place | undefined {
  const path = root(sourceFile ?? file)
  return path === undefined ? undefined : { path, line: renderedBy || sourceFile ? sourceLine : line }
}

function textOf(finding: ReportedFinding, { replayOf }: RepositoryReportOptions): string {
  const { object, field, message, remedy, applications, ids } = finding
  return linesOf([
    message,
    `Object: ${nameOf(object)}${field && `, ${field}`}`,
    ...(applications.length > 0 ? [`Application${applications.length > 1 ? 's' : ''}: ${applications.join(', ')}`] : []),
    `Remedy: ${remedy}`,
    ...(replayOf ? [`Replay: ${replayOf(finding)}`] : []),
    ...ids.map((id) => `Id: ${id}`),
  ])
}

export const inconclusiveText = ({ notChecked }: ManifestResult): string =>
  linesOf(['The check was inconclusive.', ...notChecked.map((line) => `Not checked: ${line}`)])

const linesOf = (lines: readonly string[]): string => lines.map((line) => printable(line.replace(/[\t\r\n]+/g, ' '))).join('\n')
