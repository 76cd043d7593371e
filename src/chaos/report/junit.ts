/** A run as JUnit XML: a test case for the verdict, and one for each step, probe and client. An inconclusive run is an error, not a failure. */
import { producerOf } from '../../base/version.js'
import { escapeXml } from '../../checks/report/junit-suite.js'
import { without } from '../../checks/report/parts.js'
import { violationLines } from '../contention/result.js'
import type { ChaosResult } from '../result.js'
import { applicationLines } from './application.js'
import { stepLines } from './steps.js'

interface TestCase {
  readonly name: string
  readonly reasons: readonly string[]
  readonly hasRun: boolean
}

export function reportJunit(result: ChaosResult): string {
  const { plan, verdict, startedAt, lengthMs, steps, probes, statements } = result
  // A result from before 0.3.0 does not say which case its reasons belong to, so none of them can be shown as passed.
  const isAttributed = statements !== undefined || verdict.reasons.length === 0
  const caseOf = (kind: 'step' | 'probe' | 'client', subject: string, hasRun: boolean): TestCase => {
    const own = (statements ?? []).filter((one) => one.subject === subject && (one.kind === 'injection' ? 'step' : one.kind) === kind)
    const reasons = verdict.reasons.filter((reason) => own.some(({ message }) => message === reason))
    return { name: `${kind} "${subject}"`, hasRun: hasRun && isAttributed, reasons }
  }
  const cases: TestCase[] = [
    { name: 'verdict', reasons: verdict.reasons, hasRun: true },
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
  const tag = verdict.outcome === 'inconclusive' ? 'error' : 'failure'
  const bad = cases.filter(({ reasons }) => reasons.length > 0).length
  const skipped = cases.filter(({ reasons, hasRun }) => reasons.length === 0 && !hasRun).length
  const suite = escapeXml(plan.name)
  const totals = `tests="${cases.length}" failures="${tag === 'failure' ? bad : 0}" errors="${tag === 'error' ? bad : 0}" time="${(lengthMs / 1000).toFixed(3)}"`
  const elements = cases.map(({ name, reasons, hasRun }) => {
    const problem =
      reasons[0] && `<${tag} type="${verdict.outcome}" message="${escapeXml(reasons[0])}">${escapeXml(reasons.join('\n'))}</${tag}>`
    return `    <testcase classname="${suite}" name="${escapeXml(name)}">${problem ?? (hasRun ? '' : '<skipped/>')}</testcase>`
  })
  const labelled = (label: string, lines: readonly string[] = []): string[] => lines.map((line) => `${label}: ${line}`)
  const notes = [
    `seed ${plan.seed}`,
    producerOf(result),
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
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="${suite}" ${totals} skipped="${skipped}" timestamp="${new Date(startedAt).toISOString().slice(0, 19)}">
${elements.join('\n')}
    <system-out>${escapeXml(notes.join('\n'))}</system-out>
  </testsuite>
</testsuites>
`
}
