/** Replicas with lost or damaged disks rejoin as new members and catch up, without losing acknowledged writes. */
import t, { type Test } from 'tap'
import { sleep } from '../../src/base/clock.js'
import { CodedError, codeOf } from '../../src/base/errors.js'
import { createClusterStore } from '../../src/cluster/threads/handle/store.js'
import type { StoreReplicaConfig } from '../../src/store/config.js'
import { ordinalOf } from '../../src/store/repair/member-id.js'
import { openWal } from '../../src/store/wal.js'
import { expectCrash } from '../support/crashes.js'
import { put, type StoreHarness, withStore } from '../support/store-harness.js'

const first = Number(process.env['TROUPE_SEED'] ?? 1)
const count = Number(process.env['TROUPE_SEEDS'] ?? 4)
const seeds = Array.from({ length: count }, (_, i) => first + i)
t.setTimeout(300_000)

const busy: Partial<StoreReplicaConfig> = { snapshotEntries: 25, catchUpEntries: 5, segmentBytesMax: 3000 }

/** Restarts replicas that have exited, as a supervisor would. */
function supervise({ clock, names, running, start }: StoreHarness): { stop(): void } {
  let over = false
  void (async () => {
    while (!over) {
      await sleep(clock, 100)
      for (const name of names) if (!over && !running().includes(name)) await start(name).catch(() => {})
    }
  })()
  return {
    stop: () => {
      over = true
    },
  }
}

/** Writes unique keys, and appends the acknowledged ones to `acknowledged`. */
async function write({ client }: StoreHarness, from: number, to: number, acknowledged: string[]): Promise<void> {
  for (let i = from; i < to; i++) {
    const key = `key-${String(i).padStart(4, '0')}`
    try {
      await client.txn(put(key, `value ${i}`), { timeoutMs: 4_000 })
      acknowledged.push(key)
    } catch (error) {
      if (codeOf(error) === undefined) throw error
    }
  }
}

async function check(t: Test, { client, status, names }: StoreHarness, acknowledged: readonly string[], label: string): Promise<void> {
  const { items } = await client.range({ key: 'key-', end: 'key.', keysOnly: true }, { timeoutMs: 20_000 })
  const there = new Set(items.map(({ key }) => key))
  const lost = acknowledged.filter((key) => !there.has(key))
  t.same(lost, [], `${label}: no acknowledged write is lost`)
  const all = await Promise.all(names.map(status))
  t.equal(new Set(all.map(({ hash }) => hash)).size, 1, `${label}: all replicas have the same hash`)
}

/** Waits until every replica is a caught-up voter with a leader. Returns the member ids, by ordinal. */
async function allVote(harness: StoreHarness): Promise<number[]> {
  for (;;) {
    const all = await Promise.all(harness.names.map((name) => harness.status(name).catch(() => undefined)))
    if (all.every((one) => one && (one.role === 'leader' || one.role === 'follower') && one.leader !== 0)) {
      const applied = new Set(all.map((one) => one?.appliedIndex))
      if (applied.size === 1) return all.map((one) => one?.id ?? 0)
    }
    await sleep(harness.clock, 50)
  }
}

t.test('a wiped replica rejoins as a learner with a new id, and becomes a voter', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `wiped/${seed}`, settings: busy }, async (harness) => {
      const acknowledged: string[] = []
      const supervisor = supervise(harness)
      await write(harness, 0, 60, acknowledged)
      const victim = harness.random.pick(harness.names)
      harness.kill(victim, true)
      await wipe(harness, victim)
      await write(harness, 60, 120, acknowledged)
      const ids = await allVote(harness)
      const ordinal = harness.names.indexOf(victim) + 1
      t.ok((ids[ordinal - 1] as number) >= 1024, `seed ${seed}: ${victim} has a new id`)
      t.equal(ordinalOf(ids[ordinal - 1] as number), ordinal)
      await check(t, harness, acknowledged, `seed ${seed}`)
      supervisor.stop()
    })
})

