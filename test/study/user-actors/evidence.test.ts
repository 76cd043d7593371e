/** A search passes only if each fault acted, each timer had its turn and each property saw what it reads. */

import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { check, defineSystem, simulate, supervisor, sweep, worker } from '../../../src/library/actors.js'
import { playModel } from '../../../src/study/user-actors/model/play.js'
import { faultKinds } from '../../../src/study/user-actors/model/protocol.js'
import { steppableModel } from '../../../src/study/user-actors/model/session.js'
import { systemOf } from './textbook/protocols.js'

t.setTimeout(120_000)
const exhaust = (system) => check(system, { exhaustive: true })
const searches = (system) => Promise.all([exhaust(system), check(system, { seeds: 30 }), sweep(system, { seeds: 30 })])
const idle = () => ({ go() {} })
const go = ({ actor }) => actor('tx').cast('go')
const tx = ({ actor }) => ({ go: () => [...'ab'].map((item) => actor('rx').cast('put', item)) })
function rx({ expose, after, incarnation }) {
  let log = incarnation > 1 ? 'restarted' : ''
  expose(() => ({ log }))
  after(10, () => (log += '.'))
  return { put: (item) => (log += item) }
}

/** What the victim sees. Without a fault, its log becomes 'ab.'. */
const declared = { drops: /^[ab]\.$/, duplicates: /(\w).*\1/, reorders: /^ba/, delays: /\.\w/, partitions: /^\.$/, crashes: /restarted/ }
const injected = {
  drop: [/^\.$/, 'tx', 'rx'],
  duplicate: [/aabb/, 'tx', 'rx'],
  partition: [/^\.$/, 'tx', 'rx'],
  delay: [/\.ab/, 'tx', 'rx', 20],
  pause: [/\.ab/, 'tx'],
}

for (const kind of faultKinds)
  t.test(`faults.${kind}`, async (t) => {
    const options = { scenario: go, sometimes: { felt: ({ rx }) => declared[kind].test(rx.log ?? '') } }
    for (const { outcome, checked } of await searches(systemOf({ tx, rx }, { ...options, faults: { [kind]: 1 } })))
      t.match([outcome, checked.join()], ['passed', `Sometimes "felt",faults.${kind}:`], 'the victim confirms it')
    t.match(await exhaust(systemOf({ tx, rx }, options)), { outcome: 'inconclusive', notChecked: ['Sometimes "felt" never held'] })
    const inVain = (optional) => systemOf({ tx: idle, rx: idle }, { scenario: go, faults: { [kind]: 1, crashable: [], optional } })
    for (const { outcome, notChecked } of [...(await searches(inVain())), await simulate(inVain())])
      t.match([outcome, notChecked[0]], ['inconclusive', `faults.${kind} never acted`], 'with nothing to act on')
    t.match(await exhaust(inVain([kind])), { outcome: 'passed', notChecked: [/never acted/], summary: 'every run with no faults' })
  })

for (const [method, [seen, ...args]] of Object.entries(injected))
  t.test(`the scenario's ${method}()`, async (t) => {
    const scenario = (send) => async (system) => [await system.kill('other'), await system[method](...args), send(system)]
    const actors = { tx, rx, other: idle }
    t.has(await exhaust(systemOf(actors, { scenario: scenario(go), sometimes: { felt: ({ rx }) => seen.test(rx.log) } })), {
      outcome: 'passed',
    })
    t.has(await simulate(systemOf(actors, { faults: undefined, scenario: scenario(go) })), { outcome: 'passed' })
    for (const faults of [{}, undefined])
      t.match(await simulate(systemOf(actors, { faults, scenario: scenario(idle) })), {
        outcome: 'inconclusive',
        notChecked: [/never affected/],
      })
  })

