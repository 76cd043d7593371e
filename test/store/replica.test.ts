/** Whole replicas in the simulator: acknowledged writes survive any crash, and every reported outcome is true. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { loadComponents } from '../../src/cluster/sim/mutants/load.js'
import { isOutcomeUnknown } from '../../src/kernel/protocol.js'
import { createStoreClient } from '../../src/store/client.js'
import type { StoreReplicaConfig } from '../../src/store/config.js'
import type { StoreEvent, StoreProtocol, WatchItem } from '../../src/store/protocol.js'
import type { ConfigChange } from '../../src/store/raft/membership.js'
import type { RaftProbe } from '../../src/store/raft-probe.js'
import { transferLeadership } from '../../src/store/transfer.js'
import { expectCrash } from '../support/crashes.js'
import { always, bytes, put, type StoreHarness, text, turnClock, withStore } from '../support/store-harness.js'

// The simulated disks fail on purpose.
expectCrash(/crashed: .*input\/output error/)

const first = Number(process.env['TROUPE_SEED'] ?? 1)
const count = Number(process.env['TROUPE_SEEDS'] ?? 6)
const seeds = Array.from({ length: count }, (_, i) => first + i)

t.setTimeout(600_000)

const failure = (promise: Promise<unknown>): Promise<string | undefined> => promise.then(() => 'ok', codeOf)
const isUnknown = (code: string | undefined): boolean => code === 'LeaderChanged' || isOutcomeUnknown(code)

/** Small limits, so that snapshots, new segments and compactions are frequent. */
const busy: Partial<StoreReplicaConfig> = { snapshotEntries: 25, catchUpEntries: 5, segmentBytesMax: 3000, progressMs: 200 }

interface Outcomes {
  /** Unique keys whose put was acknowledged, with the revision. */
  readonly acknowledged: Map<string, number>
  readonly unknown: Set<string>
  /** Keys whose put was reported as not written. */
  readonly failed: Set<string>
}

/** Puts unique keys, and checks that a read after an acknowledgement sees it. Writer 3 calls a random replica directly, without retries. */
async function write(
  { client, context, clock, random, names }: StoreHarness,
  reported: Outcomes,
  writer: number,
  until: () => boolean,
): Promise<void> {
  for (let i = 0; !until(); i++) {
    const key = `w${writer}/${String(i).padStart(5, '0')}`
    const value = 'x'.repeat(random.below(200))
    try {
      const { revision } =
        writer === 3
          ? await context.actor<StoreProtocol>(random.pick(names)).call('txn', put(key, value), { timeoutMs: 4_000 })
          : await client.txn(put(key, value), { timeoutMs: 2_000 })
      reported.acknowledged.set(key, revision)
      if (random.chance(0.2)) {
        const read = random.chance(0.5)
          ? await client.readRevision({ timeoutMs: 3_000 })
          : (await client.range({ key }, { timeoutMs: 3_000 })).items[0]?.modRevision
        if (read === undefined || read < revision) throw new Error(`a read after ${revision} saw ${read}`)
      }
    } catch (error) {
      const code = codeOf(error)
      if (code === undefined) throw error
      if (!reported.acknowledged.has(key)) (isUnknown(code) ? reported.unknown : reported.failed).add(key)
    }
    await sleep(clock, random.float() * 100)
  }
}

/** Injects kills, power cuts and restarts. All replicas are running at the end. */
async function injectCrashes(harness: StoreHarness, rounds: number): Promise<void> {
  const { clock, random, names, running, start, kill, powerCut } = harness
  for (let i = 0; i < rounds; i++) {
    await sleep(clock, random.between(50, 1500))
    const dead = names.filter((name) => !running().includes(name))
    const what = random.float()
    if (what < 0.1) await powerCut()
    else if (what < 0.55 && dead.length < 2) kill(random.pick(running()), random.chance(0.5))
    else if (dead.length > 0) await start(random.pick(dead))
  }
  for (const name of names) if (!running().includes(name)) await start(name)
}

