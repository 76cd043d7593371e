/** Runs the labs' tests on source text, in this thread. */
import { readFileSync } from 'node:fs'
import { nextTurn, rejectionScope } from '../../src/kernel/thread/platform.js'
import { runTest, type TestResult } from '../../src/study/labs/grade.js'
import type { LabTest } from '../../src/study/labs/lab.js'

export const solutionOf = (name: string): string =>
  readFileSync(new URL(`../../../test/study/solutions/${name}.mjs`, import.meta.url), 'utf8')

let copies = 0

/** The first of the tests that the code does not pass. */
export async function firstFailure(tests: readonly LabTest[], code: string): Promise<(TestResult & { test: string }) | undefined> {
  const load = () => import(`data:text/javascript,${encodeURIComponent(`${code}\n// ${copies++}`)}`)
  for (const test of tests) {
    const result = await runTest(test, load, { turn: nextTurn, rejectionScope, shrinkStepsMax: 0 })
    if (result.outcome !== 'passed') return { test: test.name, ...result }
  }
  return undefined
}
