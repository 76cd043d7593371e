/** A hunt's result as JUnit XML: a test case for the verdict, and one for each point. What is inconclusive is an error, not a failure. */

import { entryLine, unusedEntries } from '../../base/accepted.js'
import { producerOf } from '../../base/version.js'
import { junitSuite, type TestCase } from '../../faults/verdicts/report/junit-suite.js'
import { findingLines, scopeLines, summary } from './report-text.js'
import { failsHunt } from './search/findings.js'
import { migrateResult } from './stored-result.js'
import type { HuntResult, PointResult } from './types.js'

const tags = {
  passed: undefined,
  failed: 'failure',
  inconclusive: 'error',
  unconfirmed: 'error',
  'not-reached': 'error',
  skipped: 'skipped',
} as const

function caseOf(
  { findings, outcome: ofHunt }: HuntResult,
  { fault, description, outcome, finding = 0, symptoms = [], isTolerated }: PointResult,
): TestCase {
  const found = findings[finding - 1]
  const isExcused = (found && !failsHunt(found)) || isTolerated || (ofHunt === 'passed' && outcome === 'not-reached')
  const head = { group: fault, name: description, tag: isExcused ? 'skipped' : tags[outcome] } as const
  if (!found) return { ...head, message: outcome, lines: symptoms }
  const message = found.accepted ? `Accepted finding ${found.id}: ${found.accepted}` : `Finding ${finding}`
  return { ...head, message, lines: findingLines(found, finding - 1) }
}

/** Formats a result as JUnit XML. */
export function junitReport(given: HuntResult): string {
  const result = migrateResult(given)
  const { outcome, points, notes, durationMs } = result
  const cases: TestCase[] = [
    { group: 'hunt', name: 'verdict', tag: tags[outcome], message: summary(result), lines: notes },
    ...points.map((point) => caseOf(result, point)),
    ...unusedEntries(result).map(
      (entry): TestCase => ({ group: 'accepted', name: entry.id, tag: 'skipped', message: entryLine(entry), lines: [] }),
    ),
  ]
  return junitSuite('troupe hunt', cases, [...scopeLines(result), producerOf(result)], durationMs)
}
