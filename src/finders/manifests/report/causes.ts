/** Merges the findings that one mistake causes in several applications, as a line of a shared kustomize component does. */

import { grouped } from '../../../base/lists.js'
import { qualifiedId } from '../accepted.js'
import { wordsOf } from '../finding-id.js'
import type { ManifestFinding, ManifestResult, ManifestRule } from '../types.js'

/** The first application's finding, which stands for all. */
export interface ReportedFinding extends ManifestFinding {
  readonly applications: readonly string[]
  /** Each application's finding is accepted by its own id. */
  readonly ids: readonly string[]
}

export interface ReportedResult extends ManifestResult {
  readonly findings: readonly ReportedFinding[]
  readonly notes: readonly ReportedFinding[]
}

/** Findings are merged only if all are open, all are in the base, or all are accepted for one reason. */
export const withOneFindingPerCause = (result: ManifestResult): ReportedResult => ({
  ...result,
  findings: merged(result.findings),
  // foldNotes() needs the note of each workload with one replica.
  notes: merged(result.notes, 'single-replica'),
})

type Cause = [ManifestFinding, ...ManifestFinding[]]

function merged(findings: readonly ManifestFinding[], keptApart?: ManifestRule): ReportedFinding[] {
  const byFirst = new Map<ManifestFinding, ReportedFinding>()
  for (const alike of grouped(findings, placeKeyOf).values()) {
    const known: Cause[] = []
    for (const finding of alike) {
      const cause = finding.rule !== keptApart && known.find((one) => explains(one, finding))
      if (cause) cause.push(finding)
      else known.push([finding])
    }
    for (const cause of known) byFirst.set(cause[0], reported(cause))
  }
  return findings.flatMap((finding) => byFirst.get(finding) ?? [])
}

const ownLineOf = ({ location: { line, renderedBy, sourceLine } }: ManifestFinding): number | undefined =>
  sourceLine ?? (renderedBy ? undefined : line)

function placeKeyOf(finding: ManifestFinding): string {
  const { rule, object, field, location, accepted, isInBase = false } = finding
  return JSON.stringify([rule, object.kind, field, location.sourceFile ?? location.file, ownLineOf(finding), accepted, isInBase])
}

/** The line of a field identifies a mistake. A whole object or file can have several, so their messages must then differ only in names. */
function explains(cause: Cause, finding: ManifestFinding): boolean {
  if (cause.some(({ application }) => application === undefined || application === finding.application)) return false
  if (finding.field !== '' && ownLineOf(finding) !== undefined) return true
  const pair = [cause[0], finding]
  const names = wordsOf(pair.flatMap(({ object, application }) => [object.name, object.namespace, application]).join(' '))
  const [a, b] = pair.map(({ message }) => wordsOf(message).filter((word) => !names.includes(word)))
  return String(a) === String(b)
}

function reported(cause: Cause): ReportedFinding {
  const byId = grouped(cause, ({ id }) => id)
  return {
    ...cause[0],
    applications: cause.flatMap(({ application, alsoIn = [] }) => (application ? [application, ...alsoIn] : [])),
    ids: cause.map((one) => (byId.get(one.id)?.length === 1 ? one.id : qualifiedId(one))),
  }
}
