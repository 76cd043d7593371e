/**
 * One of three replicas has a lying disk, which acknowledges fsync without storing the data, and that replica restarts. No acknowledged
 * write may be lost. Most scripted tests also run with the planted bug that they guard against, to show that they can fail.
 *
 * Guards against: life-counted-on-disk, restarted-replica-trusts-its-disk
 */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { loadComponents } from '../../src/cluster/sim/mutants/load.js'
import { put, withStore } from '../support/store-harness.js'

const first = Number(process.env['TROUPE_SEED'] ?? 1)
const seeds = Array.from({ length: Number(process.env['TROUPE_SEEDS'] ?? 4) }, (_, i) => first + i)
const trustsDisk = 'restarted-replica-trusts-its-disk'

t.setTimeout(600_000)

/**
 * Runs a scenario. Returns the number of `acknowledged` writes, and in `lost` the keys of those that are missing or have another revision.
 */
async function lostWrites({ mutants = [], seed = 1, settings = {} }, scenario) {
  const { storeActor } = await loadComponents(mutants)
  const { result } = await withStore({ seed, storeActor, settings }, async (harness) => {
    const { client, context, faults, names, clock } = harness
    await client.txn(put('first', ''))
    const leader = await harness.leader()
    await harness.converged()
    const acknowledged = new Map()
    const injected = []
    const inject = async (name, spec) => {
      const id = `fault-${injected.length}`
      const heal = () => faults.heal(name, id)
      injected.push(heal)
      await faults.fault(name, { id, ...spec })
      return heal
    }
    // A replica that has lost too much of its log must rejoin as a new member. To do so, it shuts down and expects to be restarted.
    const restarted = new Set()
    const lastExit = (name) => harness.exits.findLast((exit) => exit.name === name)
    async function start(name) {
      if (restarted.has(lastExit(name))) return
      restarted.add(lastExit(name))
      await harness.start(name).catch((error) => (codeOf(error) === 'ActorDown' ? undefined : Promise.reject(error)))
    }
    clock.every(10, () => {
      for (const name of names) if (lastExit(name)?.reason.type === 'shutdown') void start(name)
    })
    await scenario({
      ...harness,
      leader,
      followers: names.filter((name) => name !== leader),
      start,
      inject,
      lie: (name) => inject(name, { layer: 'disk', type: 'lost-fsync' }),
      cut: (from, to) => inject(from, { layer: 'message', type: 'drop', peers: [to], probability: 1 }),
      async restart(name) {
        harness.kill(name)
        await sleep(clock, 1)
        await start(name)
      },
      /** Writes through one replica, and resolves with whether the write was acknowledged. */
      write: (name, key) =>
        context
          .actor(name)
          .call('txn', put(key, key))
          .then(
            ({ revision }) => Boolean(acknowledged.set(key, revision)),
            (error) => (codeOf(error) === undefined ? Promise.reject(error) : false),
          ),
    })
    // If two acknowledged writes have the same revision, one is lost. The replicas have then diverged and may never respond again.
    const byRevision = new Map([...acknowledged].map(([key, revision]) => [revision, key]))
    const overwritten = [...acknowledged].filter(([key, revision]) => byRevision.get(revision) !== key).map(([key]) => key)
    if (overwritten.length > 0) return { lost: overwritten, acknowledged: acknowledged.size }
    for (const heal of injected) await heal()
    await context.actor(await harness.leader()).call('txn', put('last', ''))
    const { items } = await client.range({ key: 'a', end: 'z' })
    const stored = new Map(items.map(({ key, modRevision }) => [key, modRevision]))
    const lost = [...acknowledged].filter(([key, revision]) => stored.get(key) !== revision).map(([key]) => key)
    if (mutants.length === 0 && lost.length === 0) {
      while ((await harness.converged()).length < names.length) await sleep(clock, 20)
      const hashes = await Promise.all(names.map(async (name) => (await context.actor(name).call('hash', {})).hash))
      if (new Set(hashes).size > 1) throw new Error('the replicas hold different data')
    }
    return { lost, acknowledged: acknowledged.size }
  })
  return result
}

