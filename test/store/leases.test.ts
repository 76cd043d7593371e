/** Leases, alarms, the quota, hashes and automatic compaction, on simulated replicas. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import type { StoreReplicaConfig } from '../../src/store/config.js'
import type { StoreEvent, StoreProtocol } from '../../src/store/protocol.js'
import { always, bytes, put, type StoreHarness, type StoreOptions, withStore } from '../support/store-harness.js'

t.setTimeout(300_000)
const first = Number(process.env['TROUPE_SEED'] ?? 1)
const seeds = Array.from({ length: Number(process.env['TROUPE_SEEDS'] ?? 3) }, (_, i) => first + i)

const failure = (promise: Promise<unknown>): Promise<string | undefined> => promise.then(() => 'ok', codeOf)
const refOf = ({ context }: StoreHarness, name: string) => context.actor<StoreProtocol>(name)
const leased = (key: string, lease: number) => always({ type: 'put', key, value: bytes('x'), lease })

/** Runs a scenario once the replicas have a leader and have settled. */
const scenario = (options: StoreOptions, play: (harness: StoreHarness) => Promise<void>) =>
  withStore(options, async (harness) => {
    await harness.leader()
    await sleep(harness.clock, 500)
    await play(harness)
  })

async function gone(harness: StoreHarness, key: string, limitMs: number): Promise<number> {
  const began = harness.clock.monotonic()
  while ((await harness.client.range({ key })).count > 0) {
    if (harness.clock.monotonic() - began > limitMs) throw new Error(`"${key}" is still there after ${limitMs} ms`)
    await sleep(harness.clock, 50)
  }
  return harness.clock.monotonic() - began
}

for (const seed of seeds) {
  t.test(`a lease lasts while it is renewed, and its keys are deleted in one revision, seed ${seed}`, async (t) => {
    await scenario({ seed }, async (harness) => {
      const { names, clock, random, client } = harness
      const any = () => refOf(harness, random.pick(names))
      const { id, ttl } = await any().call('leaseGrant', { id: 0, ttl: 2 })
      t.ok(id > 0)
      t.equal(ttl, 2)
      for (const key of ['k1', 'k2', 'k3']) await client.txn(leased(key, id))
      await client.txn(put('k2', 'of nobody'))
      for (let i = 0; i < 10; i++) {
        await sleep(clock, 700)
        t.same((await any().call('leaseKeepAlive', { id })).ttl, 2)
      }
      t.same((await any().call('leaseTimeToLive', { id, keys: true })).keys, ['k1', 'k3'], 'a put without the lease detaches k2')
      const events: StoreEvent[][] = []
      const cancel = new AbortController()
      const watching = (async () => {
        for await (const item of client.watch({ key: 'k', end: 'l' }, { signal: cancel.signal }))
          if (item.events.length) events.push([...item.events])
      })()
      await gone(harness, 'k1', 4_000)
      await sleep(clock, 100)
      cancel.abort()
      await watching
      t.same(
        events.map((item) => item.map(({ type, item: one }) => `${type} ${one.key}`)),
        [['delete k1', 'delete k3']],
      )
      t.equal((await client.range({ key: 'k2' })).count, 1)
      t.equal((await any().call('leaseKeepAlive', { id })).ttl, -1)
      t.equal((await any().call('leaseTimeToLive', { id })).ttl, -1)
    })
  })

  t.test(`leader changes never expire a lease early, and it expires eventually, seed ${seed}`, async (t) => {
    await scenario({ seed, settings: { snapshotEntries: 20, catchUpEntries: 5 } }, async (harness) => {
      const { names, clock, client } = harness
      const until = async (what: () => Promise<unknown>): Promise<void> => {
        while ((await failure(what())) !== 'ok') await sleep(clock, 50)
      }
      const lease = 7
      await until(() => refOf(harness, 'store-1').call('leaseGrant', { id: lease, ttl: 5 }))
      await until(() => client.txn(leased('k', lease)))
      let renewed = clock.monotonic()
      for (let round = 0; round < 4; round++) {
        await until(async () => {
          const { ttl } = await refOf(harness, names[round % 3] as string).call('leaseKeepAlive', { id: lease })
          if (ttl !== 5) throw new Error(`the lease has ${ttl} s`)
        })
        renewed = clock.monotonic()
        const leader = await harness.leader()
        harness.kill(leader)
        await sleep(clock, 1_000)
        await harness.start(leader)
        await sleep(clock, 2_500)
        t.equal((await client.range({ key: 'k' })).count, 1, 'the lease has not expired')
      }
      await gone(harness, 'k', 20_000)
      t.ok(clock.monotonic() - renewed >= 5_000, 'it lasted its full ttl')
      const all = await harness.converged()
      t.equal(new Set(all.map(({ hash, revision }) => `${hash} ${revision}`)).size, 1)
      t.same(
        all.map(({ leases }) => leases),
        [0, 0, 0],
      )
    })
  })
}