/** Watches a range from the first revision on. */
function follow(
  { client }: StoreHarness,
  key = 'w',
  end = 'x',
): { readonly events: StoreEvent[]; readonly items: WatchItem[]; stop(): Promise<void> } {
  const cancel = new AbortController()
  const events: StoreEvent[] = []
  const items: WatchItem[] = []
  const done = (async () => {
    for await (const item of client.watch({ key, end, startRevision: 2, previous: true }, { signal: cancel.signal })) {
      items.push(item)
      events.push(...item.events)
    }
  })()
  return {
    events,
    items,
    stop: () => {
      cancel.abort()
      return done
    },
  }
}

async function runWithCrashes(harness: StoreHarness) {
  const reported: Outcomes = { acknowledged: new Map(), unknown: new Set(), failed: new Set() }
  const watch = follow(harness)
  let over = false
  const writers = [1, 2, 3].map((writer) => write(harness, reported, writer, () => over))
  await injectCrashes(harness, 15)
  await sleep(harness.clock, 1_000)
  over = true
  await Promise.all(writers)
  const all = await harness.converged()
  const { items, revision } = await harness.client.range({ key: 'w', end: 'x' })
  while (Math.max(0, ...watch.items.map((item) => item.revision)) < revision) await sleep(harness.clock, 50)
  await watch.stop()
  return { told: reported, all, items, watch, exits: harness.exits }
}

t.test('reported outcomes are true under kills and power cuts of any or all replicas', { timeout: 300_000 }, async (t) => {
  let [acknowledged, unknown, failed] = [0, 0, 0]
  for (const seed of seeds) {
    const { result } = await withStore({ seed, settings: busy }, runWithCrashes)
    const { told: reported, all, items, watch, exits } = result
    const found = new Map(items.map((item) => [item.key, item]))
    const label = (what: string): string => `seed ${seed}: ${what}`
    for (const [key, revision] of reported.acknowledged)
      if (found.get(key)?.modRevision !== revision)
        t.fail(label(`${key}, acknowledged at ${revision}, is at ${found.get(key)?.modRevision}`))
    for (const key of reported.failed) if (found.has(key)) t.fail(label(`${key} was told not to be written`))
    for (const item of items) {
      if (item.version !== 1) t.fail(label(`${item.key} was written ${item.version} times`))
      if (!reported.acknowledged.has(item.key) && !reported.unknown.has(item.key)) t.fail(label(`nobody wrote ${item.key}`))
    }
    t.equal(new Set(all.map((one) => `${one.revision} ${one.keys} ${one.hash}`)).size, 1, label('replicas agree'))
    const expected = [...items].sort((a, b) => a.modRevision - b.modRevision).map((item) => `${item.modRevision} ${item.key}`)
    t.same(
      watch.events.map(({ item }) => `${item.modRevision} ${item.key}`),
      expected,
      label('the watch missed nothing and saw nothing twice'),
    )
    t.ok(
      watch.items.every((item, i) => i === 0 || item.revision >= (watch.items[i - 1] as WatchItem).revision),
      label('progress only rises'),
    )
    t.same(
      exits.filter(({ reason }) => reason.type !== 'killed'),
      [],
      label('nobody crashed'),
    )
    acknowledged += reported.acknowledged.size
    unknown += reported.unknown.size
    failed += reported.failed.size
  }
  t.comment(`${acknowledged} acknowledged, ${unknown} unknown, ${failed} failed`)
  t.ok(unknown > 0 && failed > 0, 'some writes failed and some had unknown outcomes')
  t.ok(acknowledged > 50 * seeds.length, 'enough writes were acknowledged')
})

t.test('a run is determined by its seed', { timeout: 300_000 }, async (t) => {
  const [a, b] = [
    await withStore({ seed: 'same', settings: busy }, runWithCrashes),
    await withStore({ seed: 'same', settings: busy }, runWithCrashes),
  ]
  t.equal(a.hash, b.hash)
  t.not(a.hash, (await withStore({ seed: 'other', settings: busy }, runWithCrashes)).hash)
})

