/**
 * Tests steer(), with which a lab supplies an adversary: a function that chooses which messages are delivered and which faults happen. Also
 * checks the counterexamples of the Raft labs' adversaries.
 */
import t from 'tap'
import { supervisor } from '../../src/library/actors.js'
import { castOnly, steer } from '../../src/library/labs.js'
import { explanationLines } from '../../src/study/user-actors/model/explain/lines.js'
import { candidatesOf, runTestOn, solutionOf } from '../support/labs.js'

t.setTimeout(200_000)

const code = `
export const a = ({ actor }) => (actor('b').cast('add', new Set([1])), {})
export function b({ storage, actor }) {
  storage.set('count', storage.get('count') ?? 0)
  return { add() { storage.set('count', storage.get('count') + 1); actor('b').cast('done'); storage.set('seen', true) }, done() {} }
}`

function grade(adversary, faults = {}) {
  const system = ({ a, b }) => ({
    root: supervisor({ b: castOnly(b), a: castOnly(a) }),
    faults,
    invariants: { once: ({ b }) => b.count < 2 },
    scenario: ({ sleep }) => sleep(10),
  })
  return runTestOn({ name: 'steered', points: 1, seeds: 2, runner: steer(adversary), system }, code)
}

t.test('a failure in a fork that the adversary discards fails the test', async (t) => {
  async function adversary(run) {
    const fork = run.fork()
    await fork.duplicate(fork.messages[0])
    await fork.finish()
    t.same([run.steps, run.messages.length], [0, 1])
  }
  t.match(await grade(adversary, { duplicates: 1 }), { outcome: 'failed', counterexample: { verdict: { property: 'once' } } })
  t.match(await grade(adversary), { outcome: 'passed' }, 'the budget limits the adversary')
  t.match(await grade(async () => {}, { duplicates: 1 }), { outcome: 'inconclusive' }, 'an adversary that does nothing is inconclusive')
})

t.test('an adversary sees messages and effects, and can interrupt a step', async (t) => {
  async function adversary(run) {
    const [message] = run.messages
    t.same([message.from, message.to, message.method, message.value], ['a', 'b', 'add', new Set([1])])
    t.same([await run.deliver(message), await run.deliver(message)], [true, false])
    t.same(run.effects, [{ type: 'store', key: 'count' }, { type: 'send' }, { type: 'store', key: 'seen' }])
    t.same([await run.interrupt(3), await run.interrupt(1), await run.restart('b')], [false, true, true])
    t.same([run.actor('b').stored, run.actor('b').incarnation, run.messages], [{ count: 1 }, 2, []])
  }
  t.match(await grade(adversary, { crashes: 1 }), { outcome: 'passed' })
})

t.test('an adversary that misuses the API gets an error that explains the mistake', async (t) => {
  for (const [adversary, message] of [
    [(run) => run.crash('c'), /no actor is named "c"/],
    [(run) => run.drop(run.messages[5]), /drop\(\) takes one of the run's messages/],
    [(run) => Promise.all([run.deliver(run.messages[0]), run.finish()]), /await each step/],
    [async () => 'done', /must return nothing, or a fork/],
  ])
    await t.rejects(grade(adversary), message)
})

t.test("Raft's counterexamples are short, and show the faults but not the grader's messages", async (t) => {
  for (const [lab, mistake, fault] of [
    ['raft-election', 'counts votes instead of voters', /Duplicate vote/],
    ['raft-log', 'commits what an earlier leader has matched', /partition\(s/],
  ] as const) {
    const { tests, code } = (await candidatesOf(lab)).find(({ title }) => title.endsWith(mistake))
    const { explanation, trace, steps } = (await runTestOn(tests[0], code, 400)).counterexample
    const lines = explanationLines(explanation)
    t.ok(lines.length < 60)
    t.match(lines.join('\n'), fault)
    t.notMatch(JSON.stringify([lines, trace, steps.map(({ text }) => text)]), 'grader-')
  }
})

t.test('a passed test lists what it skipped if the adversary could not elect the servers that it wanted', async (t) => {
  const [{ tests }] = await candidatesOf('raft-election')
  const test = { ...tests.find(({ name }) => name === 'rivals among three servers'), seeds: 3 }
  for (const design of ['election-only', 'loops', 'paper', 'polling', 'pre-vote'])
    t.has(await runTestOn(test, solutionOf(`raft-${design}`)), { outcome: 'passed', summary: test.scope, skipped: undefined }, design)
  const result = await runTestOn(test, solutionOf('raft-election-only').replace('if (!isLeader()', "if (name !== 's2' && !isLeader()"))
  t.match(result, { outcome: 'passed', summary: /Not checked: some changes of leader/, skipped: [/could not get/] })
})
