/** Strategies, restart types, escalation, degradation, and dynamic and significant children, on threads and in the simulator. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { createRandom } from '../../src/base/random.js'
import { checkTree, type SupervisorSpec } from '../../src/kernel/supervision/child-spec.js'
import type { SupervisionEvent, TreeNode } from '../../src/kernel/supervision/supervisor.js'
import { hourMs, inBothModes, inSim, type KernelHarness, noRetry, tree, worker } from './harness.js'

const seed = Number(process.env['SEED'] ?? 1)
t.comment(`replay with SEED=${seed}`)

const flat = (node: TreeNode): TreeNode[] => [node, ...node.children.flatMap(flat)]
const states = (harness: KernelHarness) => Object.fromEntries(flat(harness.supervisor.tree()).map(({ name, state }) => [name, state]))
const incarnations = (harness: KernelHarness) =>
  flat(harness.supervisor.tree())
    .filter(({ type }) => type === 'worker')
    .map(({ incarnation }) => incarnation)
const eventsOf = (harness: KernelHarness, ...types: string[]) =>
  harness.events.filter(({ type }) => types.includes(type)) as SupervisionEvent[]
const running = (harness: KernelHarness) =>
  harness.until('everybody runs', () => flat(harness.supervisor.tree()).every(({ state }) => state === 'running'))

const three = [worker('a'), worker('b'), worker('c')]
for (const [strategy, after] of [
  ['one-for-one', [1, 2, 1]],
  ['rest-for-one', [1, 2, 2]],
  ['one-for-all', [2, 2, 2]],
] as const)
  inBothModes(
    t,
    `${strategy}: the right siblings are restarted`,
    tree(three, { strategy, order: 'sequential' }),
    {},
    async (t, harness) => {
      const before = harness.events.length
      await harness.kill('b')
      await harness.until('b is back', () => incarnations(harness)[1] === 2)
      await running(harness)
      t.same(incarnations(harness), after)
      const log = harness.events.slice(before).filter(({ type }) => type === 'ended' || type === 'starting')
      const names = (type: string) => log.filter((event) => event.type === type).map(({ name }) => name)
      const restarted = ['a', 'b', 'c'].filter((_, i) => after[i] === 2)
      t.same(names('ended'), ['b', ...restarted.filter((name) => name !== 'b').reverse()], 'stopped in reverse order')
      t.same(names('starting'), restarted, 'started in order')
      t.notOk(
        eventsOf(harness, 'ended').some(({ reason, name }) => name !== 'b' && reason?.type !== 'shutdown'),
        'siblings are stopped, not killed',
      )
    },
  )

inBothModes(
  t,
  'children start in order, each after the previous one is ready, and stop in reverse within their timeouts',
  tree(
    [
      worker('a', { shutdownMs: 'brutal-kill' }, { config: { initTakesMs: 30 } }),
      worker('b', { shutdownMs: 'infinity' }),
      worker('c', { shutdownMs: 30 }, { config: { terminateTakesMs: 600_000 } }),
    ],
    { order: 'sequential' },
  ),
  {},
  async (t, harness) => {
    const log = eventsOf(harness, 'starting', 'running').map(({ type, name }) => `${name} ${type}`)
    t.same(log, ['a starting', 'a running', 'b starting', 'b running', 'c starting', 'c running'])
    await harness.supervisor.stop()
    t.match(eventsOf(harness, 'ended'), [
      { name: 'c', reason: { type: 'killed', message: 'did not stop within 30 ms' } },
      { name: 'b', reason: { type: 'shutdown' } },
      { name: 'a', reason: { type: 'killed', message: 'killed to stop' } },
    ])
    t.same(new Set(Object.values(states(harness))), new Set(['stopped']))
    await harness.supervisor.start()
    t.same(incarnations(harness), [2, 2, 2], 'a stopped tree can be started again')
  },
)

inBothModes(
  t,
  'restart types: permanent always, transient after a failure, temporary never',
  tree([worker('p'), worker('t', { restart: 'transient' }), worker('x', { restart: 'temporary' })]),
  {},
  async (t, harness) => {
    for (const name of ['p', 't', 'x']) await harness.kill(name)
    await harness.until('both are back', () => ['p', 't'].every((name) => states(harness)[name] === 'running'))
    t.same(states(harness), { root: 'running', p: 'running', t: 'running', x: 'failed' })
    await harness.until('they are known', () => harness.context.running().length === 2)
    for (const name of ['p', 't'])
      await harness
        .echo(name)
        .call('finish', {})
        .catch(() => {})
    await harness.until('p is back', () => harness.supervisor.tree().children[0]?.incarnation === 3 && states(harness)['p'] === 'running')
    await harness.until('t has ended', () => eventsOf(harness, 'ended').some(({ name, incarnation }) => name === 't' && incarnation === 2))
    t.same(
      states(harness),
      { root: 'running', p: 'running', t: 'stopped', x: 'failed' },
      'a transient child that finishes is not restarted',
    )
    await harness.supervisor.restart('x')
    await harness.supervisor.restart('t')
    t.same(
      states(harness),
      { root: 'running', p: 'running', t: 'running', x: 'running' },
      'stopped and failed children can be restarted manually',
    )
    t.same(incarnations(harness), [3, 3, 2])
  },
)

inBothModes(t, 'a permanent child that finishes is restarted without backoff', tree([worker('p')]), {}, async (t, harness) => {
  for (let i = 1; i <= 5; i++) {
    await harness.until(
      'it runs',
      () => states(harness)['p'] === 'running' && incarnations(harness)[0] === i && harness.context.running().length === 1,
    )
    await harness
      .echo('p')
      .call('finish', {})
      .catch(() => {})
    await harness.until('it has ended', () => eventsOf(harness, 'restarting').length === i)
  }
  t.same(
    eventsOf(harness, 'restarting').map(({ delayMs }) => delayMs),
    [0, 0, 0, 0, 0],
  )
})

const quick = { minMs: 20, maxMs: 100, jitter: 0, resetAfterMs: 10_000 }
const failing: SupervisorSpec = tree(
  [
    tree([worker('bad', {}, { config: {} }), worker('sibling')], { name: 'low', intensity: 2, periodMs: hourMs }),
    tree([worker('good')], { name: 'other' }),
  ],
  { intensity: 1, periodMs: hourMs, degradedRetry: quick },
)

inBothModes(t, 'failures escalate until the root degrades the subtree, which is retried and recovers', failing, {}, async (t, harness) => {
  const { supervisor } = harness
  const kill = async () => {
    await harness.until('bad runs', () => states(harness)['bad'] === 'running')
    await harness.kill('bad')
  }
  // 'low' allows two restarts and the root one, so the root gives up after (2 + 1) * (1 + 1) kills.
  for (let i = 0; i < 6; i++) await kill()
  await harness.until('it is degraded', () => eventsOf(harness, 'degraded').length > 0)
  t.same(
    eventsOf(harness, 'escalated').map(({ name }) => name),
    ['low', 'low'],
  )
  t.match(eventsOf(harness, 'degraded'), [
    { name: 'low', supervisor: 'root', delayMs: 20, reason: { message: /more than 1 restarts within 3600000 ms/ } },
  ])
  t.match(supervisor.tree(), { state: 'degraded', children: [{ name: 'low', degraded: { retries: 0 } }, { state: 'running' }] })
  t.equal(supervisor.tree().children[1]?.children[0]?.incarnation, 1, 'the other subtree keeps running')
  await harness.until('it is tried again', () => states(harness)['bad'] === 'running')
  t.equal(supervisor.tree().state, 'degraded', 'it stays degraded while it is on probation')
  for (let i = 0; i < 3; i++) await kill()
  await harness.until('a relapse', () => eventsOf(harness, 'degraded').length === 2)
  t.equal(eventsOf(harness, 'degraded')[1]?.delayMs, 20, 'a failed retry is followed by a backoff')
  await harness.until('it is tried once more', () => states(harness)['low'] === 'running')
  t.same(eventsOf(harness, 'recovered'), [])
  harness.advanceSupervisor(hourMs)
  await harness.until('recovered', () => eventsOf(harness, 'recovered').length > 0)
  t.same([...new Set(Object.values(states(harness)))], ['running'], 'it recovers after one period without an exit')
  t.equal(eventsOf(harness, 'retrying').length, 2)
})

inBothModes(
  t,
  'a supervisor below the root can degrade a child, and a manual restart retries it',
  tree([
    tree([worker('bad', {}, { config: { initFails: true } }), worker('sibling')], {
      name: 'node',
      intensity: 1,
      onGiveUp: 'degrade',
      degradedRetry: noRetry,
    }),
  ]),
  { unstarted: true },
  async (t, harness) => {
    // A degraded child does not block start().
    await harness.supervisor.start()
    await harness.until('the sibling runs', () => states(harness)['sibling'] === 'running')
    t.same(states(harness), { root: 'degraded', node: 'degraded', bad: 'degraded', sibling: 'running' })
    t.equal(eventsOf(harness, 'escalated').length, 0, 'nothing was escalated')
    await t.rejects(harness.supervisor.restart('nobody'), { code: 'NoSuchActor' })
    // A manual restart ignores the backoff, and fails because the child still does.
    const attempts = eventsOf(harness, 'starting').filter(({ name }) => name === 'bad').length
    await t.rejects(harness.supervisor.restart('bad'), { code: 'StartFailed' })
    t.equal(eventsOf(harness, 'starting').filter(({ name }) => name === 'bad').length, attempts + 1)
  },
)

const significant = (autoShutdown: 'any-significant' | 'all-significant'): SupervisorSpec =>
  tree([
    worker('other'),
    tree(
      [worker('s1', { restart: 'transient', significant: true }), worker('s2', { restart: 'temporary', significant: true }), worker('w')],
      {
        name: 'job',
        restart: 'temporary',
        autoShutdown,
      },
    ),
  ])

inBothModes(
  t,
  'any-significant shuts a supervisor down when one significant child exits',
  significant('any-significant'),
  {},
  async (t, harness) => {
    await harness.kill('s1')
    await harness.until('a failure is a restart', () => states(harness)['s1'] === 'running' && incarnations(harness)[1] === 2)
    await harness.kill('s2')
    await harness.until('the end', () => states(harness)['job'] === 'stopped')
    t.same(states(harness), { root: 'running', other: 'running', job: 'stopped', s1: 'stopped', s2: 'stopped', w: 'stopped' })
    t.match(eventsOf(harness, 'stopped'), [{ name: 'job', reason: { type: 'shutdown', message: 'significant child "s2" ended' } }])
  },
)

inBothModes(t, 'all-significant waits for the last significant child', significant('all-significant'), {}, async (t, harness) => {
  await harness.kill('s2')
  await harness.until('it stays down', () => states(harness)['s2'] === 'failed')
  t.equal(states(harness)['job'], 'running')
  await harness
    .echo('s1')
    .call('finish', {})
    .catch(() => {})
  await harness.until('the end', () => states(harness)['job'] === 'stopped')
  t.equal(states(harness)['other'], 'running')
})

const simple = tree(
  [
    tree([], {
      name: 'pods',
      strategy: 'simple-one-for-one',
      template: { start: { role: 'test', entry: 'echo' }, restart: 'transient', shutdownMs: 1_000, startMs: 5_000 },
    }),
  ],
  {},
)
inBothModes(t, 'children can be added and removed at run time', simple, {}, async (t, harness) => {
  const { supervisor } = harness
  await Promise.all(['p1', 'p2'].map((name) => supervisor.startChild('pods', { name, config: {} })))
  t.same(supervisor.names(), ['p1', 'p2'])
  await t.rejects(supervisor.startChild('pods', { name: 'p1', config: {} }), { code: 'InvalidChildSpec' })
  await t.rejects(supervisor.startChild('pods', worker('x')), { code: 'InvalidChildSpec' }, 'children must come from the template')
  await t.rejects(supervisor.startChild('p1', worker('x')), { code: 'NoSuchActor' })
  await harness.kill('p1')
  await harness.until('p1 is back', () => incarnations(harness)[0] === 2 && states(harness)['p1'] === 'running')
  await supervisor.removeChild('p1')
  t.same(supervisor.names(), ['p2'])
  await harness.until('p1 is gone', () => !harness.context.running().some(({ name }) => name === 'p1'))
  await supervisor.startChild('root', worker('late', { restart: 'temporary' }))
  await harness.kill('late')
  await harness.until('it is forgotten', () => !supervisor.names().includes('late'))
  await supervisor.startChild('root', tree([worker('deep')], { name: 'branch' }))
  t.equal(states(harness)['deep'], 'running')
})

t.test('after random kills the tree recovers, and no name ever runs twice at once', async (t) => {
  for (let i = 0; i < 12; i++) {
    const random = createRandom(seed + i)
    const strategy = random.pick(['one-for-one', 'rest-for-one', 'one-for-all'] as const)
    const order = random.pick(['sequential', 'parallel'] as const)
    const spec = tree(
      [
        worker('a'),
        tree([worker('b'), worker('c'), worker('d')], { name: 'inner', strategy, order, intensity: 4, periodMs: 1_000 }),
        worker('e'),
      ],
      { strategy: random.pick(['one-for-one', 'rest-for-one', 'one-for-all'] as const), order, intensity: 6, degradedRetry: quick },
    )
    await inSim(spec, { seed: seed + i }, async (harness) => {
      for (let kills = 0; kills < 40; kills++) {
        void harness.kill(random.pick(harness.supervisor.names()))
        await sleep(harness.context.clock, random.below(80))
        if (random.chance(0.05))
          await harness.supervisor.restart(random.pick(['inner', 'a', 'b', 'root'])).catch((error) => t.equal(error.code, 'StartFailed'))
      }
      await running(harness)
      const alive = new Map<string, number>()
      for (const event of harness.events) {
        if (event.type === 'starting') alive.set(event.name, (alive.get(event.name) ?? 0) + 1)
        if (event.type === 'ended') alive.set(event.name, (alive.get(event.name) ?? 0) - 1)
        if ((alive.get(event.name) ?? 0) > 1) t.fail(`${event.name} runs twice; SEED=${seed + i}`)
      }
      t.same([...alive.values()], [1, 1, 1, 1, 1], `seed ${seed + i}: ${strategy} ${order}`)
    })
  }
})

t.test('contradictory trees are rejected', async (t) => {
  const refused = (spec: SupervisorSpec) => t.throws(() => checkTree(spec), { code: 'InvalidChildSpec' })
  refused(tree([worker('a', { significant: true })], { autoShutdown: 'any-significant' }))
  refused(tree([worker('a', { significant: true, restart: 'transient' })]))
  refused(tree([worker('a', { shutdownMs: -1 })]))
  refused(tree([], { strategy: 'simple-one-for-one' }))
  refused({ ...simple, children: [{ ...(simple.children[0] as SupervisorSpec), children: [worker('a')] }] })
  refused(tree([], { degradedRetry: { ...quick, maxMs: 1 } }))
})

const slowBackoff = { minMs: 0, maxMs: hourMs, jitter: 0, resetAfterMs: hourMs }
const strict = (more: Partial<SupervisorSpec>): SupervisorSpec =>
  tree([tree([worker('a'), worker('b')], { name: 'low', periodMs: hourMs, onGiveUp: 'degrade', degradedRetry: noRetry, ...more })])
const recentOf = (harness: KernelHarness) => harness.supervisor.workers().map(({ recent }) => [recent.restarts, recent.lastExit?.type])

inBothModes(
  t,
  'clearBackoff() starts the delays and the intensity again',
  strict({ intensity: 3, backoff: slowBackoff }),
  {},
  async (t, harness) => {
    for (let series = 0; series < 2; series++) {
      for (let kills = 0; kills < 3; kills++) {
        await harness.kill('a')
        await running(harness)
      }
      harness.supervisor.clearBackoff()
    }
    t.strictSame(
      eventsOf(harness, 'restarting').map(({ delayMs }) => delayMs),
      [0, 10, 20, 0, 10, 20],
    )
  },
)

for (const [state, limits] of [
  ['backing-off', { backoff: noRetry }],
  ['degraded', { intensity: 0 }],
] as const)
  inBothModes(
    t,
    `dismissKills() restarts a killed worker that is ${state}, but not a crashed one`,
    strict(limits),
    {},
    async (t, harness) => {
      await harness.kill('a')
      await t.rejects(harness.echo('b').call('fail', {}))
      await harness.until('both are down', () => states(harness)['a'] === state && states(harness)['b'] === state)
      harness.supervisor.dismissKills()
      await harness.until('a is back', () => states(harness)['a'] === 'running')
      t.equal(states(harness)['b'], state)
      t.strictSame(recentOf(harness), [
        [0, undefined],
        [0, 'crashed'],
      ])
      await harness.supervisor.restart('b')
      t.equal(harness.supervisor.tree().state, 'running', 'a is not on probation')
      t.strictSame(incarnations(harness), [2, 2])
    },
  )

t.test('dismissKills() keeps a missed start deadline', async (t) => {
  const late = worker('late', { startMs: 100 }, { config: { initTakesMs: hourMs } })
  await inSim(tree([late], { backoff: noRetry }), { unstarted: true }, async (harness) => {
    void harness.supervisor.start()
    await harness.until('it is killed', () => states(harness)['late'] === 'backing-off')
    harness.supervisor.dismissKills()
    t.equal(states(harness)['late'], 'backing-off')
    t.strictSame(recentOf(harness), [[0, 'killed']])
  })
})

inBothModes(t, 'a child can be added as stopped, and put in its place', tree([worker('a'), worker('c')]), {}, async (t, harness) => {
  const { supervisor } = harness
  supervisor.addStoppedChild('root', tree([worker('b')], { name: 'group' }))
  supervisor.sortChildren('root', ['group', 'c'])
  t.strictSame(supervisor.names(), ['a', 'b', 'c'])
  t.strictSame(states(harness), { root: 'running', a: 'running', group: 'stopped', b: 'stopped', c: 'running' })
  t.throws(() => supervisor.addStoppedChild('root', worker('b')), { code: 'InvalidChildSpec' })
  await supervisor.restart('group')
  t.match(states(harness), { group: 'running', b: 'running' })
})
