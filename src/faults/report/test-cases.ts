/** The JUnit cases of a run's steps, probes and clients. One that did not run is skipped. */
import type { ChaosResult } from '../result.js'
import type { TestCase } from '../verdicts/report/junit-suite.js'

export function testCasesOf({ plan, verdict, steps, probes, clients = [], statements }: ChaosResult): TestCase[] {
  const caseOf = (kind: 'step' | 'probe' | 'client', subject: string, hasRun: boolean): TestCase => {
    const own = statements.filter((one) => one.subject === subject && (one.kind === 'injection' ? 'step' : one.kind) === kind)
    const lines = verdict.reasons.filter((reason) => own.some(({ message }) => message === reason))
    const problem = verdict.outcome === 'inconclusive' ? 'error' : 'failure'
    const tag = lines.length > 0 ? problem : hasRun ? undefined : 'skipped'
    return { group: plan.name, name: `${kind} "${subject}"`, tag, type: verdict.outcome, message: lines[0] ?? '', lines }
  }
  const hasActed = (name: string): boolean => steps.some((step) => step.name === name && step.hits > 0)
  const hasLooked = (name: string, phase: string): boolean =>
    probes.some((one) => one.name === name && one.phase === phase && one.looks > (one.inconclusive ?? 0))
  const hasPassed = (name: string): boolean => clients.some((client) => client.name === name && client.outcome === 'passed')
  return [
    ...plan.steps.map(({ name }) => caseOf('step', name, hasActed(name))),
    ...plan.probes.map(({ name, phases }) =>
      caseOf(
        'probe',
        name,
        phases.every((phase) => hasLooked(name, phase)),
      ),
    ),
    ...(plan.clients ?? []).map(({ name }) => caseOf('client', name, hasPassed(name))),
  ]
}
