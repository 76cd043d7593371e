/** Dead letters, poison messages and deadlock detection, on threads and in the simulator. */
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import { createPoisonRegistry, culpritOf } from '../../src/kernel/poison.js'
import { createWaitGraph, type Wait } from '../../src/kernel/wait-graph.js'
import { inBothModes, onThreads, tree, worker } from './harness.js'

const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'ok',
    (error) => (error instanceof CodedError ? error.code : String(error)),
  )

inBothModes(t, 'dead letters have reasons, and the last ones can be read', tree([worker('a'), worker('b')]), {}, async (t, harness) => {
  const a = harness.echo('a')
  a.cast('nothing' as 'note', { lost: true })
  t.equal(await codeOf(a.call('nothing' as 'echo', 1)), 'NoSuchMethod')
  const letters = () => harness.supervisor.incarnation('a')?.deadLetters()
  // b replies only after the deadline. If it had not begun the call by then, it drops the call, and another one is needed.
  let held = 0
  await harness.until('the late answer', async () => {
    const params = { atLeast: ++held }
    t.equal((await a.call('relay', { to: 'b', method: 'held', params, timeoutMs: 20 })).code, 'DeadlineExceeded')
    void codeOf(harness.echo('b').call('never', {}))
    await harness.echo('b').call('held', params)
    // Its reply follows the late one on the same link.
    await a.call('relay', { to: 'b', method: 'echo', params: 1 })
    return (await letters())?.counts['late']
  })
  const report = await letters()
  t.same(report?.counts, { 'no-such-method': 2, late: 1 })
  t.match(report?.recent, [
    { reason: 'no-such-method', type: 'cast', method: 'nothing', from: 'cluster/test#1', to: 'test/a#1' },
    { reason: 'no-such-method', type: 'call', method: 'nothing' },
    { reason: 'late', type: 'result', from: 'test/b#1', to: 'test/a#1' },
  ])
})

inBothModes(t, 'a message that repeatedly crashes its actor is parked', tree([worker('a')]), {}, async (t, harness) => {
  const poison = () => harness.echo('a').call('fail', {})
  const back = (incarnation: number) =>
    harness.until('it is back', () => harness.context.running().some(({ name, incarnation: now }) => name === 'a' && now === incarnation))
  for (let crash = 1; crash <= 3; crash++) {
    t.equal(await codeOf(poison()), 'Internal', `crash ${crash} is reported as Internal`)
    await back(crash + 1)
  }
  t.equal(await codeOf(poison()), 'PoisonMessage', 'the fourth call is rejected')
  t.equal(await codeOf(harness.echo('a').call('fail', { code: 'Teapot' })), 'Teapot', 'the same method with other params is accepted')
  t.equal(await harness.echo('a').call('echo', 'alive'), 'alive')
  t.match(harness.host.parked(), [{ actor: 'a', type: 'call', method: 'fail', preview: '{}', crashes: 3, from: 'cluster/test#1' }])
  t.match(
    harness.events.filter(({ type }) => type === 'poisoned'),
    [{ name: 'a', incarnation: 3, parked: { method: 'fail' } }],
  )
  t.match(await harness.supervisor.incarnation('a')?.deadLetters(), {
    counts: { poison: 1 },
    recent: [{ reason: 'poison', method: 'fail' }],
  })
  t.equal(harness.host.release('a'), 1)
  await harness.until('it is let through', async () => (await codeOf(poison())) !== 'PoisonMessage')
  await back(5)
  t.same(harness.host.parked(), [], 'releasing a message resets its crash count')
})

inBothModes(t, 'a cycle of waiting actors is reported as a deadlock', tree([worker('a'), worker('b')]), {}, async (t, harness) => {
  const cycleCall = harness.echo('a').call(
    'relay',
    {
      to: 'b',
      method: 'relay' as 'echo',
      params: { to: 'a', method: 'never', params: {}, timeoutMs: 30_000 },
      timeoutMs: 30_000,
    },
    { timeoutMs: 40_000 },
  )
  cycleCall.catch(() => {})
  await harness.until('the deadlock', () => harness.host.deadlocks().length > 0)
  t.match(
    harness.events.filter(({ type }) => type === 'deadlock'),
    [
      {
        name: 'a',
        cycle: [
          { caller: 'a', callee: 'b', method: 'relay' },
          { caller: 'b', callee: 'a', method: 'never' },
        ],
      },
    ],
  )
  // Each actor reports its own waits, so this one can arrive after the cycle.
  await t.resolves(
    harness.until('the caller outside the cycle is shown too', () =>
      harness.host.waits().some(({ caller, callee }) => caller === 'test' && callee === 'a'),
    ),
  )
  await harness.kill('b')
  await harness.until('it is over', () => harness.events.some(({ type }) => type === 'deadlock-over'))
  t.match(await cycleCall, { code: 'ActorDown' })
})

