/** The store and the API server keep serving while a minority of the replicas stays broken. All times are virtual. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { apiMustServe } from '../../src/cluster/sim/scenarios/liveness/cluster.js'
import { breakages, breakMinority } from '../../src/cluster/sim/scenarios/liveness/minority.js'
import { storeMustServe } from '../../src/cluster/sim/scenarios/liveness/store.js'
import { simulate } from '../../src/cluster/sim/simulation.js'
import { Keyspace } from '../../src/cluster/threads/handle/keyspace.js'
import { createClusterStore } from '../../src/cluster/threads/handle/store.js'
import { inject } from '../../src/faults/injection.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { parseFault } from '../../src/faults/plan/parse-fault.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { createStoreClient } from '../../src/store/client.js'
import { always, bytes, put } from '../support/store-harness.js'

setMaxListeners(0)
t.setTimeout(300_000)
const seed = process.env['TROUPE_SEED'] ?? '1'
const mute = 'cannot send to its peers'
const stuck = 'has a stalled disk'
const watchStays = ['watch-stays-on-stalled-replica']

/** Breaks store-1, which clients try first, and then store-2. */
const minority = (kinds, idleMs = 0) => ({ broken: kinds.map((breakage, i) => ({ name: `store-${i + 1}`, breakage })), idleMs })
const injectNow = (sim, fault) => inject(sim.faultTarget, parseFault(fault), { id: 'test', random: sim.context.random })

/** Runs with the timing of a live cluster. Resolves with the scenario's result, or with the run's failure. */
async function run({ leader = 1, ...options }, scenario) {
  let result: unknown
  const { message } = await simulate(
    { seed, turn: nextTurn, topology: 'store', store: { tickMs: 50, electionTicks: 10 }, ...options },
    async (sim) => {
      const store = createClusterStore(() => sim.context, sim.replicas)
      await sim.until('the leader is in place', async () => (await store.moveLeader(`store-${leader}`)) === `store-${leader}`)
      result = await scenario(sim, store)
    },
  )
  return message || (result ?? 'ok')
}

t.test('clients of the store are served', async (t) => {
  const kinds = Object.keys(breakages)
  for (const [i, kind] of kinds.entries()) {
    t.equal(await run({}, (sim) => storeMustServe(sim, minority([kind], i % 2 ? 1_500 : 0))), 'ok', `the leader ${kind}`)
    t.equal(await run({ leader: 2 }, (sim) => storeMustServe(sim, minority([kind], i % 2 ? 0 : 1_500))), 'ok', `a follower ${kind}`)
  }
  for (const pair of [
    [mute, stuck],
    ['is paused', mute],
    ['is slow', 'is cut off from its clients'],
  ])
    t.equal(await run({ replicas: 5 }, (sim) => storeMustServe(sim, minority(pair))), 'ok', `of five, one ${pair.join(' and one ')}`)
})

t.test('clients of the API server are served', async (t) => {
  for (const kind of [mute, stuck, 'cannot hear its clients', 'sends late to its clients'])
    t.equal(await run({ topology: 'api' }, (sim) => apiMustServe(sim, minority([kind]))), 'ok', kind)
})

t.test('the check fails with a planted bug, and without a majority', async (t) => {
  t.match(await run({ mutants: watchStays }, (sim) => storeMustServe(sim, minority([mute]))), /^MajorityServes: .* an open watch hangs/)
  t.match(await run({ mutants: watchStays, topology: 'api' }, (sim) => apiMustServe(sim, minority([mute]))), /^MajorityServes: /)
  t.match(await run({ mutants: ['stalled-leader-stays'] }, (sim) => storeMustServe(sim, minority([stuck]))), /^MajorityServes: .* lease/)
  t.match(await run({}, (sim) => storeMustServe(sim, minority([mute, 'is down']))), /^MajorityServes: /)
})

t.test('leases are renewed and expire, the status names the broken leader, and a backup works', async (t) => {
  for (const [kind, health] of [
    [mute, 'behind'],
    [stuck, 'behind'],
    ['cannot hear its peers', 'no leader'],
    ['is paused', 'down'],
  ]) {
    const found = await run({}, async (sim, store) => {
      const healthy = sim.context.actor('store-3')
      for (const id of [1, 2]) {
        await healthy.call('leaseGrant', { id, ttl: 4 })
        await healthy.call('txn', always({ type: 'put', key: `k${id}`, value: bytes(''), lease: id }))
      }
      await breakMinority(sim, minority([kind]))
      healthy.call('txn', put('a', '')).catch(() => {})
      for (let i = 0; i < 16; i++) {
        await healthy.call('leaseKeepAlive', { id: 1 }).catch(() => {})
        await sleep(sim.context.clock, 500)
      }
      const { items } = await healthy.call('range', { key: 'k', end: 'l' })
      let backup = ''
      for await (const chunk of store.snapshot()) backup += Buffer.from(chunk).toString()
      const { replicas } = await store.status()
      return [items.map(({ key }) => key), replicas.map((one) => one.health), (await store.members()).length, backup.includes('k1')]
    })
    t.same(found, [['k1'], [health, 'healthy', 'healthy'], 3, true], kind)
  }
})

