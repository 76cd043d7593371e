/** A check of manifests as JUnit XML: a test case for the verdict, and one for each finding. An inconclusive check is an error. */
import { entryLine, unusedEntries } from '../../../base/accepted.js'
import { producerOf } from '../../../base/version.js'
import { junitSuite, type TestCase } from '../../../faults/verdicts/report/junit-suite.js'
import type { ManifestResult } from '../types.js'
import { type ReportedFinding, withOneFindingPerCause } from './causes.js'
import { acceptedLine, checkReportOptions, findingLines, isOpen, type ManifestReportOptions, scopeLines, summary } from './text.js'

const tags = { passed: undefined, failed: 'failure', inconclusive: 'error' } as const

/** Formats the result of checkManifests() as JUnit XML. */
export function manifestReportJunit(given: ManifestResult, options: ManifestReportOptions = {}): string {
  checkReportOptions('junitReport()', options)
  const result = withOneFindingPerCause(given)
  const { outcome, findings, notChecked } = result
  const caseOf = (finding: ReportedFinding): TestCase => ({
    group: finding.rule,
    name: finding.id,
    tag: isOpen(finding) ? 'failure' : 'skipped',
    message: isOpen(finding) ? finding.message : acceptedLine(finding),
    lines: findingLines(finding, options),
  })
  const lines = notChecked.map((line) => `Not checked: ${line}`)
  const cases: TestCase[] = [
    { group: 'manifests', name: 'verdict', tag: tags[outcome], message: `${outcome}: ${summary(result)}`, lines },
    ...findings.map(caseOf),
    ...unusedEntries(result).map(
      (entry): TestCase => ({ group: 'accepted', name: entry.id, tag: 'skipped', message: entryLine(entry), lines: [] }),
    ),
  ]
  return junitSuite('troupe check', cases, [...scopeLines(result), producerOf(result)])
}
