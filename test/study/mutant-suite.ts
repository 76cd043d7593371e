/**
 * Mutation testing of a lab's grader. A mutant is the reference solution with one small change (see mutate.ts). The grader must fail every
 * mutant, except those that are still correct solutions.
 */
import t from 'tap'
import { labs } from '../../src/study/labs/catalog.js'
import { runWithEchoes } from '../../src/study/labs/echoes.js'
import { runAgainstPaxos } from '../../src/study/labs/paxos-adversary.js'
import { firstFailure, solutionOf } from '../support/labs.js'
import { mutantsOf } from './mutate.js'

const timeout = 1_100_000

/** `survivors` maps each mutant that is expected to pass to the reason why it is still correct. Its keys read "FUNCTION: OLD ⇒ NEW". */
export function testMutants(labName, survivors) {
  const lab = labs.find(({ name }) => name === labName)
  t.setTimeout(timeout)
  t.test(lab.name, { timeout }, async (t) => {
    // To fail mutants quickly, this starts with the lab's first test, which is the cheapest. Next come the tests that repeat old messages
    // or attack Paxos, which catch the most mutants.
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