inBothModes(
  t,
  'a deadlock can be broken by failing its youngest call',
  tree([worker('a'), worker('b')]),
  { actorMonitor: { breakDeadlocks: true } },
  async (t, harness) => {
    const outcome = await harness.echo('a').call(
      'relay',
      {
        to: 'b',
        method: 'relay' as 'echo',
        params: { to: 'a', method: 'never', params: {}, timeoutMs: 30_000 },
        timeoutMs: 30_000,
      },
      { timeoutMs: 40_000 },
    )
    const { broken } = harness.events.find((event) => event.type === 'deadlock') ?? {}
    // Only the simulator's clock can tell which of two almost simultaneous calls is younger.
    if (harness.name === 'sim') t.match(broken, { caller: 'b', callee: 'a' })
    t.match(outcome, broken?.caller === 'b' ? { ok: { code: 'Deadlock' } } : { code: 'Deadlock' }, 'one of the calls fails with Deadlock')
  },
)

t.test('a message that hangs its actor is identified and parked', async (t) => {
  await onThreads(tree([worker('a')]), { hangMs: 200 }, async (harness) => {
    const back = (incarnation: number) =>
      harness.until('it is back', () => harness.context.running().some(({ name, incarnation: now }) => name === 'a' && now === incarnation))
    // The first hang only turns on message tracking.
    for (let hang = 1; hang <= 4; hang++) {
      t.equal(await codeOf(harness.echo('a').call('spin', { ms: 600_000 })), 'ActorDown')
      await back(hang + 1)
    }
    t.equal(await codeOf(harness.echo('a').call('spin', { ms: 600_000 })), 'PoisonMessage')
    t.match(harness.host.parked(), [{ actor: 'a', method: 'spin', preview: '{"ms":600000}' }])
    t.match(
      harness.events.filter(({ type }) => type === 'ended'),
      [1, 2, 3, 4].map(() => ({ reason: { type: 'hung' } })),
    )
  })
})

t.test('parking expires, and its duration doubles on each further crash', async (t) => {
  let now = 0
  const clock = { now: () => now, monotonic: () => now }
  const registry = createPoisonRegistry({ crashes: 2, withinMs: 1_000, parkMs: 100, parkMsMax: 250 }, clock)
  const culprit = culpritOf({ type: 'cast', method: 'm', params: { bytes: new Uint8Array(3) }, trace: { clock: [] } }, 'r/n#1')
  t.equal(culprit.preview, '{"bytes":"3 bytes"}')
  t.equal(registry.crashed('a', culprit), undefined)
  t.match(registry.crashed('a', culprit), { forMs: 100, crashes: 2 })
  now = 99
  t.match(registry.stateOf('a').parked, [{ method: 'm', forMs: 1 }])
  t.same(registry.stateOf('b').parked, [], 'other actors are unaffected')
  now = 101
  t.same(registry.parked(), [], 'the message is released when its time is up')
  t.match(registry.crashed('a', culprit), { forMs: 200, crashes: 3 })
  now += 201
  t.match(registry.crashed('a', culprit), { forMs: 250 }, 'the duration is capped')
  now += 2_000
  t.equal(registry.crashed('a', culprit), undefined, 'an old crash is forgotten')
  t.notOk(registry.stateOf('a').watch)
  registry.crashed('a', undefined)
  t.ok(registry.stateOf('a').watch)
  now += 1_001
  t.notOk(registry.stateOf('a').watch)
})

t.test('a cycle is reported once, after all its edges are confirmed, and again when it dissolves', async (t) => {
  const reported: string[] = []
  const text = (cycle: readonly Wait[]) => cycle.map(({ caller }) => caller).join('>')
  const graph = createWaitGraph(() => 0, {
    found: (cycle) => reported.push(`+${text(cycle)}`),
    gone: (cycle) => reported.push(`-${text(cycle)}`),
  })
  const at = (name: string, incarnation = 1) => ({ role: 'r', name, incarnation })
  const wait = (callee: string, id = '1.1') => ({ id, callee, method: 'm', ageMs: 1 })
  graph.report(at('a'), [wait('b'), wait('x', '1.2')])
  graph.report(at('b'), [wait('c')])
  graph.report(at('c'), [wait('a')])
  t.same(reported, [], 'an unconfirmed cycle is not reported')
  graph.report(at('a'), [wait('b')])
  graph.report(at('b'), [wait('c')])
  t.same(reported, [])
  graph.report(at('c'), [wait('a')])
  t.same(reported, ['+a>b>c'])
  graph.report(at('c'), [wait('a')])
  t.equal(reported.length, 1, 'it is reported only once')
  graph.report(at('b'), [wait('c', '1.9')])
  t.same(reported, ['+a>b>c', '-a>b>c'], 'a different call ends the cycle')
  graph.forget(at('b', 2))
  t.equal(graph.waits().length, 3, 'the exit of another incarnation is ignored')
  graph.forget(at('b'))
  t.equal(graph.waits().length, 2)
})