t.test('three replicas elect a leader and accept writes within a fraction of a second', async (t) => {
  const { result } = await withStore({ seed: 1 }, async ({ client, converged, clock }) => {
    await client.txn(put('a', '1'))
    const first = clock.monotonic()
    const { revision } = await client.txn(put('a', '2'))
    const item = (await client.range({ key: 'a' })).items[0]
    return { first, revision, value: text(item?.value as Uint8Array), read: await client.readRevision(), all: await converged() }
  })
  t.ok(result.first < 200, `first write after ${result.first} ms`)
  t.equal(result.revision, 3)
  t.equal(result.read, 3)
  t.equal(result.value, '2')
  t.same(result.all.map((one) => one.role).sort(), ['follower', 'follower', 'leader'])
})

t.test('writes in flight at a follower succeed exactly once when the leader dies', async (t) => {
  for (const seed of seeds) {
    const { result } = await withStore({ seed }, async ({ context, client, clock, leader, kill, names }) => {
      await client.txn(put('before', ''))
      const leading = await leader()
      const follower = names.find((name) => name !== leading) as string
      // Write through a follower, which survives and so can determine each outcome.
      const ref = context.actor<StoreProtocol>(follower)
      await sleep(clock, 500)
      const writes = Array.from({ length: 20 }, async (_, i) => {
        await sleep(clock, i)
        return failure(ref.call('txn', put(`during-${i}`, '')))
      })
      await sleep(clock, 10)
      kill(leading)
      const at = clock.monotonic()
      const outcomes = await Promise.all(writes)
      const { items } = await client.range({ key: 'during', end: 'durinh' })
      return { outcomes, took: clock.monotonic() - at, versions: items.map((item) => item.version) }
    })
    t.strictSame(result.outcomes, Array(20).fill('ok'), `seed ${seed}`)
    t.strictSame(result.versions, Array(20).fill(1), `seed ${seed}: once each`)
    t.ok(result.took < 3_000, `seed ${seed}: ${result.took} ms`)
  }
})

t.test('a write whose forward or result is lost is resent and applied once', async (t) => {
  await withStore({ seed: first }, async ({ client, clock, context, faults, leader, names }) => {
    const leading = await leader()
    const other = names.find((name) => name !== leading) ?? ''
    const { revision } = await client.txn(put('a', '1'))
    const write = async (key: string, from: string, to: string) => {
      await faults.fault(from, { id: 'loss', layer: 'message', type: 'drop', peers: [to], probability: 1 })
      const written = context.actor<StoreProtocol>(other).call('txn', put(key, '1'), { timeoutMs: 2_000 })
      await sleep(clock, 300)
      await faults.heal(from, 'loss')
      return written
    }
    t.equal((await write('b', other, leading)).revision, revision + 1)
    t.equal((await write('c', leading, other)).revision, revision + 2)
    t.equal(await client.readRevision(), revision + 2)
  })
})

t.test('a removed leader steps down, and the others continue', async (t) => {
  const changers = new Map<number, (change: ConfigChange) => boolean>()
  const probe: RaftProbe = { opened: (id, change) => void changers.set(id, change), watched: false, observe: () => {} }
  const { result } = await withStore({ seed: 1, probe }, async ({ client, context, leader, names, status }) => {
    await client.txn(put('before', ''))
    const leading = await leader()
    const others = names.filter((name) => name !== leading)
    const id = names.indexOf(leading) + 1
    t.ok(changers.get(id)?.({ transition: 'auto', changes: [{ type: 'remove', id }] }))
    // Avoid the removed member, which receives no more updates.
    await createStoreClient(context, others).txn(put('after', ''), { timeoutMs: 10_000 })
    return { removed: id, leads: (await status(others[0] as string)).leader }
  })
  t.not(result.leads, result.removed)
})

t.test('with leaderLossHint, followers do not wait for the election timeout', async (t) => {
  const takeover = async (leaderLossHint: boolean): Promise<number> => {
    const { result } = await withStore(
      { seed: 8, settings: { leaderLossHint } },
      async ({ client, clock, leader, kill, context, names }) => {
        await client.txn(put('before', ''))
        await sleep(clock, 500)
        const leading = await leader()
        const survivor = context.actor<StoreProtocol>(names.find((name) => name !== leading) as string)
        kill(leading)
        const at = clock.monotonic()
        await survivor.call('txn', put('after', ''))
        return clock.monotonic() - at
      },
    )
    return result
  }
  const [reported, untold] = [await takeover(true), await takeover(false)]
  t.ok(reported < 150, `${reported} ms`)
  t.ok(untold > 300, `${untold} ms without the hint`)
})

