/** The grader of each short lab fails every mutant of its reference solution, except those that are still correct. */
import t from 'tap'
import { labs } from '../../src/study/labs/catalog.js'
import { runWithEchoes } from '../../src/study/labs/echoes.js'
import { runAgainstPaxos } from '../../src/study/labs/paxos-adversary.js'
import { firstFailure, solutionOf } from '../support/labs.js'
import { mutantsOf } from './mutate.js'

const timeout = 1_100_000

/** `survivors` has the mutants that get the full score, and why they deserve it. */
export function testMutants(labName, survivors) {
  const lab = labs.find(({ name }) => name === labName)
  t.setTimeout(timeout)
  t.test(lab.name, { timeout }, async (t) => {
    // The first test is the cheapest, and these two networks catch the most.
    const tests = [
      ...new Set([lab.tests[0], ...lab.tests.filter(({ runner }) => runner === runWithEchoes || runner === runAgainstPaxos), ...lab.tests]),
    ]
    const reference = solutionOf(lab.name)
    const survived = []
    t.equal((await firstFailure(tests, reference))?.summary, undefined, 'the reference passes')
    for (const { name, code } of mutantsOf(reference)) {
      const failure = await firstFailure(tests, code)
      if (failure) t.ok(failure.counterexample, `${name}: ${failure.test}: ${failure.summary}`)
      else survived.push(name)
    }
    t.strictSame(survived, Object.keys(survivors), 'exactly the explained mutants survive')
  })
}