t.test('a replica with a damaged log or snapshot quarantines it and is rebuilt from the others', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `damaged/${seed}`, settings: busy }, async (harness) => {
      const acknowledged: string[] = []
      const supervisor = supervise(harness)
      await write(harness, 0, 60, acknowledged)
      const victim = harness.random.pick(harness.names)
      const disk = harness.disks.get(victim)
      const isSnapshot = seed % 2 === 0
      const files = [...(disk?.contents() ?? [])].filter(([name]) => name.endsWith(isSnapshot ? '.snap' : '.log'))
      const [name, bytes] = files[0] as [string, Uint8Array]
      harness.kill(victim)
      disk?.flipBit(name, isSnapshot ? 20 : Math.min(40, bytes.length - 1))
      const ids = await allVote(harness)
      t.ok((ids[harness.names.indexOf(victim)] as number) >= 1024, `seed ${seed}: a new member`)
      t.ok(
        [...(disk?.contents().keys() ?? [])].some((file) => file.endsWith('.aside')),
        'the damaged files are kept for inspection',
      )
      await write(harness, 60, 90, acknowledged)
      await allVote(harness)
      await check(t, harness, acknowledged, `seed ${seed}`)
      supervisor.stop()
    })
})

t.test('replicas can be wiped one after another while clients write', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `again/${seed}`, settings: busy }, async (harness) => {
      const acknowledged: string[] = []
      const supervisor = supervise(harness)
      let from = 0
      for (let round = 0; round < 4; round++) {
        const victim = harness.random.pick(harness.names)
        const writing = write(harness, from, from + 30, acknowledged)
        from += 30
        await sleep(harness.clock, harness.random.between(0, 300))
        harness.kill(victim, true)
        await wipe(harness, victim)
        await writing
        await allVote(harness)
      }
      await check(t, harness, acknowledged, `seed ${seed}`)
      supervisor.stop()
    })
})

t.test('a membership change survives a restart of all replicas', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `known/${seed}`, settings: busy }, async (harness) => {
      const acknowledged: string[] = []
      const { names, random, disks, kill, start, client } = harness
      const supervisor = supervise(harness)
      await write(harness, 0, 10, acknowledged)
      const [first, second] = random.shuffle(names) as [string, string]
      kill(first, true)
      await wipe(harness, first)
      await allVote(harness)
      supervisor.stop()
      await sleep(harness.clock, 150)
      for (const name of names) kill(name)
      for (const name of names) disks.get(name)?.crash()
      // Nothing was written after the change, and one of the members that committed it stays down.
      for (const name of names) if (name !== second) await start(name)
      t.equal((await client.txn(put('key-0010', 'x'), { timeoutMs: 10_000 })).succeeded, true, `seed ${seed}`)
    })
})

t.test('an operator can remove and re-add each replica, although it restarts in the process', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `members/${seed}` }, async (harness) => {
      const { clock, context, names } = harness
      const supervisor = supervise(harness)
      const operator = createClusterStore(() => context, names)
      for (const name of names) {
        await allVote(harness)
        if ((await harness.leader()) === name) await operator.moveLeader(names.find((other) => other !== name))
        await operator.changeMember('remove', name)
        await t.rejects(operator.changeMember('remove', name), { code: 'MemberRefused' }, `seed ${seed}: ${name} is already removed`)
        // Vary the timing relative to the replica's periodic membership check, from which it may learn of its replacement.
        await sleep(clock, harness.random.below(1_000))
        await operator.changeMember('add', name)
        // Poll continuously, so that some requests hit a restarting replica.
        const role = async () => (await operator.members()).find((member) => member.name === name)?.role
        while ((await role()) !== 'voter') await sleep(clock, 5)
      }
      supervisor.stop()
    })
})