t.test('a log entry from before a restart is not mistaken for the result of a new write', async (t) => {
  const scenario = async ({ followers: [liar], lie, restart, write, inject, converged, clock }) => {
    await lie(liar)
    await restart(liar)
    await converged()
    for (let i = 0; i < 5; i++) await write(liar, `early-${i}`)
    // The slow disk keeps the replica from applying the early writes again until it has received the late ones.
    await inject(liar, { layer: 'disk', type: 'slow', calls: ['sync'], delayMs: 400, jitterMs: 0 })
    await restart(liar)
    await sleep(clock, 150)
    await Promise.all([0, 1, 2].map((i) => sleep(clock, 10 * i).then(() => write(liar, `late-${i}`))))
  }
  t.strictSame(await lostWrites({}, scenario), { lost: [], acknowledged: 8 })
  t.equal((await lostWrites({ mutants: ['life-counted-on-disk'] }, scenario)).lost.length, 3)
})

t.test('the leader accepts writes from a replica whose disk has lost its restart counter', async (t) => {
  const scenario = async ({ followers: [liar], lie, restart, write, converged }) => {
    await lie(liar)
    for (const key of ['one', 'two', 'three']) {
      await restart(liar)
      await converged()
      await write(liar, key)
    }
  }
  t.strictSame(await lostWrites({}, scenario), { lost: [], acknowledged: 3 })
  t.equal((await lostWrites({ mutants: ['life-counted-on-disk'] }, scenario)).acknowledged, 1)
})

t.test('a restarted leader that has lost a write does not vote for a follower that never had the write', async (t) => {
  const scenario = async ({ leader, followers: [holder, lagging], lie, cut, restart, write, inject, clock }) => {
    await lie(leader)
    const heal = await cut(leader, lagging)
    await write(leader, 'kept')
    // The only replica that still has the write is the last to campaign.
    await inject(holder, { layer: 'clock', type: 'drift', rate: 0.5 })
    await restart(leader)
    await heal()
    await sleep(clock, 3_000)
  }
  t.strictSame(await lostWrites({}, scenario), { lost: [], acknowledged: 1 })
  t.strictSame((await lostWrites({ mutants: [trustsDisk] }, scenario)).lost, ['kept'])
})

t.test("a restarted replica keeps waiting for the other replicas' log positions after it was paused", async (t) => {
  const scenario = async ({ leader, followers: [holder, lagging], lie, cut, restart, write, inject, clock }) => {
    await lie(leader)
    const heal = await cut(leader, lagging)
    await write(leader, 'kept')
    // The only replica that still has the write does not campaign, and responds only shortly after the pause.
    await inject(holder, { layer: 'clock', type: 'drift', rate: 0.2 })
    await cut(holder, lagging)
    const healHolder = await cut(holder, leader)
    await restart(leader)
    await heal()
    const resume = await inject(leader, { layer: 'actor', type: 'pause' })
    await sleep(clock, 1_500)
    await resume()
    await sleep(clock, 100)
    await healHolder()
    await sleep(clock, 1_000)
  }
  t.strictSame(await lostWrites({}, scenario), { lost: [], acknowledged: 1 })
  t.strictSame((await lostWrites({ mutants: [trustsDisk] }, scenario)).lost, ['kept'])
})

t.test('a write survives a crash of all replicas, although its only holder starts last', async (t) => {
  const scenario = async ({ leader, followers: [liar, lagging], names, lie, cut, kill, start, write, clock }) => {
    await lie(liar)
    const heal = await cut(leader, lagging)
    await write(leader, 'kept')
    for (const name of names) kill(name)
    await heal()
    await sleep(clock, 1)
    await Promise.all([start(liar), start(lagging)])
    await sleep(clock, 300)
    await start(leader)
  }
  // The replica with the lowest id campaigns as soon as it starts, so the leadership is first moved to store-3.
  const moved = async (harness) => {
    await harness.context.actor(harness.leader).call('transferLeadership', { to: 3 })
    await harness.converged()
    await scenario({ ...harness, leader: 'store-3', followers: ['store-1', 'store-2'] })
  }
  t.strictSame(await lostWrites({}, moved), { lost: [], acknowledged: 1 })
  t.strictSame((await lostWrites({ mutants: [trustsDisk] }, moved)).lost, ['kept'])
})

