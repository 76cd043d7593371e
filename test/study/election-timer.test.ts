/**
 * The labs' tests of Raft's election timer must pass correct solutions with unusual timing, and a failure must name the broken rule. The
 * mistakes that these tests must catch are in test/study/wrong/.
 */
import t from 'tap'
import { labs } from '../../src/study/labs/catalog.js'
import { firstFailure, solutionOf } from '../support/labs.js'

const timeout = 400_000
t.setTimeout(4 * timeout)

const names = ['refused vote requests', 'heartbeats of an old leader', 'a granted vote', 'an outdated candidate']
const tests = labs.find(({ name }) => name === 'raft-log').tests.filter(({ name }) => names.includes(name))

function edited(design: string, ...edits: [string, string][]): string {
  return edits.reduce((code, [from, to]) => {
    if (!code.includes(from)) throw new Error(`${design} has no ${from}`)
    return code.replace(from, to)
  }, solutionOf(design))
}

const timeouts = (low: number, high: number): [string, string] => ['between(300, 600)', `between(${low}, ${high})`]

const correct = {
  'short timeouts': edited('raft-paper', timeouts(150, 300), ['every(100', 'every(50']),
  'very short timeouts': edited('raft-paper', timeouts(70, 140), ['every(100', 'every(45']),
  'long timeouts in a narrow range': edited('raft-paper', timeouts(900, 1000)),
  'a wide range of timeouts': edited('raft-paper', timeouts(150, 1000)),
  'a candidate that restarts its timer when it steps down': edited('raft-paper', [
    "if (role === 'leader') resetTimer()",
    "if (role !== 'follower') resetTimer()",
  ]),
  'voters that ignore requests while they have a leader': edited(
    'raft-paper',
    ['{ name, actor,', '{ now, name, actor,'],
    ['let timer', 'let timer, heardAt = 0'],
    ['announce(term, from)', '$&; heardAt = now()'],
    ['requestVote(request, from) {', '$& if (now() - heardAt < 300) return;'],
  ),
  'a leader that sends before it announces': edited(
    'raft-paper',
    ['announce(term, name)', ''],
    ['peers.forEach(replicate)\n  }\n  function observe', 'peers.forEach(replicate); announce(term, name) }\n  function observe'],
  ),
  'slow polling': edited('raft-polling', ['every(20', 'every(100']),
  'fast polling with short timeouts': edited('raft-polling', ['between(700, 1000)', 'between(300, 600)'], ['sentAt + 250', 'sentAt + 100']),
  'pre-vote without loyalty to a leader': edited('raft-pre-vote', ["if (message.type === 'onAsk' && hasLeader) return", '']),
}

t.test('each lab has 100 points, and each Raft lab checks the timer', async (t) => {
  for (const lab of labs) {
    t.equal(
      lab.tests.reduce((sum, { points }) => sum + points, 0),
      100,
      lab.name,
    )
    if (lab.name.startsWith('raft')) t.ok(lab.tests.filter(({ name }) => names.includes(name)).length >= 2, lab.name)
  }
})

for (const [title, code] of Object.entries(correct))
  t.test(`a correct design passes: ${title}`, { timeout }, async (t) => {
    const failure = await firstFailure(tests, code)
    t.equal(failure && `${failure.test}: ${failure.counterexample?.verdict.message ?? failure.summary}`, undefined)
  })

t.test('servers that do nothing pass none of these tests', { timeout }, async (t) => {
  for (const test of tests) t.ok(await firstFailure([test], 'export const raft = () => ({})'), test.name)
})

t.test('a failure names the rule, the messages and the servers that waited', { timeout }, async (t) => {
  const code = edited('raft-paper', ['if (request.term < term)', "if (role !== 'leader') resetTimer(); $&"])
  const { test, counterexample } = await firstFailure(tests, code)
  const { message } = counterexample.verdict
  t.equal(test, 'heartbeats of an old leader')
  t.match(message, /^Progress and Election timer: .*copies of the heartbeats that s\d sent in the old term/)
  const [, oldLeader] = /heartbeats that (s\d)/.exec(message)
  t.strictSame(
    counterexample.explanation.actors,
    ['s1', 's2', 's3'].filter((name) => name !== oldLeader),
  )
})
