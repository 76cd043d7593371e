/**
 * Runs the labs' tests on source text, in this thread.
 *
 * test/study/wrong/LAB.mjs exports `wrong`, and `heldOut` for the mistakes that were written after the grader. Both have the shape
 * `{ design: { mistake: [test, from, to, from, to, …] } }`. A design is a correct solution in test/study/solutions, the pairs are arguments
 * of replace(), and the test is the one to try first. Each failure must match the export `failures`, so that a typo is no catch.
 */
import { readFileSync } from 'node:fs'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { labs } from '../../src/study/labs/catalog.js'
import { runTest, type TestResult } from '../../src/study/labs/grade.js'
import type { LabTest } from '../../src/study/labs/lab.js'
import { modelScope } from '../../src/study/user-actors/drivers/model-scope.js'

const inCheckout = (path: string): URL => new URL(`../../../${path}`, import.meta.url)

export const solutionOf = (name: string): string => readFileSync(inCheckout(`test/study/solutions/${name}.mjs`), 'utf8')

let copies = 0

export function runTestOn(test: LabTest, code: string, shrinkStepsMax = 0): Promise<TestResult> {
  const load = () => import(`data:text/javascript,${encodeURIComponent(`${code}\n// ${copies++}`)}`)
  return runTest(test, load, { turn: nextTurn, rejectionScope: modelScope, shrinkStepsMax })
}

/** The first of the tests that the code does not pass. */
export async function firstFailure(tests: readonly LabTest[], code: string): Promise<(TestResult & { test: string }) | undefined> {
  for (const test of tests) {
    const result = await runTestOn(test, code)
    if (result.outcome !== 'passed') return { test: test.name, ...result }
  }
  return undefined
}

export interface Candidate {
  readonly title: string
  readonly code: string
  /** In the order in which to try them. */
  readonly tests: readonly LabTest[]
  /** Absent for a correct solution. */
  readonly failures?: RegExp
}

function edited(title: string, code: string, [from, to, ...rest]: readonly string[]): string {
  if (from === undefined) return code
  const next = code.replace(from, to)
  if (next === code) throw new Error(`${title}: the edit of ${from} changes nothing`)
  return edited(title, next, rest)
}

/** A lab's correct solutions, its wrong ones and its skeleton. */
export async function candidatesOf(name: string): Promise<Candidate[]> {
  const { tests } = labs.find((lab) => lab.name === name)
  const { wrong, heldOut = {}, failures } = await import(inCheckout(`test/study/wrong/${name}.mjs`).href)
  if (!(failures instanceof RegExp)) throw new Error(`wrong/${name}.mjs must export failures`)
  const mistakesOf = (kind: string, designs: Record<string, Record<string, string[]>>): Candidate[] =>
    Object.entries(designs).flatMap(([design, mistakes]) =>
      Object.entries(mistakes).map(([mistake, [first, ...edits]]) => {
        const title = `${kind} ${design}: ${mistake}`
        const named = tests.filter((test) => test.name === first)
        if (first !== '' && named.length === 0) throw new Error(`${title}: no test is named "${first}"`)
        return { title, code: edited(title, solutionOf(design), edits), tests: [...new Set([...named, ...tests])], failures }
      }),
    )
  return [
    ...Object.keys({ ...wrong, ...heldOut }).map((design) => ({ title: `correct ${design}`, code: solutionOf(design), tests })),
    ...mistakesOf('wrong', wrong),
    ...mistakesOf('held-out', heldOut),
    { title: 'skeleton', code: readFileSync(inCheckout(`docs/study/labs/${name}.mjs`), 'utf8'), tests, failures: /./ },
  ]
}