t.test('a mutant of the Raft core changes the patched replica, and not the production one', async (t) => {
  const read = async (mutants: readonly string[]): Promise<string | undefined> => {
    const { storeActor } = await loadComponents(mutants)
    const { result } = await withStore({ seed: 9, storeActor }, async ({ client, leader, context, names }) => {
      await client.txn(put('before', ''))
      const leading = await leader()
      const follower = context.actor<StoreProtocol>(names.find((name) => name !== leading) as string)
      return failure(follower.call('readRevision', {}))
    })
    return result
  }
  t.equal(await read(['forwarded-read-answered-here']), 'NoLeader')
  t.equal(await read([]), 'ok')
})

t.test('without a majority, writes fail and are not applied', async (t) => {
  const { result } = await withStore({ seed: 3 }, async ({ context, client, clock, leader, kill, start, names }) => {
    await client.txn(put('before', ''))
    const leading = await leader()
    const [one, other] = names.filter((name) => name !== leading) as [string, string]
    kill(leading)
    kill(one)
    // Until the follower notices, it forwards writes to the dead leader, so their outcome is unknown.
    const early = await failure(context.actor<StoreProtocol>(other).call('txn', put('early', '')))
    await sleep(clock, 2_000)
    const ref = context.actor<StoreProtocol>(other)
    const codes = {
      early,
      write: await failure(ref.call('txn', put('lonely', ''))),
      read: await failure(ref.call('readRevision', {})),
      local: await failure(ref.call('range', { key: 'before', serializable: true })),
    }
    await start(one)
    await client.txn(put('after', ''))
    return { codes, keys: (await client.range({ key: '\0', end: '\0' })).items.map((item) => item.key) }
  })
  t.same(result.codes, { early: 'LeaderChanged', write: 'NoLeader', read: 'NoLeader', local: 'ok' })
  t.same(result.keys, ['after', 'before'])
})

t.test('a single replica works as a cluster', async (t) => {
  const { result } = await withStore({ seed: 4, replicas: 1, settings: busy }, async (harness) => {
    for (let i = 0; i < 100; i++) await harness.client.txn(put(`w/${i}`, String(i)))
    await harness.powerCut()
    const { count, revision } = await harness.client.range({ key: 'w/', end: 'w0', countOnly: true })
    return { count, revision }
  })
  t.same(result, { count: 100, revision: 101 })
})

t.test('a follower that is too far behind gets a snapshot, and its watches see no gap', async (t) => {
  for (const seed of seeds) {
    const { result } = await withStore({ seed, settings: busy }, async (harness) => {
      const { kill, start, converged, leader, names, logs, disks } = harness
      await harness.client.txn(put('w/first', ''))
      const leading = await leader()
      const client = createStoreClient(harness.context, [leading])
      const away = names.find((name) => name !== leading) as string
      kill(away, true)
      for (let i = 0; i < 120; i++) await client.txn(put(`w/${i % 50}`, `value ${i}`))
      await client.compact(60)
      await start(away)
      const all = await converged()
      const seen: string[] = []
      const cancel = new AbortController()
      for await (const item of harness.context
        .actor<StoreProtocol>(away)
        .stream('watch', { key: 'w', end: 'x', startRevision: 60, previous: true }, { signal: cancel.signal })) {
        seen.push(...item.events.map(({ item: one, previous }) => `${one.modRevision} ${one.key} ${previous?.modRevision}`))
        if (item.revision === 122) break
      }
      const segments = [...(disks.get(leading)?.contents().keys() ?? [])]
      return {
        hashes: new Set(all.map((one) => one.hash)).size,
        seen,
        installed: logs.some((record) => record.message === 'Installed a snapshot'),
        segments,
      }
    })
    t.equal(result.hashes, 1)
    t.ok(result.installed, `seed ${seed}: a snapshot was installed`)
    t.equal(result.seen.length, 63, 'events start at the compact revision')
    t.same(result.seen.slice(0, 2), ['60 w/7 10', '61 w/8 11'], 'events include previous values')
    t.ok(result.segments.length < 8, `the log was truncated: ${result.segments.join(' ')}`)
  }
})