t.test('invalid lease requests are rejected', async (t) => {
  await scenario({ seed: first }, async (harness) => {
    const one = refOf(harness, 'store-2')
    await one.call('leaseGrant', { id: 5, ttl: 60 })
    t.equal(await failure(one.call('leaseGrant', { id: 5, ttl: 60 })), 'LeaseExists')
    t.equal(await failure(harness.client.txn(leased('k', 6))), 'LeaseNotFound')
    t.equal(await failure(one.call('leaseRevoke', { id: 6 })), 'LeaseNotFound')
    t.equal(await failure(one.call('leaseGrant', { id: 8, ttl: 10_000_000_000 })), 'InvalidRequest')
    const ignoring = always({ type: 'put', key: 'k', value: bytes(''), ignoreValue: true })
    t.equal(await failure(harness.client.txn(ignoring)), 'KeyNotFound')
    await harness.client.txn(leased('k', 5))
    await harness.client.txn(ignoring)
    t.match((await harness.client.range({ key: 'k' })).items, [{ value: bytes('x'), lease: 0, version: 2 }])
    t.same(await one.call('leases', {}), { ids: [5] })
  })
})

t.test('a checkpoint keeps a new leader from restarting a long lease', async (t) => {
  await scenario({ seed: first, settings: { leaseCheckpointMs: 2_000 }, virtualMs: 3_600_000 }, async (harness) => {
    const { clock } = harness
    await refOf(harness, 'store-1').call('leaseGrant', { id: 9, ttl: 60 })
    await sleep(clock, 21_000)
    const leader = await harness.leader()
    harness.kill(leader)
    const { ttl } = await refOf(harness, harness.names.find((name) => name !== leader) as string).call('leaseTimeToLive', { id: 9 })
    t.ok(ttl >= 38 && ttl <= 42, `about 40 s are left: ${ttl}`)
    await harness.start(leader)
    await sleep(clock, 500)
    const other = refOf(harness, leader)
    t.equal((await other.call('leaseKeepAlive', { id: 9 })).ttl, 60)
    await sleep(clock, 500)
    harness.kill(await harness.leader())
    await sleep(clock, 100)
    t.ok(
      (await refOf(harness, harness.running()[0] as string).call('leaseTimeToLive', { id: 9 })).ttl > 58,
      'a renewal resets the checkpoint',
    )
  })
})

t.test('over the quota, writes that need space fail until space is freed and the alarm is disarmed', async (t) => {
  await scenario({ seed: first, settings: { quotaBytes: 20_000, snapshotEntries: 10 } }, async (harness) => {
    const { client, names } = harness
    let refused: string | undefined = 'ok'
    let puts = 0
    while (refused === 'ok' && puts < 100) refused = await failure(client.txn(put(`k${puts++ % 3}`, 'x'.repeat(1000))))
    t.equal(refused, 'NoSpace')
    const one = refOf(harness, names[1] as string)
    t.match((await one.call('alarm', { action: 'get' })).alarms, [{ type: 'noSpace' }])
    t.equal(await failure(client.txn(put('other', ''))), 'NoSpace', 'even a small put fails')
    t.equal(await failure(one.call('leaseGrant', { id: 1, ttl: 5 })), 'NoSpace')
    const { revision } = await client.txn(always({ type: 'delete', key: 'k0' }))
    t.equal((await client.range({ key: 'k', end: 'l' })).count, 2, 'deletes and reads still work')
    await harness.powerCut()
    t.equal(await failure(client.txn(put('other', ''))), 'NoSpace', 'the alarm survives a power cut')
    await client.compact(revision)
    t.equal((await one.call('alarm', { action: 'disarm' })).alarms.length, 1)
    t.equal(await failure(client.txn(put('other', ''))), 'ok')
  })
})