t.test('a replica that has lost its vote does not follow the leader that it deposed', async (t) => {
  const scenario = async (harness) => {
    const { leader: deposed, followers, lie, cut, restart, write, inject, status, clock, context, names } = harness
    const [liar, elected] = followers
    await lie(liar)
    // With a nearly stopped clock, the first leader does not notice that it has lost its majority.
    await inject(deposed, { layer: 'clock', type: 'drift', rate: 0.05 })
    await cut(deposed, elected)
    await cut(elected, deposed)
    const heal = await cut(deposed, liar)
    const healBack = await cut(liar, deposed)
    while ((await status(elected)).role !== 'leader') {
      if ((await status(liar)).role === 'leader') await context.actor(liar).call('transferLeadership', { to: names.indexOf(elected) + 1 })
      await sleep(clock, 20)
    }
    await write(elected, 'new')
    // The new leader's heartbeats become rare, so the restarted replica hears the old leader first.
    await inject(elected, { layer: 'clock', type: 'drift', rate: 0.05 })
    await restart(liar)
    await Promise.all([heal(), healBack()])
    await Promise.race([write(deposed, 'old'), sleep(clock, 1_500)])
  }
  t.strictSame((await lostWrites({}, scenario)).lost, [])
  t.strictSame((await lostWrites({ mutants: [trustsDisk] }, scenario)).lost, ['new'])
})

t.test('a restarted replica helps to elect a leader when the replica with the newest log is gone', async (t) => {
  const { result } = await withStore({ seed: 1 }, async ({ client, context, faults, leader, status, kill, start, clock, logs }) => {
    await client.txn(put('before', ''))
    await context.actor(await leader()).call('transferLeadership', { to: 3 })
    const followers = ['store-1', 'store-2']
    for (const name of followers) kill(name)
    const unanswered = context.actor('store-3').call('txn', put('uncommitted', ''))
    unanswered.catch(() => {})
    while ((await status('store-3')).role === 'leader') await sleep(clock, 20)
    // With a nearly stopped clock, store-3 reports its log position but does not campaign.
    await faults.fault('store-3', { id: 'stop', layer: 'clock', type: 'drift', rate: 0.01 })
    await Promise.all(followers.map(start))
    await sleep(clock, 100)
    kill('store-3')
    await leader()
    await client.txn(put('after', ''))
    const { items } = await client.range({ key: 'a', end: 'z' })
    return { keys: items.map(({ key }) => key), warned: logs.filter(({ message }) => /has not been elected/.test(message)).length }
  })
  t.strictSame(result, { keys: ['after', 'before'], warned: 2 })
})

t.test('no write is lost under random restarts of the lying replica, late messages and changes of leader', async (t) => {
  for (const seed of seeds) {
    const settings = seed % 2 ? { snapshotEntries: 25, catchUpEntries: 5, segmentBytesMax: 3000 } : { leaderLossHint: true }
    const { lost, acknowledged } = await lostWrites({ seed, settings }, async (harness) => {
      const { names, random, clock, context, lie, inject, write, restart, kill, start } = harness
      const liar = random.pick(names)
      await lie(liar)
      let isOver = false
      const writers = names.map(async (name) => {
        for (let i = 0; !isOver; i++) await Promise.all([write(name, `key-${name}-${i}`), sleep(clock, random.between(5, 60))])
      })
      for (let round = 0; round < 8; round++) {
        const late = { layer: 'message', type: 'delay', peers: [random.pick(names)], jitterMs: 0, probability: 1 }
        const heal = await inject(random.pick(names), { ...late, delayMs: random.between(0, 200) })
        const transfer = { to: 1 + random.below(3) }
        for (const name of random.chance(0.5) ? names : [])
          context
            .actor(name)
            .call('transferLeadership', transfer)
            .catch(() => {})
        await sleep(clock, random.between(0, 900))
        if (random.chance(0.8)) await restart(liar)
        else {
          for (const name of names) kill(name)
          await Promise.all(names.map((name) => sleep(clock, random.between(1, 100)).then(() => start(name))))
        }
        await sleep(clock, random.between(0, 900))
        await heal()
      }
      isOver = true
      await Promise.all(writers)
    })
    t.strictSame(lost, [], `seed ${seed}`)
    t.ok(acknowledged > 20, `seed ${seed} had ${acknowledged} acknowledged writes`)
  }
})