t.test('compacted revisions cannot be read or watched', async (t) => {
  const { result } = await withStore({ seed: 5 }, async ({ client }) => {
    for (let i = 0; i < 10; i++) await client.txn(put('a', String(i)))
    await client.txn(always({ type: 'delete', key: 'a' }))
    await client.compact(8)
    const watch = async (startRevision: number): Promise<string> => {
      try {
        for await (const item of client.watch({ key: 'a', startRevision }))
          if (item.events.length > 0) return item.events.map(({ type }) => type).join(' ')
      } catch (error) {
        return `${codeOf(error)} ${JSON.stringify((error as { details?: unknown }).details)}`
      }
      return 'ended'
    }
    return {
      old: await failure(client.range({ key: 'a', revision: 7 })),
      at: text((await client.range({ key: 'a', revision: 8 })).items[0]?.value as Uint8Array),
      future: await failure(client.range({ key: 'a', revision: 13 })),
      again: await failure(client.compact(8)),
      beyond: await failure(client.compact(99)),
      watchOld: await watch(7),
      watchAt: await watch(8),
      last: await watch(12),
    }
  })
  t.same(result, {
    old: 'Compacted',
    at: '6',
    future: 'FutureRevision',
    again: 'Compacted',
    beyond: 'FutureRevision',
    watchOld: 'Compacted {"compactRevision":8}',
    watchAt: 'put put put put delete',
    last: 'delete',
  })
})

t.test('a slow watcher catches up without delaying others', async (t) => {
  const { result } = await withStore({ seed: 6 }, async ({ client, context, names, clock }) => {
    await client.txn(put('w/0', ''))
    const ref = context.actor<StoreProtocol>(names[0] as string)
    const slow = ref.stream('watch', { key: 'w', end: 'x', startRevision: 2 }, { credit: 1 })[Symbol.asyncIterator]()
    const fast = follow({ client } as StoreHarness)
    const began = clock.monotonic()
    for (let i = 1; i < 300; i++)
      await client.txn(always({ type: 'put', key: `w/${i}`, value: bytes('a') }, { type: 'put', key: `w/${i}b`, value: bytes('b') }))
    const took = clock.monotonic() - began
    while (fast.events.length < 599) await sleep(clock, 10)
    await fast.stop()
    const items: WatchItem[] = []
    while (items.reduce((sum, item) => sum + item.events.length, 0) < 599) items.push((await slow.next()).value as WatchItem)
    return { took, items }
  })
  const events = result.items.flatMap((item) => item.events)
  t.ok(result.items.length < 10, `in ${result.items.length} items`)
  t.same(
    events.map(({ item }) => item.modRevision),
    [2, ...Array.from({ length: 299 }, (_, i) => [i + 3, i + 3]).flat()],
  )
  for (const [i, item] of result.items.entries()) {
    const next = result.items[i + 1]?.events[0]
    t.ok(!next || next.item.modRevision > item.revision, 'a revision is never split')
  }
})

t.test("readRevision sends a progress notification to the caller's watches", async (t) => {
  const { result } = await withStore({ seed: 7 }, async ({ client, clock }) => {
    const cancel = new AbortController()
    const items: WatchItem[] = []
    const done = (async () => {
      for await (const item of client.watch({ key: 'quiet' }, { signal: cancel.signal })) items.push(item)
    })()
    while (items.length === 0) await sleep(clock, 5)
    for (let i = 0; i < 10; i++) await client.txn(put('loud', ''))
    const revision = await client.readRevision()
    const at = clock.monotonic()
    while ((items.at(-1)?.revision ?? 0) < revision) await sleep(clock, 1)
    const took = clock.monotonic() - at
    cancel.abort()
    await done
    return { items, took, revision }
  })
  t.equal(result.items[0]?.revision, 1, 'the first item confirms that the watch is open')
  t.equal(result.items.at(-1)?.revision, 11)
  t.ok(result.took < 20, `${result.took} ms`)
})