t.test("a replica with another cluster's log leaves it untouched, and the others continue", async (t) => {
  await withStore({ seed: `foreign/${first}`, settings: { ...busy, cluster: 'a' } }, async (harness) => {
    const acknowledged: string[] = []
    const { disks, clock, kill, start, status } = harness
    await write(harness, 0, 10, acknowledged)
    kill('store-3')
    await wipe(harness, 'store-3')
    const disk = disks.get('store-3')?.mount(clock)
    if (disk) await (await openWal(disk, { replica: 3, member: 3, cluster: 'b' })).wal.close()
    const before = disks.get('store-3')?.contents()
    await start('store-3')
    await write(harness, 10, 20, acknowledged)
    t.equal(acknowledged.length, 20)
    await sleep(clock, 5_000)
    t.match(await status('store-3').catch((error) => error), { code: 'NoLeader', message: /belongs to the cluster "b", not to "a"/ })
    t.same(disks.get('store-3')?.contents(), before)
  })
})

t.test('a leader whose snapshot is damaged takes a new one for its followers', async (t) => {
  await withStore({ seed: `source/${first}`, settings: busy }, async (harness) => {
    const acknowledged: string[] = []
    const supervisor = supervise(harness)
    await write(harness, 0, 60, acknowledged)
    const leader = await harness.leader()
    const disk = harness.disks.get(leader)
    for (const name of disk?.contents().keys() ?? []) if (name.endsWith('.snap')) disk?.flipBit(name, 200)
    const victim = harness.names.find((name) => name !== leader) as string
    harness.kill(victim, true)
    await wipe(harness, victim)
    const ids = await allVote(harness)
    t.ok((ids[harness.names.indexOf(victim)] as number) >= 1024)
    t.ok(
      harness.logs.some(({ message }) => message === 'A snapshot could not be fetched'),
      'the first download failed',
    )
    await check(t, harness, acknowledged, 'damaged at the leader')
    supervisor.stop()
  })
})

t.test('with two of three replicas wiped, they neither vote nor start an empty cluster', async (t) => {
  await withStore({ seed: `two/${first}`, settings: busy }, async (harness) => {
    const acknowledged: string[] = []
    const supervisor = supervise(harness)
    await write(harness, 0, 20, acknowledged)
    for (const victim of ['store-1', 'store-2']) {
      harness.kill(victim, true)
      await wipe(harness, victim)
    }
    await sleep(harness.clock, 20_000)
    t.ok(await refused(harness.client.range({ key: 'key-0001' }, { timeoutMs: 3_000 })))
    t.equal(
      (await harness.client.range({ key: 'key-', end: 'key.', serializable: true })).items.length,
      20,
      'the remaining replica serves serializable reads',
    )
    supervisor.stop()
  })
})

t.test('with all three replicas damaged, no empty cluster is started', async (t) => {
  await withStore({ seed: `three/${first}`, settings: busy }, async (harness) => {
    const acknowledged: string[] = []
    const supervisor = supervise(harness)
    await write(harness, 0, 20, acknowledged)
    for (const name of harness.names) harness.kill(name)
    for (const name of harness.names) harness.disks.get(name)?.flipBit('wal-0000000001.log', 40)
    await sleep(harness.clock, 20_000)
    t.ok(await refused(harness.client.range({ key: 'key-0001', serializable: true }, { timeoutMs: 3_000 })))
    supervisor.stop()
  })
})

t.test('replicas that all have empty disks bootstrap even without the founding flag', async (t) => {
  await withStore({ seed: `empty/${first}`, settings: { ...busy, founding: false } }, async (harness) => {
    const supervisor = supervise(harness)
    const acknowledged: string[] = []
    await write(harness, 0, 10, acknowledged)
    t.equal(acknowledged.length, 10)
    t.same(await allVote(harness), [1, 2, 3], 'they are founding members')
    supervisor.stop()
  })
})