t.test('a call can be lost before or after its handler runs', async (t) => {
  const caller = ({ actor, storage }) => ({
    go: () =>
      actor('rx')
        .call('put', 'a')
        .catch(({ code }) => storage.set('code', code)),
  })
  const lost =
    (log) =>
    ({ tx, rx }) =>
      tx.code === 'DeadlineExceeded' && rx.log === log
  const system = systemOf({ tx: caller, rx }, { faults: { drops: 1 }, scenario: go, sometimes: { request: lost('.'), reply: lost('a.') } })
  for (const { outcome } of await searches(system)) t.equal(outcome, 'passed')
})

t.test('a run whose only operation is lost does not spoil a check of linearizability', async (t) => {
  const caller = ({ actor }) => ({ go: () => actor('rx').call('put', 'a') })
  const scenario = ({ actor, record }) => record('a', () => actor('tx').call('go')).catch(() => {})
  const linearizable = { apply: (state, output) => ({ state, output }) }
  t.has(await exhaust(systemOf({ tx: caller, rx }, { faults: { drops: 1 }, scenario, linearizable })), { outcome: 'passed' })
})

const timed = (start, options) => {
  function actor(context) {
    let isBroken = false
    context.expose(() => ({ isBroken }))
    start(context, () => (isBroken = true))
    return {}
  }
  return systemOf({ a: actor }, { invariants: { whole: ({ a }) => !a.isBroken }, ...options })
}

async function stepToEnd(system, schedule = '') {
  const steppable = steppableModel(system, { seed: '1', turn: nextTurn }, String)
  const session = await steppable.begin(await steppable.parse(schedule))
  await session.run(() => false)
  await session.close()
  return { ...session.over(), schedule: session.schedule() }
}

t.test('late timers fire, and their failures replay', async (t) => {
  const timers = {
    hour: ({ after }, fail) => after(3_600_000, fail),
    sleeps: async ({ sleep }, fail) => fail(await sleep(20_000), await sleep(20_000), await sleep(20_000)),
    besideHeartbeat: ({ after, every }, fail) => every(500, () => {}) && after(9000, () => after(9000, fail)),
    counted: ({ every }, fail, ticks = 0) => every(400, () => ++ticks > 12 && fail()),
  }
  for (const [name, start] of Object.entries(timers)) {
    const results = await searches(timed(start))
    t.same(
      results.map(({ outcome }) => outcome),
      ['failed', 'failed', 'failed'],
      name,
    )
    const { schedule, hash } = results[0].counterexample
    t.has(await simulate(timed(start), { schedule }), { outcome: 'failed', hash })
    t.has(await stepToEnd(timed(start), schedule), { outcome: 'failed', schedule })
    const stepped = await stepToEnd(timed(start))
    t.has(stepped, { outcome: 'failed' }, 'a stepped run reaches the timer by itself')
    t.has(await simulate(timed(start), { schedule: stepped.schedule }), { outcome: 'failed', message: stepped.message })
    const play = (options) => playModel(timed(start), { turn: nextTurn, ...options })
    t.has((await play({ complete: true })).verdict, { outcome: 'failed' }, 'and so does a lesson')
    const { verdict, choices } = await play({ schedule: schedule.split(',').slice(0, -1).join() })
    t.same([verdict, choices.length], [undefined, 1], 'one step earlier, it has not passed')
  }
})

const verdictOf = async (system, options) => (await playModel(system, { turn: nextTurn, ...options })).verdict
const singleRuns = {
  'in the stepper': stepToEnd,
  'of a lesson': (system) => verdictOf(system, { complete: true }),
  'chosen step by step': async (system) => verdictOf(system, { schedule: (await stepToEnd(system)).schedule }),
}

