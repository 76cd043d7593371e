/** An idle Raft group sends few messages, and still notices every failure. All times are virtual. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { storeActor } from '../../src/store/actor.js'
import { put, withStore } from '../support/store-harness.js'

const seeds = Array.from({ length: Number(process.env['TROUPE_SEEDS'] ?? 8) }, (_, i) => Number(process.env['TROUPE_SEED'] ?? 1) + i)

/** Runs `scenario` for each seed, from a random moment at which the group is quiescent. */
function test(title, scenario) {
  t.test(title, async (t) => {
    for (const seed of seeds) {
      let casts = 0
      const init = async (...args) => {
        const instance = await storeActor.init(...args)
        const raft = (...message) => {
          casts++
          instance.casts.raft(...message)
        }
        return { ...instance, casts: { raft } }
      }
      await withStore({ seed, replicas: seed % 4 === 0 ? 5 : 3, storeActor: { ...storeActor, init } }, async (harness) => {
        const { clock, names, faults } = harness
        const assertQuiescent = async () => {
          await sleep(clock, 2_000 + harness.random.below(1_000))
          const before = casts
          await sleep(clock, 5_000)
          if (casts - before > 12 * (names.length - 1)) throw new Error(`${casts - before} messages in five idle seconds`)
        }
        await harness.client.txn(put('a', '1'))
        await assertQuiescent()
        const leader = await harness.leader()
        const cut = (name, peers) => faults.fault(name, { id: 'fault', layer: 'message', type: 'cut', peers })
        await scenario(t, {
          ...harness,
          leader,
          follower: harness.random.pick(names.filter((name) => name !== leader)),
          assertQuiescent,
          call: (name, method, params) => harness.context.actor(name).call(method, params),
          isolate: (victim) => Promise.all(names.map((name) => cut(name, name === victim ? ['store-*'] : [victim]))),
          heal: () => Promise.all(names.map((name) => faults.heal(name, 'fault'))),
          within: (ms, promise) => Promise.race([promise.then(() => 'ok', codeOf), sleep(clock, ms).then(() => 'late')]),
        })
      })
    }
  })
}

const failures = {
  killed: ({ kill, leader }) => kill(leader),
  paused: ({ faults, leader }) => faults.fault(leader, { id: 'fault', layer: 'actor', type: 'pause' }),
  partitioned: ({ isolate, leader }) => isolate(leader),
}

test('sporadic requests are served at once, and cause no election', async (t, { clock, random, names, call, within, logs }) => {
  const [logged, outcomes] = [logs.length, new Set()]
  for (let i = 0; i < 40; i++) {
    await sleep(clock, random.below(2_500))
    outcomes.add(await within(200, call(random.pick(names), ...(i % 2 ? ['txn', put('a', `${i}`)] : ['range', { key: 'a' }]))))
  }
  t.same([[...outcomes], logs.slice(logged)], [['ok'], []])
})

for (const [failure, fail] of Object.entries(failures)) {
  test(`a request starts the election timeout on every follower when the leader is ${failure}`, async (t, harness) => {
    const { term } = await harness.status(harness.follower)
    await fail(harness)
    const write = harness.call(harness.follower, 'txn', put('a', '2'))
    await sleep(harness.clock, 680)
    t.ok((await harness.status(harness.follower)).term > term)
    t.equal(await harness.within(3_000, write), 'ok')
  })

  test(`without requests, there is an election when the leader is ${failure}`, async (t, harness) => {
    const { term } = await harness.status(harness.follower)
    await fail(harness)
    await sleep(harness.clock, failure === 'killed' ? 680 : 1_800)
    t.ok((await harness.status(harness.follower)).term > term)
  })
}

test('a partitioned leader serves no read', async (t, { isolate, leader, call, within }) => {
  await isolate(leader)
  t.equal(await within(2_200, call(leader, 'range', { key: 'a' })), 'NoLeader')
})

for (const role of ['leader', 'follower'])
  test(`a partitioned ${role} ends its watches`, async (t, harness) => {
    const watch = async () => {
      for await (const _ of harness.context.actor(harness[role]).stream('watch', { key: 'a' }));
    }
    await harness.isolate(harness[role])
    t.equal(await harness.within(3_700, watch()), 'NoLeader')
  })

test('a lease expires on time', async (t, { clock, call, follower, status }) => {
  await call(follower, 'leaseGrant', { id: 0, ttl: 5 })
  await sleep(clock, 5_150)
  t.equal((await status(follower)).leases, 0)
})

test('a leader with a slow clock keeps its term', async (t, { clock, faults, leader, logs }) => {
  const logged = logs.length
  await faults.fault(leader, { id: 'fault', layer: 'clock', type: 'drift', rate: 0.3 })
  await sleep(clock, 20_000)
  t.same(logs.slice(logged), [])
})

test('after lost, repeated and reordered messages the group converges and quiesces', async (t, harness) => {
  const { clock, random, names, faults, client } = harness
  for (let i = 0; i < 12; i++) {
    const type = random.pick(['drop', 'duplicate', 'reorder'])
    for (const name of names)
      await faults.fault(name, { id: 'fault', layer: 'message', peers: ['store-*'], type, probability: 0.3, windowMs: 1_500 })
    await client.txn(put('a', `${i}`)).catch(() => {})
    await sleep(clock, random.below(3_000))
    await harness.heal()
  }
  await sleep(clock, 3_000)
  await harness.assertQuiescent()
  t.equal(new Set((await harness.converged()).map(({ hash, leader }) => `${hash} ${leader}`)).size, 1)
})