t.test('a stalled replica refuses a write for certain, and serves again once healed', async (t) => {
  const found = await run({ leader: 2 }, async (sim, store) => {
    const [replica, { clock }] = [sim.context.actor('store-1'), sim.context]
    const fault = await injectNow(sim, { type: 'clog', from: 'store-1', to: 'store-replica' })
    const early = (await store.status()).replicas[0].health
    await sleep(clock, 3_000)
    const refusal = await replica.call('txn', put('k', '')).catch(codeOf)
    await fault.heal()
    await replica.call('txn', put('other', ''))
    return [early, refusal, (await replica.call('range', { key: 'k' })).count, (await store.status()).replicas[0].health]
  })
  t.same(found, ['behind', 'NoLeader', 0, 'healthy'])
})

t.test('a reset passes a silent replica, and the attempt left there never takes effect', async (t) => {
  const key = '/registry/configmaps/default/a'
  for (const silence of [
    { type: 'pause', actors: 'store-1' },
    { type: 'clog', from: 'store-1', to: 'store-replica' },
  ]) {
    const found = await run({ leader: 2 }, async (sim) => {
      const { context, replicas } = sim
      const [{ clock }, healthy] = [context, context.actor('store-2')]
      const remove = () =>
        new Keyspace({ context, clock }, replicas).write([{ operation: { type: 'delete', key }, bytes: 0 }], new AbortController().signal)
      const count = async () => (await healthy.call('range', { key })).count
      await healthy.call('txn', put(key, 'old'))
      const fault = await injectNow(sim, silence)
      const began = clock.monotonic()
      await remove()
      const [isPrompt, afterReset] = [clock.monotonic() - began < 5_000, await count()]
      await healthy.call('txn', put(key, 'new'))
      await fault.heal()
      await sleep(clock, 3_000)
      const afterHealing = await count()
      await remove()
      return { isPrompt, afterReset, afterHealing, afterRestart: await count() }
    })
    t.same(found, { isPrompt: true, afterReset: 0, afterHealing: 1, afterRestart: 0 }, silence.type)
  }
})

t.test('the leader stays if every disk is slow', async (t) => {
  const elections = await run({}, async (sim, store) => {
    const { term } = await store.status()
    await injectNow(sim, { type: 'disk-slow', actors: 'store-replica', delayMs: 1_000, jitterMs: 4_000, calls: ['sync'] })
    const client = createStoreClient(sim.context, sim.replicas)
    for (let i = 0; i < 10; i++) await client.txn(put('k', '')).catch(() => {})
    return (await store.status()).term - term
  })
  t.equal(elections, 0)
})

t.test('a chaos run checks reads', async (t) => {
  const cut = (a) => ({
    type: 'partition',
    a,
    b: ['store-1', 'store-2', 'store-3'].filter((name) => !a.includes(name)),
    direction: 'a-to-b',
  })
  const verdictOf = (fault, { mutants = [], duration = '16s', outside = undefined } = {}) =>
    run({ topology: 'api', mutants }, async (sim) => {
      await sim.until(
        'the API is ready',
        async () => (await sim.faultTarget.transport.request({ method: 'GET', path: '/readyz', headers: {} })).status === 200,
      )
      const other = outside && (await injectNow(sim, outside))
      const onEvent = ({ phase }) => phase === 'healed' && other?.heal()
      const plan = parsePlan({ name: 'p', duration, steps: [{ fault }] })
      const { verdict, checked } = await runPlan(sim.faultTarget, plan, { workload: { writers: 1, everyMs: 500 }, onEvent })
      return { ...verdict, checksReads: checked.some((line) => line.includes('reads')) }
    })
  t.match(await verdictOf(cut('store-1')), { outcome: 'passed', checksReads: true })
  t.match(await verdictOf(cut('store-1'), { mutants: watchStays }), { outcome: 'failed', reasons: [/^MajorityServes: no read succeeded/] })
  t.match(await verdictOf(cut('store-1'), { mutants: watchStays, duration: '11s' }), { outcome: 'inconclusive' })
  t.match(await verdictOf({ type: 'pause', actors: ['store-1', 'store-2'] }), { outcome: 'passed', checksReads: false }, 'no majority')
  t.match(
    await verdictOf(cut('store-1'), { outside: cut('apiserver') }),
    { outcome: 'passed', checksReads: false },
    'a fault outside the plan',
  )
})