for (const [name, run] of Object.entries(singleRuns))
  t.test(`a run ${name} needs the same evidence as its replay`, async (t) => {
    const far = timed(({ after, every }, fail) => every(100, () => {}) && after(3_600_000, fail))
    t.match(await run(far), { outcome: 'inconclusive', message: /was still pending/ })
    const inVain = systemOf({ tx, rx }, { scenario: ({ drop }) => drop('tx', 'rx') })
    t.match(await run(inVain), { outcome: 'inconclusive', message: /never affected/ })
    const misspelled = systemOf({ tx, rx }, { scenario: go, invariants: { short: ({ rx }) => !rx.lgo } })
    t.match(await run(misspelled), { outcome: 'inconclusive', message: /"lgo"/ })
    t.has(await run(timed(({ every }) => every(100, () => {}))), { outcome: 'passed', message: '' })
    t.has(await run(systemOf({ tx, rx }, { scenario: go, faults: { drops: 1 } })), { outcome: 'passed' }, 'it need not choose a fault')
  })

t.test('faults reach what a late timer sends', async (t) => {
  const late = (context) => context.after(5000, tx(context).go) && {}
  t.has(await exhaust(systemOf({ tx: late, rx }, { faults: { drops: 1 }, invariants: { gapless: ({ rx }) => rx.log !== '.b' } })), {
    outcome: 'failed',
  })
})

t.test('a timer that never fired is reported', async (t) => {
  const far = timed(({ after, every }, fail) => every(100, () => {}) && after(3_600_000, fail))
  t.match(await exhaust(far), { outcome: 'inconclusive', notChecked: [/isBroken.* was still pending/] })
  t.match(await exhaust(timed(({ after }, fail) => after(5000, fail).cancel())), { outcome: 'passed', notChecked: [/never fired/] })
  const expiring = timed(({ after }, fail) => after(60_000, fail), { invariants: {}, eventually: { whole: ({ a }) => !a.isBroken } })
  t.has(await exhaust(expiring), { outcome: 'failed' }, 'a late timer can undo `eventually`')
})

t.test('a short or cancelled timer is no evidence for a long one that the same code sets', async (t) => {
  const shared = async ({ sleep }, fail) => {
    sleep(3_600_000).then(fail)
    for (;;) await sleep(100)
  }
  const renewed = ({ after, every }, fail) => [every(100, () => {}), after(3_600_000, fail).cancel(), after(3_600_000, fail)]
  for (const start of [shared, renewed])
    t.match(await simulate(timed(start)), { outcome: 'inconclusive', notChecked: [/longer than a run/] })
  const watchdog = ({ after, every }, fail, timer) => every(100, () => (timer = timer?.cancel() ?? after(3_600_000, fail)))
  t.has(await simulate(timed(watchdog)), { outcome: 'passed' })
})

t.test('killing an actor that is down does not pass', async (t) => {
  const root = supervisor({ tx: worker(({ stop }) => ({ go: stop }), { restart: 'temporary' }) })
  const scenario = async (system) => [go(system), await system.sleep(50), await system.kill('tx')]
  for (const faults of [{}, undefined])
    t.match(await simulate(defineSystem({ root, scenario, faults })), { outcome: 'inconclusive', notChecked: [/found it down/] })
})

t.test('every search reports an undeclared crash', async (t) => {
  const actors = { tx: () => ({ go: () => Promise.reject(new Error('two leaders')) }) }
  for (const { notChecked } of await searches(systemOf(actors, { scenario: go }))) t.match(notChecked, [/crash of tx: go: two leaders/])
  t.same(
    (await exhaust(systemOf(actors, { scenario: go, expectedCrashes: [{ actor: 'tx' }] }))).notChecked.filter((line) =>
      line.includes('crash'),
    ),
    [],
  )
})

