/** A run as JUnit XML: a test case for the verdict, which fails unless the run passed, and one for each step and probe. */
import type { ChaosResult } from './result.js'

interface TestCase {
  readonly name: string
  readonly failures: readonly string[]
}

/** XML 1.0 cannot represent most control characters, even as references. */
const escaped = (text: string): string =>
  text.replace(/[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '\ufffd').replace(/[<>&"]/g, (one) => `&#${one.charCodeAt(0)};`)

export function reportJunit({ plan, verdict, startedAt, lengthMs, warnings = [], preexisting = [] }: ChaosResult): string {
  const caseOf = (name: string): TestCase => ({ name, failures: verdict.reasons.filter((reason) => reason.startsWith(name)) })
  const cases: TestCase[] = [
    { name: 'verdict', failures: verdict.reasons },
    ...plan.steps.map(({ name }) => caseOf(`step "${name}"`)),
    ...plan.probes.map(({ name }) => caseOf(`probe "${name}"`)),
  ]
  const suite = escaped(plan.name)
  const totals = `tests="${cases.length}" failures="${cases.filter(({ failures }) => failures.length > 0).length}" errors="0" time="${(lengthMs / 1000).toFixed(3)}"`
  const elements = cases.map(({ name, failures }) => {
    const failure =
      failures[0] && `<failure type="${verdict.outcome}" message="${escaped(failures[0])}">${escaped(failures.join('\n'))}</failure>`
    return `    <testcase classname="${suite}" name="${escaped(name)}">${failure ?? ''}</testcase>`
  })
  const notes = [`seed ${plan.seed}`, ...warnings, ...preexisting.map((problem) => `before the run: ${problem}`)]
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="${suite}" ${totals} timestamp="${new Date(startedAt).toISOString().slice(0, 19)}">
${elements.join('\n')}
    <system-out>${escaped(notes.join('\n'))}</system-out>
  </testsuite>
</testsuites>
`
}