t.test('replicas have the same hash at every retained revision, with or without a snapshot', async (t) => {
  const settings: Partial<StoreReplicaConfig> = { snapshotEntries: 15, catchUpEntries: 3 }
  await scenario({ seed: first, settings }, async (harness) => {
    const { client, names, random } = harness
    for (let i = 0; i < 60; i++) {
      await client.txn(random.chance(0.2) ? always({ type: 'delete', key: `k${random.below(8)}` }) : put(`k${random.below(8)}`, String(i)))
      if (i === 20) harness.kill('store-3', true)
      if (i === 40) await client.compact(15)
      if (i === 50) await harness.start('store-3')
    }
    await harness.converged()
    const { revision } = await client.range({ key: 'k0' })
    const hashes = new Set<number>()
    for (let at = 15; at <= revision; at++) {
      const all = await Promise.all(names.map((name) => refOf(harness, name).call('hash', { revision: at })))
      t.equal(new Set(all.map(({ hash }) => hash)).size, 1)
      hashes.add(all[0]?.hash ?? 0)
    }
    t.equal(hashes.size, revision - 14, 'every revision has a different hash')
    t.equal(await failure(refOf(harness, 'store-1').call('hash', { revision: 14 })), 'Compacted')
    t.equal(await failure(refOf(harness, 'store-1').call('hash', { revision: revision + 1 })), 'FutureRevision')
  })
})

for (const [name, autoCompaction] of [
  ['by time', { mode: 'periodic', retentionMs: 10_000 }],
  ['by revisions', { mode: 'revision', retention: 30, everyMs: 2_000 }],
] as const)
  t.test(`history is compacted automatically ${name}`, async (t) => {
    await scenario({ seed: first, settings: { autoCompaction } }, async (harness) => {
      for (let i = 0; i < 100; i++) {
        await harness.client.txn(put('k', String(i)))
        await sleep(harness.clock, 300)
      }
      const [status] = await harness.converged()
      const behind = (status?.revision ?? 0) - (status?.compactRevision ?? 0)
      t.ok((status?.compactRevision ?? 0) > 0 && behind >= 28 && behind <= 48, `${behind} revisions are kept`)
    })
  })

t.test('a watch can filter out event types', async (t) => {
  await scenario({ seed: first }, async ({ client }) => {
    await client.txn(put('k', '1'))
    await client.txn(always({ type: 'delete', key: 'k' }))
    await client.txn(put('k', '2'))
    const seen = async (without: readonly ('put' | 'delete')[]): Promise<string[]> => {
      const types: string[] = []
      for await (const item of client.watch({ key: 'k', startRevision: 2, without })) {
        types.push(...item.events.map(({ type }) => type))
        if (item.revision >= 4) break
      }
      return types
    }
    t.same(await seen([]), ['put', 'delete', 'put'])
    t.same(await seen(['put']), ['delete'])
    t.same(await seen(['delete']), ['put', 'put'])
  })
})

for (const [what, settings] of [
  ['expiry', {}],
  ['checkpoint', { leaseCheckpointMs: 4_000 }],
] as const)
  t.test(`a deposed leader's ${what} does not shorten a lease that the next leader has renewed`, async (t) => {
    const ttl = 6
    const dueMs = settings.leaseCheckpointMs ?? ttl * 1_000
    for (const earlyMs of [100, 250, 400])
      await scenario({ seed: first, settings: { ...settings, noLeaderMs: 5_000 } }, async (harness) => {
        const { names, clock, faults } = harness
        const old = await harness.leader()
        const others = names.filter((name) => name !== old)
        const next = refOf(harness, others[0])
        const { id } = await next.call('leaseGrant', { id: 0, ttl })
        await next.call('txn', leased('k', id))
        // The lease is due for a checkpoint, or expires, while the old leader is cut off and does not know it yet.
        await sleep(clock, dueMs - earlyMs)
        await faults.fault(old, { id: 'cut', layer: 'message', type: 'cut', peers: others })
        for (const name of others) await faults.fault(name, { id: 'cut', layer: 'message', type: 'cut', peers: [old] })
        await sleep(clock, 1_200)
        const sentMs = clock.monotonic()
        t.equal((await next.call('leaseKeepAlive', { id })).ttl, ttl)
        for (const name of names) await faults.heal(name, 'cut')
        await sleep(clock, 200)
        // Only a new leader starts a lease from its checkpoint.
        await refOf(harness, await harness.leader()).call('transferLeadership', {})
        await gone(harness, 'k', 15_000)
        t.ok(clock.monotonic() - sentMs >= ttl * 1_000, `cut ${earlyMs} ms before: it lasted ${clock.monotonic() - sentMs} ms`)
      })
  })
