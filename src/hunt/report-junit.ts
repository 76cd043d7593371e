/** A hunt's result as JUnit XML: a test case for the verdict, and one for each point. What is inconclusive is an error, not a failure. */
import { producerOf } from '../base/version.js'
import { escapeXml } from '../chaos/report/junit.js'
import { entryLine, findingLines, scopeLines, summary, unusedEntries } from './report-text.js'
import type { PointResult, ReportedResult } from './types.js'

interface TestCase {
  readonly group: string
  readonly name: string
  readonly tag: 'failure' | 'error' | 'skipped' | undefined
  readonly message: string
  readonly lines: readonly string[]
}

const tags = {
  passed: undefined,
  failed: 'failure',
  inconclusive: 'error',
  unconfirmed: 'error',
  'not-reached': 'error',
  skipped: 'skipped',
} as const

function caseOf({ findings, verdict }: ReportedResult, { fault, description, outcome, finding = 0, symptoms = [] }: PointResult): TestCase {
  const found = findings[finding - 1]
  const isExcused = found?.accepted || (verdict === 'passed' && outcome === 'not-reached')
  const head = { group: fault, name: description, tag: isExcused ? 'skipped' : tags[outcome] } as const
  if (!found) return { ...head, message: outcome, lines: symptoms }
  const message = found.accepted ? `Accepted finding ${found.id}: ${found.accepted}` : `Finding ${finding}`
  return { ...head, message, lines: findingLines(found, finding - 1) }
}

/** Formats a result as JUnit XML. */
export function junitReport(result: ReportedResult): string {
  const { verdict, points, notes, durationMs } = result
  const cases: TestCase[] = [
    { group: 'hunt', name: 'verdict', tag: tags[verdict], message: summary(result), lines: notes },
    ...points.map((point) => caseOf(result, point)),
    ...unusedEntries(result).map(
      (entry): TestCase => ({ group: 'accepted', name: entry.id, tag: 'skipped', message: entryLine(entry), lines: [] }),
    ),
  ]
  const count = (tag: TestCase['tag']): number => cases.filter((one) => one.tag === tag).length
  const totals = `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" time="${(durationMs / 1000).toFixed(3)}"`
  const elements = cases.map(({ group, name, tag, message, lines }) => {
    const problem = tag ? `<${tag} message="${escapeXml(message)}">${escapeXml(lines.join('\n'))}</${tag}>` : ''
    return `    <testcase classname="${escapeXml(group)}" name="${escapeXml(name)}">${problem}</testcase>`
  })
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="troupe hunt" ${totals} skipped="${count('skipped')}">
${elements.join('\n')}
    <system-out>${escapeXml([...scopeLines(result), producerOf(result)].join('\n'))}</system-out>
  </testsuite>
</testsuites>
`
}
