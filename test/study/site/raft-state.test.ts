/** What the study site reads from the servers of a Raft lab, however a student names and shapes their variables. */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { encodeValue } from '../../../src/kernel/trace/value.js'
import { labs } from '../../../src/study/labs/catalog.js'
import { systemOf } from '../../../src/study/labs/grade.js'
import { firstConflict, missingVariables, serverNamesOf, serversOf } from '../../../src/study/site/raft/servers.js'
import { variablesOf } from '../../../src/study/site/raft/variables.js'
import { playModel } from '../../../src/study/user-actors/model/play.js'
import { solutionOf } from '../../support/labs.js'

/** Returns the Raft variables that the page recognizes in a server's state. The state is first encoded as it is for the page. */
function found(state: object) {
  const variables = variablesOf(JSON.parse(encodeValue(state, 65_536)), ['s1', 's2', 's3'])
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== undefined))
}

/** Makes the text of each imported module unique, so that every import creates a new instance. */
let copies = 0

async function play(lab: string, test: string, code: string, schedule?: string) {
  const { tests } = labs.find(({ name }) => name === lab)
  const load = () => import(`data:text/javascript,${encodeURIComponent(`${code}\n// ${copies++}`)}`)
  const system = await systemOf(
    tests.find(({ name }) => name === test),
    load,
  )
  return playModel(system, { schedule, complete: schedule === undefined, turn: nextTurn })
}

t.test('terms, roles and votes are found under their usual names', async (t) => {
  const cases = [
    [
      { term: 0, role: 'follower', votedFor: null },
      { term: 0, role: 'follower', votedFor: null },
    ],
    [
      { current_term: 3n, state: 'LEADER', voted_for: 's2' },
      { term: 3, role: 'leader', votedFor: 's2' },
    ],
    [
      { state: { currentTerm: 4, vote: 's1' }, status: Symbol('Candidate') },
      { term: 4, role: 'candidate', votedFor: 's1' },
    ],
    [
      { epoch: [7, 's3'], mode: 'pre-vote' },
      { term: 7, role: 'preCandidate', votedFor: 's3' },
    ],
    [{ term: 5, disk: { term: 4 } }, { term: 5 }],
    [
      { isLeader: true, votes: new Set(['s1', 's3']) },
      { role: 'leader', votes: ['s1', 's3'] },
    ],
    [
      { isLeader: false, votesReceived: { s1: true, s2: false } },
      { role: 'notLeader', votes: ['s1'] },
    ],
    [{ isLeader: false, isCandidate: false }, { role: 'follower' }],
  ]
  for (const [state, expected] of cases) t.strictSame(found(state), expected, encodeValue(state))
})

t.test('a value with a known name but the wrong type or place is not shown as a Raft variable', async (t) => {
  const states = [
    { term: 'three', role: 2, votedFor: 's9', votes: 2, log: 'started', commitIndex: {} },
    { term: Number.NaN, role: 'constructor', leader: 's1' },
    { peers: { s2: { term: 9, role: 'leader' } }, lastMessage: { term: 8 }, entry0: { term: 1 } },
  ]
  for (const state of states) t.strictSame(found(state), {}, encodeValue(state))
})

t.test('logs of several shapes give the same entries', async (t) => {
  const entry = { term: 2, command: 'x' }
  const logs = [[entry], [null, entry], [{ term: 0 }, entry], [[2, 'x']], [{ t: 2, index: 1, text: 'x' }], new Map([[1, entry]])]
  for (const log of logs) t.strictSame(found({ log }).log, { entries: [{ term: 2, value: 'x' }], omitted: 0 }, encodeValue(log))
  const operation = { type: 'put', key: 'k', value: 'v', id: 1 }
  const { entries } = found({ entries: [{ term: 1, op: operation }, { term: 1, ...operation }, { term: 2 }] }).log
  t.strictSame(
    entries.map(({ value }) => value),
    ['put k v', 'put k v', ''],
  )
  const long = found({ log: Array(250).fill(entry) }).log
  t.strictSame([long.entries.length, long.omitted], [200, 50])
})

t.test('only entries at the same index conflict', async (t) => {
  const [a, b] = [{ value: 'a' }, { value: 'b' }]
  t.equal(firstConflict([[a, b], [a], []]), undefined)
  t.equal(firstConflict([[], [a, b], [a, a]]), 2)
  t.equal(firstConflict([[{ ...a, term: 1 }], [{ ...a, term: 2 }]]), 1)
})

t.test('each Raft solution shows its committed commands, and the variables that it does not expose are listed', async (t) => {
  const paper = solutionOf('raft-paper')
  const designs = [
    [paper, []],
    [paper.replace('({ role, commitIndex })', '({ role, commitIndex: commitIndex - 1 })'), []],
    [solutionOf('raft-loops'), ['role', 'commitIndex']],
    [solutionOf('raft-pre-vote'), ['role', 'commitIndex']],
    [solutionOf('raft-polling'), ['role', 'log', 'commitIndex']],
  ] as const
  for (const [code, missing] of designs) {
    const whole = await play('raft-log', 'commands in order', code)
    // The servers are stopped in the last steps, and then expose nothing.
    const steps = whole.steps.slice(0, whole.steps.findLastIndex(({ text }) => text.includes('applies')) + 1)
    const run = await play('raft-log', 'commands in order', code, steps.map(({ id }) => id).join())
    t.strictSame(missingVariables([run], true), missing)
    t.strictSame([missingVariables([whole], true), serversOf(whole)[0].status], [[], 'stopped'])
    for (const { log, commit, applied, term, announced } of serversOf(run)) {
      t.strictSame([applied.length, term], [12, announced.term])
      if (log)
        t.strictSame(
          log.slice(0, commit).flatMap(({ value }) => value || []),
          applied,
        )
    }
  }
})

t.test('clients are not listed as servers, and labs other than Raft list no servers', async (t) => {
  t.strictSame(serverNamesOf(await play('raft-kv', 'three clients', solutionOf('raft-paper'), '')), ['s1', 's2', 's3'])
  const { name } = labs.find((lab) => lab.name === 'paxos').tests[0]
  t.strictSame(serverNamesOf(await play('paxos', name, solutionOf('paxos'), '')), [])
})

t.test("a scenario's partition is a visible step, and loses only the messages that cross it", async (t) => {
  const code = solutionOf('raft-paper')
  const { steps } = await play('raft-election', 'no majority', code)
  const ids = steps.map(({ id }) => id)
  const after = (count: number) => play('raft-election', 'no majority', code, ids.slice(0, count).join())
  const cut = steps.findIndex(({ text, isHidden }) => !isHidden && text.includes('partition'))
  t.strictSame((await after(cut)).cuts, [])
  const run = await after(1 + steps.findIndex(({ type, isHidden }, i) => i > cut + 5 && type === 'timer' && !isHidden))
  t.equal(run.cuts.length, 16, 'of twenty directed links, only those within two pairs are left')
  t.ok(serversOf(run).every(({ isCutOff }) => isCutOff))
  t.ok(run.lost.length >= 3)
  t.ok(run.lost.every(({ from, to }) => run.cuts.some(([one, other]) => one === from && other === to)))
})
