import t from 'tap'
import { testLab } from '../../support/lab-suite.js'
import { candidatesOf, runTestOn } from '../../support/labs.js'

const skeleton = (await candidatesOf('controller')).find(({ title }) => title === 'skeleton')
await testLab('controller')

t.test('the skeleton earns no points', async (t) => {
  for (const test of skeleton.tests) t.equal((await runTestOn(test, skeleton.code)).outcome, 'failed', test.name)
})

t.test('an invalid use of the API fails the test, even if the controller catches the error', async (t) => {
  for (const [use, message] of [
    ["cache.list('Pods')", 'the kind must be Database or Volume or Pod, not "Pods"'],
    ["api.get('Pod')", 'the name must be a string'],
    ["api.create({ kind: 'Volume', name: 'a' })", 'owner must be the uid'],
    ["api.update({ kind: 'Database', name: 'shop' })", 'takes a whole Database'],
    ["api.delete('Pod', 'a', { version: 1 })", 'unknown field "version"'],
    ["context.storage.get('a')", 'does not allow storage'],
    ["context.actor('api')", 'does not allow actor()'],
    ["for (;;) await api.get('Pod', 'a')", 'requests without a pause'],
  ]) {
    const code = `export const controller = (context, { api, cache }) => ({ async changed() { try { ${use} } catch {} } })`
    t.match((await runTestOn(skeleton.tests.at(-1), code)).counterexample?.verdict.message, message, use)
  }
})
