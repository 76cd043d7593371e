/** What a host and a supervisor can do at run time: advance clocks, hold children stopped, and collect problems. */
import t from 'tap'
import { describeActors } from '../../src/cluster/handle/actor-info.js'
import { createTracer } from '../../src/kernel/tracer.js'
import { hourMs, onBothStages, tree, worker } from './stages.js'

const known = (stage, name, incarnation) =>
  stage.until(`${name} runs`, () => stage.context.running().some((one) => one.name === name && one.incarnation === incarnation))

const modes = ['timers', 'wall', 'none']
onBothStages(t, 'an advance fires timers but not call deadlines', tree(modes.map((name) => worker(name))), {}, async (t, stage) => {
  const settled = []
  const long = { timeoutMs: 2 * hourMs }
  const note = (name, call) => call.then(() => settled.push(name)).catch(() => {})
  const hoursAhead = async (name) =>
    Math.round(((await stage.echo(name).call('clock', {})).clock - stage.context.clock.now()) / hourMs + 0.1)
  const [timer] = modes.map((name) => note(name, stage.echo(name).call('later', { ms: hourMs }, long)))
  t.same(await Promise.all(modes.map(hoursAhead)), [0, 0, 0])
  void note('deadline', stage.echo('timers').call('relay', { to: 'none', method: 'never', params: {}, timeoutMs: hourMs / 2 }, long))
  await stage.echo('none').call('held', { atLeast: 1 })

  await stage.host.advanceClock(hourMs, ({ name }) => (modes.includes(name) ? name : 'none'))
  await timer
  t.same(await Promise.all(modes.map(hoursAhead)), [1, 1, 0])
  t.same(settled, ['timers'])
  await stage.kill('timers')
  await known(stage, 'timers', 2)
  t.equal(await hoursAhead('timers'), 1, 'the next incarnation keeps the time')
  await t.rejects(
    stage.host.advanceClock(-1, () => 'wall'),
    { code: 'InvalidOption' },
  )
})

const group = tree([tree([worker('a')], { name: 'group' }), worker('b')], { strategy: 'one-for-all' })
onBothStages(t, 'a stopped child stays stopped until it is restarted', group, {}, async (t, stage) => {
  const states = async () => (await describeActors(stage.supervisor)).map(({ state }) => state)
  await stage.supervisor.stopChild('group')
  await stage.kill('b')
  await known(stage, 'b', 2)
  t.same(await states(), ['stopped', 'running'])
  await stage.supervisor.restart('group')
  t.same(await states(), ['running', 'running'])
  await t.rejects(stage.supervisor.stopChild('c'), { code: 'NoSuchActor' })
})

onBothStages(t, 'a problem is listed until it is cleared', tree([worker('a')]), {}, async (t, stage) => {
  await stage.echo('a').call('problem', { message: 'cannot list pods' })
  t.same((await describeActors(stage.supervisor))[0].problems, ['cannot list pods'])
  await stage.echo('a').call('problem', {})
  t.equal((await describeActors(stage.supervisor))[0].problems, undefined)
})

t.test('a long vector clock is sent whole only while it is recorded', async (t) => {
  const tracer = createTracer(999, 1, () => 0, { unrecordedSlots: 64 })
  t.equal(tracer.send().clock.length, 64)
  tracer.observe(() => {})
  t.equal(tracer.send().clock[999], 2)
})
