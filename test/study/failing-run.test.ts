/** Which failing run the grade of a lab shows, and which details of that run it includes. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { studyFile } from '../../src/study/drivers/lesson-files.js'
import { labs } from '../../src/study/labs/catalog.js'
import { gradeOf, reportOf } from '../../src/study/labs/grade.js'
import { shownTest } from '../../src/study/labs/score.js'
import { runTestOn, solutionOf } from '../support/labs.js'

t.setTimeout(300_000)

const labOf = (name: string) => labs.find((lab) => lab.name === name)
const testOf = (lab: string, name: string) => labOf(lab).tests.find((test) => test.name === name)
const skeletonOf = (name: string): string => readFileSync(studyFile(`labs/${name}.mjs`), 'utf8')

t.test('the shortest failing run among all tests is the one that is shown and traced', async (t) => {
  const failed = (steps: number) => ({ outcome: 'failed', counterexample: { steps: Array(steps) }, trace: { steps } })
  const [passed, stopped] = [{ outcome: 'passed' }, { outcome: 'inconclusive' }]
  const results = [passed, stopped, failed(9), failed(3), failed(3)]
  t.equal(shownTest(results), 3)
  t.strictSame(gradeOf({ name: 'lab', tests: results.map(() => ({ points: 1 })) }, results).trace, { steps: 3 })
  t.equal(shownTest([passed, stopped]), 1)
  t.equal(shownTest([passed]), -1)
})

t.test('the report, the states and the visible messages show the grader only in the replay schedule', async (t) => {
  for (const [lab, test, code = skeletonOf(lab)] of [
    ['raft-election', 'leaders fail'],
    ['raft-election', 'leaders fail', "export const raft = ({ actor }) => (actor('s1').cast('typo'), {})"],
    ['raft-election', 'leaders fail', 'export const raft = ({ stop }) => (stop(), {})'],
    ['raft-election', 'heartbeats of an old leader', solutionOf('raft-election-only').replace('if (led < term)', 'wait(); $&')],
    ['raft-log', 'commands in order'],
    ['controller', 'deletion'],
  ]) {
    const result = await runTestOn(testOf(lab, test), code)
    const { actors, inFlight } = result.counterexample
    const shown = [reportOf(result), actors.map(({ state, changed }) => [state, changed]), inFlight.filter(({ isHidden }) => !isHidden)]
    // The schedule is left out of the comparison, because it must name every step for a replay, including the grader's steps.
    const text = JSON.stringify(shown, (key, value) => (key === 'schedule' ? undefined : value)).replace(/data:text[^"]*/g, '')
    t.notMatch(text, lab === 'controller' ? /grader|\bprogress\b|\brests\b/ : /grader|delay[( ]/, `${lab}: ${code.slice(0, 70)}`)
  }
})

t.test('a failure names the actors involved, and its step', async (t) => {
  const forgetful = solutionOf('raft-paper').replace('announce(term, from)', '$&; votedFor = null')
  const { explanation, steps } = (await runTestOn(testOf('raft-election', 'rivals among five servers'), forgetful, 400)).counterexample
  const leaders = steps.flatMap(({ text }) => /(s\d) announces itself as the leader/.exec(text)?.[1] ?? [])
  t.ok(new Set(leaders).size >= 2 && leaders.slice(-2).every((name) => explanation.actors.includes(name)), 'both leaders')
  t.ok(explanation.actors.length < 5)
  t.equal(explanation.step, steps.length)

  const involved = async (lab: string, test: string, code = skeletonOf(lab)) => (await runTestOn(testOf(lab, test), code)).counterexample
  t.strictSame((await involved('exactly-once', 'lost messages')).explanation.actors, ['c1'])
  t.strictSame((await involved('controller', 'deletion')).explanation.actors, ['controller'])
  const crashing = skeletonOf('paxos').replace('accepted ??= value', 'null.field')
  t.strictSame((await involved('paxos', 'competing proposers', crashing)).explanation.actors, ['a1'])
  const repeated = await involved('exactly-once', 'late and repeated messages')
  t.ok(repeated.explanation.actors.includes('server'))
  t.match(repeated.steps[repeated.explanation.step - 1].text, 'the reply to request')
})
