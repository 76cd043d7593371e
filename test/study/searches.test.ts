/** Tests `system.choose()`, with which a scenario lets the search pick an option, and the bounds of the labs' systematic search. */
import assert from 'node:assert/strict'
import t from 'tap'
import { check, defineSystem, simulate, supervisor, worker } from '../../src/library/actors.js'
import { runTestOn } from '../support/labs.js'

const root = supervisor({ idle: worker(() => ({})) })

/** Fails only if the second option is taken three times. */
async function combinationLock({ choose }) {
  const digits = [await choose(['0', '1']), await choose(['0', '1']), await choose(['0', '1'])]
  assert.notEqual(digits.join(''), '111')
}

t.test('the model checker searches the options, and a schedule replays them', async (t) => {
  const system = defineSystem({ root, faults: {}, scenario: combinationLock })
  for (const options of [{ seeds: 100 }, { exhaustive: true }]) {
    const { steps, schedule } = (await check(system, options)).counterexample
    t.same(
      steps.map(({ text }) => text),
      ['Choose: 1', 'Choose: 1', 'Choose: 1'],
    )
    t.equal((await simulate(system, { schedule })).outcome, 'failed')
  }
})

t.test('the search can delay a choice until after a timer, but not beyond withinMs', async (t) => {
  for (const [withinMs, outcome] of [
    [99, 'passed'],
    [101, 'failed'],
  ]) {
    const scenario = async ({ choose, sleep }) => assert.equal(await Promise.race([choose(['go'], { withinMs }), sleep(100)]), 'go')
    t.equal(
      (await check(defineSystem({ root, faults: { delays: 1, optional: ['delays'] }, scenario }), { exhaustive: true })).outcome,
      outcome,
    )
  }
})

t.test('outside the model checker, choose() picks at random, and refuses an empty list', async (t) => {
  const choosing = (options) =>
    defineSystem({ root, scenario: ({ choose }) => Promise.all(Array.from({ length: 20 }, () => choose(options))) })
  t.same([...new Set((await simulate(choosing(['a', 'b']))).value)].sort(), ['a', 'b'])
  t.match((await simulate(choosing([]))).message, 'one or more different strings')
})

t.test('a systematic search covers its bounds, and says when it did not', async (t) => {
  const search = (systematic) => runTestOn({ name: 'lock', seeds: 1, systematic, system: () => ({ root, scenario: combinationLock }) }, '')
  t.match(await search({ deviations: 2 }), { outcome: 'passed', summary: /all with up to 2 deviations from the default order\.$/ })
  t.match(await search({ deviations: 3 }), { outcome: 'failed' })
  t.match(await search({ deviations: 3, steps: 5 }), { summary: /some with 1 deviation.*stopped at a limit/ })
})
