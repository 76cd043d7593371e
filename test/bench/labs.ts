/** Grades some of a lab's solutions, and prints the CPU time of each test: `node dist/test/bench/labs.js LAB [REGEX] [--test REGEX] [--steps]`. */
import { parseArgs } from 'node:util'
import { explanationLines } from '../../src/study/user-actors/model/explain/lines.js'
import { type Candidate, candidatesOf, runTestOn } from '../support/labs.js'

const { values, positionals } = parseArgs({ allowPositionals: true, options: { test: { type: 'string' }, steps: { type: 'boolean' } } })
const [lab, pattern = ''] = positionals

/** Returns whether the result is the expected one. */
async function grade({ code, tests, failures }: Candidate): Promise<boolean> {
  for (const test of tests.filter(({ name }) => new RegExp(values.test ?? '').test(name))) {
    const before = process.cpuUsage()
    const { outcome, summary, counterexample, messages } = await runTestOn(test, code, values.steps ? 400 : 0)
    const { user, system } = process.cpuUsage(before)
    const detail = outcome === 'passed' && !test.systematic ? '' : summary
    console.log(`  ${test.name}: ${outcome}, ${((user + system) / 1e6).toFixed(1)} CPU-s, ${messages?.mean} messages a run. ${detail}`)
    if (outcome === 'passed') continue
    const message = counterexample?.verdict.message ?? ''
    const lines = values.steps ? [message, ...(counterexample ? explanationLines(counterexample.explanation) : [])] : message.split('\n', 1)
    for (const line of lines) console.log(`    ${line}`)
    return failures?.test(message) === true
  }
  return !failures
}

for (const candidate of (await candidatesOf(lab)).filter(({ title }) => new RegExp(pattern).test(title))) {
  console.log(candidate.title)
  if (await grade(candidate)) continue
  console.log('  UNEXPECTED')
  process.exitCode = 1
}
