/** A run as JUnit XML: a test case for the verdict, and one for each step, probe and client. An inconclusive run is an error, not a failure. */
import { producerOf } from '../../base/version.js'
import { violationLines } from '../contention/result.js'
import type { ChaosResult } from '../result.js'
import { junitSuite, type TestCase } from '../verdicts/report/junit-suite.js'
import { without } from '../verdicts/report/parts.js'
import { applicationLines } from './application.js'
import { stepLines } from './steps.js'

/** `heading` comes before the run's figures. */
export function reportJunit(result: ChaosResult, heading: readonly string[] = []): string {
  const { plan, verdict, startedAt, lengthMs, steps, probes, statements } = result
  const testCase = (name: string, lines: readonly string[], hasRun: boolean): TestCase => {
    const problem = verdict.outcome === 'inconclusive' ? 'error' : 'failure'
    const tag = lines.length > 0 ? problem : hasRun ? undefined : 'skipped'
    return { group: plan.name, name, tag, type: verdict.outcome, message: lines[0] ?? '', lines }
  }
  const caseOf = (kind: 'step' | 'probe' | 'client', subject: string, hasRun: boolean): TestCase => {
    const own = statements.filter((one) => one.subject === subject && (one.kind === 'injection' ? 'step' : one.kind) === kind)
    const reasons = verdict.reasons.filter((reason) => own.some(({ message }) => message === reason))
    return testCase(`${kind} "${subject}"`, reasons, hasRun)
  }
  const cases: TestCase[] = [
    testCase('verdict', verdict.reasons, true),
    ...plan.steps.map(({ name }) =>
      caseOf(
        'step',
        name,
        steps.some((step) => step.name === name && step.hits > 0),
      ),
    ),
    ...plan.probes.map(({ name, phases }) =>
      caseOf(
        'probe',
        name,
        phases.every((phase) => probes.some((one) => one.name === name && one.phase === phase && one.looks > (one.inconclusive ?? 0))),
      ),
    ),
    ...(plan.clients ?? []).map(({ name }) =>
      caseOf('client', name, result.clients?.some((client) => client.name === name && client.outcome === 'passed') ?? false),
    ),
  ]
  const labelled = (label: string, lines: readonly string[] = []): string[] => lines.map((line) => `${label}: ${line}`)
  const notes = [
    `seed ${plan.seed}`,
    producerOf(result),
    ...heading,
    ...labelled('application', applicationLines(result)),
    ...labelled('violation', violationLines(result.contention)),
    ...labelled('fault', stepLines(result)),
    ...labelled('ended worse', result.worse),
    ...(result.warnings ?? []),
    ...labelled('before the run', result.preexisting),
    ...labelled('checked', result.checked),
    ...labelled('not checked', without(result.notChecked, verdict.reasons)),
    ...probes.flatMap(({ name, phase, lastOutput }) => (lastOutput ? `output of probe "${name}" ${phase} the plan:\n${lastOutput}` : [])),
  ]
  return junitSuite(plan.name, cases, notes, lengthMs, startedAt)
}