t.test('a full disk or a failed sync crashes its replica, and acknowledged writes survive', async (t) => {
  expectCrash(/crashed: .*(no space is left|input\/output error)/)
  for (const seed of seeds)
    await withStore({ seed: `full/${seed}`, settings: busy }, async (harness) => {
      const { names, disks, random, client, clock } = harness
      const acknowledged: string[] = []
      const supervisor = supervise(harness)
      await write(harness, 0, 30, acknowledged)
      const full = (): void => {
        for (const disk of disks.values()) {
          const used = [...disk.contents().values()].reduce((sum, { length }) => sum + length, 0)
          disk.faults.capacityBytes = used + random.below(300)
        }
      }
      const victim = disks.get(random.pick(names))
      if (victim) victim.faults.syncFails = 0.5
      await write(harness, 30, 45, acknowledged)
      if (victim) victim.faults.syncFails = 0
      t.ok(acknowledged.length >= 40, `seed ${seed}: writes continue with one bad disk`)
      full()
      const before = acknowledged.length
      for (let i = 0; i < 6; i++) await write(harness, 100 + i, 101 + i, acknowledged)
      t.ok(acknowledged.length - before < 6, `seed ${seed}: writes fail when all disks are full`)
      for (const disk of disks.values()) disk.faults.capacityBytes = Number.POSITIVE_INFINITY
      await sleep(clock, 2_000)
      while (await refused(client.txn(put('key-again', 'x'), { timeoutMs: 2_000 }))) await sleep(clock, 100)
      await allVote(harness)
      await check(t, harness, acknowledged, `seed ${seed}`)
      t.ok(
        (await Promise.all(names.map(harness.status))).every(({ id }) => id < 1024),
        'no replica had to rejoin',
      )
      supervisor.stop()
    })
})

const refused = (asked: Promise<unknown>): Promise<boolean> =>
  asked.then(
    () => false,
    (error) => ['NoLeader', 'DeadlineExceeded'].includes(codeOf(error) ?? ''),
  )

/** Deletes all of a replica's files. */
async function wipe({ disks, clock }: StoreHarness, name: string): Promise<void> {
  const disk = disks.get(name)?.mount(clock)
  for (const file of (await disk?.list()) ?? []) await disk?.remove(file)
}

/** cluster.store, whose first call of `method` takes effect and loses its response. */
function losingResponse({ context, names }: StoreHarness, method: string) {
  let isLost = false
  const actor = (name: string) => ({
    async call(...args) {
      const result = await context.actor(name).call(...args)
      if (isLost || args[0] !== method) return result
      isLost = true
      throw new CodedError('ActorDown', `"${name}" died`)
    },
  })
  return createClusterStore(() => ({ actor }), names)
}

t.test('a membership change that lost its response is not reported as refused', (t) =>
  withStore({ seed: 'lost change' }, async (harness) => {
    await allVote(harness)
    const store = losingResponse(harness, 'changeMember')
    const { leader } = await store.status()
    const follower = harness.names.find((name) => name !== leader)
    await t.rejects(store.changeMember('remove', follower), { code: 'NoLeader', message: /unknown/ })
    t.equal((await store.members()).length, 2)
  }),
)

t.test('of two equal membership changes at once, one is refused', (t) =>
  withStore({ seed: 'equal changes' }, async (harness) => {
    await allVote(harness)
    const store = createClusterStore(() => harness.context, harness.names)
    const { leader } = await store.status()
    const follower = harness.names.find((name) => name !== leader)
    const remove = () => store.changeMember('remove', follower).then(() => 'done', codeOf)
    t.strictSame((await Promise.all([remove(), remove()])).sort(), ['MemberRefused', 'done'])
  }),
)

t.test('a leadership transfer that lost its response is not repeated', async (t) => {
  for (const seed of seeds)
    await withStore({ seed: `lost transfer/${seed}` }, async (harness) => {
      await allVote(harness)
      const store = losingResponse(harness, 'transferLeadership')
      const { leader, term } = await store.status()
      t.not(await store.moveLeader(), leader)
      t.equal((await store.status()).term, term + 1)
    })
})
