/** What a host and a supervisor can do at run time: advance clocks, hold children stopped, and collect problems. */
import t from 'tap'
import { describeActors } from '../../src/cluster/threads/handle/actor-info.js'
import { createTracer } from '../../src/kernel/tracer.js'
import { hourMs, inBothModes, tree, worker } from './harness.js'

const known = (harness, name, incarnation) =>
  harness.until(`${name} runs`, () => harness.context.running().some((one) => one.name === name && one.incarnation === incarnation))

const modes = ['timers', 'wall', 'none']
inBothModes(t, 'an advance fires timers but not call deadlines', tree(modes.map((name) => worker(name))), {}, async (t, harness) => {
  const settled = []
  const long = { timeoutMs: 2 * hourMs }
  const note = (name, call) => call.then(() => settled.push(name)).catch(() => {})
  const hoursAhead = async (name) =>
    Math.round(((await harness.echo(name).call('clock', {})).clock - harness.context.clock.now()) / hourMs + 0.1)
  const [timer] = modes.map((name) => note(name, harness.echo(name).call('later', { ms: hourMs }, long)))
  t.same(await Promise.all(modes.map(hoursAhead)), [0, 0, 0])
  void note('deadline', harness.echo('timers').call('relay', { to: 'none', method: 'never', params: {}, timeoutMs: hourMs / 2 }, long))
  await harness.echo('none').call('held', { atLeast: 1 })

  await harness.host.advanceClock(hourMs, ({ name }) => (modes.includes(name) ? name : 'none'))
  await timer
  t.same(await Promise.all(modes.map(hoursAhead)), [1, 1, 0])
  t.same(settled, ['timers'])
  await harness.kill('timers')
  await known(harness, 'timers', 2)
  t.equal(await hoursAhead('timers'), 1, 'the next incarnation keeps the time')
  await t.rejects(
    harness.host.advanceClock(-1, () => 'wall'),
    { code: 'InvalidOption' },
  )
})

const group = tree([tree([worker('a')], { name: 'group' }), worker('b')], { strategy: 'one-for-all' })
inBothModes(t, 'a stopped child stays stopped until it is restarted', group, {}, async (t, harness) => {
  const states = async () => (await describeActors(harness.supervisor)).map(({ state }) => state)
  await harness.supervisor.stopChild('group')
  await harness.kill('b')
  await known(harness, 'b', 2)
  t.same(await states(), ['stopped', 'running'])
  await harness.supervisor.restart('group')
  t.same(await states(), ['running', 'running'])
  await t.rejects(harness.supervisor.stopChild('c'), { code: 'NoSuchActor' })
})

inBothModes(t, 'a problem is listed until it is cleared', tree([worker('a')]), {}, async (t, harness) => {
  await harness.echo('a').call('problem', { message: 'cannot list pods' })
  t.same((await describeActors(harness.supervisor))[0].problems, ['cannot list pods'])
  await harness.echo('a').call('problem', {})
  t.equal((await describeActors(harness.supervisor))[0].problems, undefined)
})

t.test('a long vector clock is sent whole only while it is recorded', async (t) => {
  const tracer = createTracer(999, 1, () => 0, { unrecordedSlots: 64 })
  t.equal(tracer.send().clock.length, 64)
  tracer.observe(() => {})
  t.equal(tracer.send().clock[999], 2)
})
