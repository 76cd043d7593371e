/**
 * The logic of the study site's Raft page, without a browser.
 *
 * A link describes a run. Its actions have the form TIME.TYPE.TARGET and are joined by underscores. For example,
 * `actions=0.timeout.S1_200.cut.S1&at=1200` fires the election timer of S1 at 0 ms, disconnects S1 at 200 ms, and runs until 1200 ms.
 */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { createRaftMonitor } from '../../../src/faults/verdicts/invariants/raft.js'
import { formatDemoLink } from '../../../src/study/playground/demos/link.js'
import { raftDemo } from '../../../src/study/playground/demos/raft/demo.js'
import { openDemo } from '../../../src/study/playground/demos/session.js'

async function open(link: string) {
  const session = await openDemo(raftDemo, link, setImmediate)
  const servers = () => session.run.view().servers
  return {
    session,
    servers,
    leaders: () => servers().filter(({ role }) => role === 'leader'),
    act: (type, target = '') => session.act({ type, target: String(target) }),
    play: (ms) => session.goTo(session.run.at + ms),
    feed: () => session.run.events.map(({ actor, text }) => `${actor} ${text}`).join('\n'),
  }
}

t.test('the server with the shortest timer starts an election, and does not win if its requests are dropped', async (t) => {
  const { session, servers, act, play, leaders } = await open('')
  const [first] = [...servers()].sort((a, b) => a.timer.leftMs - b.timer.leftMs)
  await session.step()
  t.equal(session.run.at, first.timer.leftMs)
  t.match(servers()[first.id - 1], { role: 'candidate', term: 1, votedFor: first.name })
  await session.goTo(0)
  await act('timeout', 'S1')
  await play(50)
  t.match(leaders(), [{ name: 'S1' }])
  await session.goTo(0)
  for (const { id } of session.run.view().packets.slice(1)) await act('drop', id)
  await play(50)
  t.strictSame(servers()[0].votes, [true, true, undefined, undefined, undefined])
  t.strictSame(leaders(), [])
})

t.test('a leader that is cut off cannot commit, and loses its entry', async (t) => {
  const { servers, leaders, act, play, feed } = await open('actions=0.timeout.S1_200.cut.S1_200.write.S1&at=1200')
  t.match(leaders(), [{ name: 'S1', commit: 1, log: [Object, { value: 'a' }] }, { commit: 2 }])
  await act('write', leaders()[1].name)
  await act('rejoin', 'S1')
  await play(500)
  t.match(feed(), /S1 learns of term \d, and steps down.*S1 discards its uncommitted entry 2 /s)
  for (const { log, commit } of servers()) t.strictSame([log.map(({ value }) => value), commit], [['', '', 'b'], 3])
})

t.test('a restarted server keeps its term, vote and log, and gets no votes if its log is behind', async (t) => {
  const { servers, act, play, feed } = await open('actions=0.timeout.S1_200.stop.S2_200.write.S1_400.start.S2')
  t.match(servers()[1], { role: 'follower', term: 1, votedFor: 'S1', log: [{ term: 1 }] })
  await act('timeout', 'S2')
  await play(50)
  t.equal(feed().match(/refuses to vote for S2, whose log is behind/g).length, 4)
  t.notMatch(feed(), 'split vote')
})

t.test('the settings preVote, checkQuorum and servers change how Raft behaves', async (t) => {
  const cutOff = async (settings, id) => (await open(`${settings}&actions=0.timeout.S1_200.cut.S${id}&at=1200`)).servers()[id - 1]
  t.ok((await cutOff('preVote=off', 2)).term > 2)
  t.match(await cutOff('preVote=on', 2), { role: 'preCandidate', term: 1 })
  t.equal((await cutOff('checkQuorum=off', 1)).role, 'leader')
  t.not((await cutOff('checkQuorum=on', 1)).role, 'leader')
  const rejoined = async (settings) => (await open(`${settings}&actions=0.timeout.S1_200.cut.S2_1200.rejoin.S2&at=2000`)).feed()
  t.match(await rejoined('preVote=off'), 'steps down')
  t.notMatch(await rejoined('preVote=on'), 'steps down')
  t.equal((await open('servers=3')).servers().length, 3)
})

t.test('a forced split vote is reported, whichever server was the leader before it', async (t) => {
  for (const name of ['S1', 'S3'])
    t.match((await open(`servers=3&actions=0.timeout.${name}_300.split`)).feed(), /was the leader.*split vote in term 2/s)
})

t.test('amid random actions, a forced split vote elects nobody, Raft stays safe, and the link replays', async (t) => {
  const problems = []
  let splits = 0
  for (let seed = 0; seed < 32; seed++) {
    const random = createRandom(seed)
    const settings = `servers=${seed & 1 ? 3 : 5}&preVote=${seed & 2 ? 'on' : 'off'}&checkQuorum=${seed & 4 ? 'on' : 'off'}`
    const { session, servers, act, play, feed } = await open(`seed=${seed}&${settings}`)
    const monitor = createRaftMonitor()
    for (let round = 0; round < 20; round++) {
      const type = random.pick(['split', 'split', 'write', 'timeout', 'stop', 'start', 'start', 'cut', 'rejoin', 'rejoin'])
      const before = feed().length
      const refusal = await act(type, type === 'split' ? '' : random.pick(servers()).name).catch((error) => error)
      if (refusal && refusal.code !== 'InvalidOption') throw refusal
      if (type === 'split' && !refusal) {
        splits++
        await play(100)
        if (!/^(?!.*is the leader).*split vote/s.test(feed().slice(before))) problems.push(formatDemoLink(session.link()))
      }
      await play(random.pick([0, 10, 30, 300]))
      for (const { id, role, term, commit, log } of servers().filter(({ role }) => role !== 'stopped')) {
        const entries = log.map(({ term, value }, i) => ({ index: i + 1, term, hash: value }))
        monitor.observe({ timeMs: session.run.at, id, role, term, commit, applied: commit, firstIndex: 1, lastIndex: log.length, entries })
      }
    }
    problems.push(...monitor.violations)
    const { run } = (await open(formatDemoLink(session.link()))).session
    t.equal(JSON.stringify([run.view(), run.events]), JSON.stringify([session.run.view(), session.run.events]))
  }
  t.strictSame(problems, [])
  t.ok(splits > 50, `${splits} split votes`)
})

t.test('a new action discards the actions that were planned after it, and a refused action changes nothing', async (t) => {
  const { session, act, play, leaders } = await open('servers=3&actions=0.stop.S1_0.stop.S2_900.stop.S3&at=10')
  const before = [session.link(), session.run.view()]
  await t.rejects(act('split'), { message: /no majority/ })
  await t.rejects(act('write', 'S3'), { message: /knows no leader/ })
  t.strictSame([session.link(), session.run.view()], before)
  await act('start', 'S1')
  await play(2000)
  t.equal(leaders().length, 1)
  t.match(formatDemoLink(session.link()), /_10.start.S1$/)
})

t.test('an invalid link is refused with the reason', async (t) => {
  const links = {
    'servers=4': /one of 5, 3/,
    'speed=1': /unknown parameter/,
    'at=120001': /up to 120000/,
    'actions=5.': /action 1 is damaged/,
    'actions=5.split_4.split': /in order/,
    'actions=999999999.split&at=0': /up to 120000/,
    'actions=5.stop.S9&at=0': /No server/,
    'actions=5.drop.1': /not in flight/,
    'actions=5.constructor.S1': /no action/,
  }
  for (const [link, message] of Object.entries(links)) await t.rejects(open(link), { code: 'InvalidOption', message }, link)
})
