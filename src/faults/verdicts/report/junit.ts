/** Writes a report as JUnit XML: a case for the verdict, and one for each problem. What is inconclusive is an error, and not a failure. */
import { junitSuite, type TestCase } from './junit-suite.js'
import { isOpenProblem, leadOf, type Report } from './model.js'
import { problemLines, textOf } from './text.js'

const verdictTags = { passed: undefined, failed: 'failure', inconclusive: 'error', aborted: 'failure' } as const
const problemTags = { failed: 'failure', unconfirmed: 'error', excused: 'skipped', note: undefined } as const

export function junitOf(report: Report): string {
  const { title, outcome, problems, reasons, summary, junit = {} } = report
  const verbose = { verbose: true }
  const ofVerdict = problems.filter((one) => isOpenProblem(one) && !one.testCase).flatMap((one) => problemLines(one, verbose))
  const verdict: TestCase = {
    ...{ group: junit.group ?? title, name: 'verdict', tag: verdictTags[outcome], type: outcome },
    message: leadOf(report) ?? summary,
    lines: [...ofVerdict, ...reasons],
  }
  const ofProblems = problems.flatMap((one): TestCase[] =>
    one.testCase
      ? [{ ...one.testCase, tag: problemTags[one.status], message: one.brief ?? one.headline, lines: problemLines(one, verbose) }]
      : [],
  )
  const rest = textOf({ ...report, problems: problems.filter((one) => !isOpenProblem(one) && !one.testCase) }, verbose)
  return junitSuite(title, [verdict, ...ofProblems, ...(junit.cases ?? [])], [rest], junit.durationMs, junit.startedAt)
}