t.test('a failed sync crashes its replica, and no acknowledged write is lost', { timeout: 300_000 }, async (t) => {
  for (const seed of seeds) {
    const { result } = await withStore({ seed }, async (harness) => {
      const { client, disks, start, clock, running, names } = harness
      const reported: Outcomes = { acknowledged: new Map(), unknown: new Set(), failed: new Set() }
      let over = false
      const writers = [1, 2].map((writer) => write(harness, reported, writer, () => over))
      for (let i = 0; i < 6; i++) {
        await sleep(clock, 300)
        const disk = disks.get(harness.random.pick(running()))
        if (!disk || running().length < 3) continue
        disk.faults.syncFails = 1
        while (running().length === 3) await sleep(clock, 5)
        disk.faults.syncFails = 0
        for (const name of names) if (!running().includes(name)) await start(name)
      }
      over = true
      await Promise.all(writers)
      await harness.powerCut()
      const { items } = await client.range({ key: 'w', end: 'x' })
      const found = new Set(items.map((item) => `${item.key}@${item.modRevision}`))
      return {
        lost: [...reported.acknowledged].filter(([key, revision]) => !found.has(`${key}@${revision}`)),
        crashed: harness.exits.filter(({ reason }) => reason.type === 'crashed').length,
        written: found.size,
      }
    })
    t.strictSame(result.lost, [], `seed ${seed}`)
    t.ok(result.crashed > 0 && result.written > 20, `seed ${seed}: ${result.crashed} crashes, ${result.written} writes`)
  }
})

t.test('leadership is transferred to the requested voter, through any replica', async (t) => {
  const { result } = await withStore({ seed: 9 }, async ({ client, context, leader, names, status }) => {
    await client.txn(put('a', ''))
    const before = await leader()
    const target = names.find((name) => name !== before) as string
    const third = names.find((name) => name !== before && name !== target) as string
    await context.actor<StoreProtocol>(third).call('transferLeadership', { to: names.indexOf(target) + 1 })
    const after = await leader()
    await context.actor<StoreProtocol>(after).call('transferLeadership', {})
    const last = await leader()
    const wrong = await failure(context.actor<StoreProtocol>(last).call('transferLeadership', { to: 9 }))
    return { target, after, last, wrong, terms: (await status(last)).term }
  })
  t.equal(result.after, result.target)
  t.not(result.last, result.after)
  t.equal(result.wrong, 'InvalidRequest')
})

t.test('a transfer of leadership fails if another member than its target is elected', async (t) => {
  let changed: () => void
  const replica = {
    leader: 1,
    raftStatus: () => ({ leader: 1, progress: new Map(), members: { voters: [1, 2, 3] } }),
    onChange(listener) {
      changed = listener
      return { cancel() {} }
    },
    transferLeadership() {
      replica.leader = 3
      changed()
    },
  }
  await t.rejects(transferLeadership({ clock: turnClock }, replica, { id: 1, to: 2, timeoutMs: 1 }), /"3" has won/)
})

t.test('a range that is too large for one message is joined by the client', async (t) => {
  const { result } = await withStore({ seed: 10 }, async ({ client }) => {
    for (let i = 0; i < 14; i++) await client.txn(put(`big/${String(i).padStart(2, '0')}`, String(i).repeat(500_000)))
    const all = await client.range({ key: 'big/', end: 'big0' })
    const some = await client.range({ key: 'big/', end: 'big0', limit: 12 })
    return { all: all.items.map((item) => item.key), more: [all.more, some.more], some: some.items.length, count: [all.count, some.count] }
  })
  t.equal(result.all.length, 14)
  t.same([...result.all].sort(), result.all)
  t.same(result.more, [false, true])
  t.equal(result.some, 12)
  t.same(result.count, [14, 14])
})