t.test('an invariant that reads what never exists does not pass', async (t) => {
  function site({ expose, storage }) {
    expose(() => ({ owner: undefined, votes: new Set(), log: [{ term: 1 }], byName: {}, peers: new Map([['b', { acked: 0 }]]) }))
    return { go: () => storage.set('done', true), fail: () => storage.set('alarm', true) }
  }
  const holds = (state) => state.holding
  const blind = {
    '"onwer" of tx': ({ tx }) => !tx.onwer,
    '"owner" of rx': ({ tx, rx }) => !tx.owner && !rx.owner,
    '"holding"': (all) => !Object.values(all).some(holds),
    '"trem"': ({ tx }) => !tx.log.some(({ trem }) => trem),
    '"ack"': ({ tx }) => !tx.peers.get('b').ack,
    'Set.length': ({ tx }) => !tx.votes.length,
    'actor "xt"': ({ xt }) => !xt?.owner,
    'never read': () => true,
  }
  const sound = [
    ({ tx }) => !tx.owner && !tx.alarm && tx.done !== false,
    (all) => Object.values(all).every(({ owner }) => !owner),
    ({ tx }) => ['ann', 'tx', 'name'].every((name) => !tx.byName[name]) && !tx.log[5],
    ({ tx }) => JSON.stringify(tx) === JSON.stringify(structuredClone(tx)),
  ]
  for (const [run, faults] of [
    [exhaust, {}],
    [simulate, undefined],
  ]) {
    const of = (one) => run(systemOf({ tx: site, rx: idle }, { faults, scenario: go, invariants: { one } }))
    for (const [name, one] of Object.entries(blind)) t.match(await of(one), { outcome: 'inconclusive', notChecked: [name] }, name)
    for (const one of sound) t.has(await of(one), { outcome: 'passed' })
  }
})

t.test('different runs of a sweep can meet different `sometimes` properties', async (t) => {
  const sometimes = { a: ({ rx }) => rx.log.includes('a'), b: ({ rx }) => rx.log.includes('b') }
  const of = (items) =>
    systemOf({ rx }, { faults: undefined, sometimes, scenario: ({ actor, random }) => actor('rx').cast('put', random.pick(items)) })
  t.has(await sweep(of(['a', 'b']), { seeds: 8 }), { outcome: 'passed' })
  t.match(await sweep(of(['a']), { seeds: 2 }), { outcome: 'inconclusive', notChecked: ['Sometimes "b" never held'] })
})

t.test("a report has only the user's own timers", async (t) => {
  const server = ({ storage }) => ({ ask: () => storage.set('asked', true) })
  const client = ({ actor, storage }) => ({
    go: () =>
      actor('server')
        .call('ask')
        .catch(({ code }) => storage.set('error', code)),
  })
  const scenario = ({ actor, until }) =>
    until('asked', () =>
      actor('client')
        .call('go')
        .then(() => true),
    )
  const options = { scenario, faults: { crashes: 1, crashable: ['server'] } }
  const { checked, notChecked } = await check(systemOf({ server, client }, options), { seeds: 200 })
  t.notMatch([...checked, ...notChecked].join('\n'), /sleep\(\)|Timer (failed call|scenario)/)
  const invariants = { reached: ({ client }) => client.error !== 'ActorNotRunning' }
  const steps = JSON.stringify((await check(systemOf({ server, client }, { ...options, invariants }), { seeds: 200 })).counterexample.steps)
  t.match(steps, 'Fail the call of client to an actor that is down')
  t.notMatch(steps, 'Fire the timer of client')
  const sleeper = ({ sleep }) => ({ go: () => sleep(5) })
  t.match(
    (await check(systemOf({ tx: sleeper }, { scenario: go, faults: {} }), { seeds: 5 })).checked.join(),
    'Timer of sleep() in tx fired',
  )
})

t.test("a sweep returns each run's value", async (t) => {
  const system = systemOf({ tx: idle }, { scenario: ({ random }) => random.below(1e9) })
  const alone = await Promise.all([1, 2, 3].map((seed) => simulate(system, { seed })))
  t.same(
    (await sweep(system, { seeds: 3 })).values,
    alone.map(({ value }) => value),
  )
  t.equal(new Set(alone.map(({ value }) => value)).size, 3)
})
