/** Resuming snapshot downloads after broken streams, and deciding when to snapshot and truncate the log. */
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import { createRandom } from '../../src/base/random.js'
import { createSimDisk } from '../../src/cluster/sim/disk.js'
import type { Context } from '../../src/kernel/context.js'
import { Applied } from '../../src/store/applied.js'
import type { ReplicaSettings } from '../../src/store/config.js'
import type { Disk } from '../../src/store/disk.js'
import { createLogKeeper } from '../../src/store/log-keeper.js'
import type { LogWriter } from '../../src/store/log-writer.js'
import { Keyspace } from '../../src/store/mvcc/keyspace.js'
import { takeSnapshot } from '../../src/store/mvcc/snapshot.js'
import { applyTxn } from '../../src/store/mvcc/txn.js'
import type { Peers } from '../../src/store/peers.js'
import { createMemoryStorage } from '../../src/store/raft/memory-storage.js'
import { confState, type Entry, type InstallSnapshot } from '../../src/store/raft/types.js'
import { loadSnapshotFile, snapshotChunks, writeSnapshotFile } from '../../src/store/snapshot-file.js'
import { Snapshots } from '../../src/store/snapshots.js'
import { StoreState } from '../../src/store/state.js'
import type { SnapshotMarker, Wal } from '../../src/store/wal.js'
import { bytes, turnClock } from '../support/store-harness.js'

const disk = (seed: string): Disk => createSimDisk(createRandom(seed)).mount(turnClock)
const marker = { index: 7, term: 2, members: confState([1, 2, 3]) }

/** Creates a disk with a snapshot whose content depends on `value`. */
async function leader(value: string): Promise<{ disk: Disk; hash: number }> {
  const keyspace = new Keyspace()
  for (let i = 0; i < 40; i++)
    applyTxn(keyspace, { compare: [], success: [{ type: 'put', key: `key-${i}`, value: bytes(value + i) }], failure: [] })
  const own = disk(value)
  const { blocks, release } = takeSnapshot(keyspace)
  await writeSnapshotFile(own, marker, blocks)
  release()
  return { disk: own, hash: keyspace.hash }
}

/** Creates a follower that downloads from `serve`, and records the offset of each request. */
function follower(serve: (begin: number) => AsyncIterable<Uint8Array>) {
  const begins: number[] = []
  let hash: number | undefined
  let running: Promise<void> = Promise.resolve()
  const own = disk('follower')
  const context = {
    log: { warn: () => {} },
    spawn: (_name: string, work: () => Promise<void>) => {
      running = work()
    },
  } as unknown as Context
  const stream = (_name: string, { begin }: { begin: number }): AsyncIterable<Uint8Array> => {
    begins.push(begin)
    return serve(begin)
  }
  const peers = { ref: () => ({ stream }), send: () => {}, flush: () => {} } as unknown as Peers
  const snapshots = new Snapshots(context, own, peers, {
    taken: async () => {},
    fetched: ({ snapshot }) => {
      hash = snapshots.install(snapshot).keyspace.hash
      return true
    },
  })
  const message: InstallSnapshot = { type: 'snapshot', from: 1, to: 2, term: 2, snapshot: { ...marker, data: new Uint8Array() } }
  const fetch = async (change: Partial<typeof marker> = {}): Promise<void> => {
    snapshots.fetch({ ...message, snapshot: { ...message.snapshot, ...change } })
    await running
  }
  return { snapshots, fetch, begins, disk: own, hash: () => hash, running: () => running }
}

/** Streams a stored snapshot in 100-byte pieces, and fails after `count` of them. */
async function* pieces(from: Disk, begin: number, count: number): AsyncGenerator<Uint8Array, void, void> {
  let given = 0
  for await (const chunk of snapshotChunks(from, marker.index, begin))
    for (let at = 0; at < chunk.length; at += 100) {
      if (given++ === count) throw new CodedError('ActorEnded', 'the stream broke off')
      yield chunk.slice(at, at + 100)
    }
}

t.test('a broken download resumes where it stopped', async (t) => {
  const from = await leader('a')
  const to = follower((begin) => pieces(from.disk, begin, 3))
  for (let attempt = 0; attempt < 50 && to.hash() === undefined; attempt++) await to.fetch()
  t.equal(to.hash(), from.hash, 'the state is complete')
  t.ok(to.begins.length > 2, `after ${to.begins.length} streams`)
  t.strictSame(
    to.begins,
    to.begins.map((_, at) => at * 300),
    'each stream starts where the previous one broke',
  )
  t.strictSame(await to.disk.list(), ['snapshot-0000000000000007.snap'])
})

t.test('a resumed download with different content is detected and restarted', async (t) => {
  const [first, second] = [await leader('a'), await leader('b')]
  let attempts = 0
  const to = follower((begin) => (attempts++ === 0 ? pieces(first.disk, begin, 3) : pieces(second.disk, begin, 1000)))
  for (let attempt = 0; attempt < 3; attempt++) await to.fetch()
  t.strictSame(to.begins, [0, 300, 0])
  t.equal(to.hash(), second.hash)
})

t.test('a different snapshot starts from the beginning, and the partial file is removed', async (t) => {
  const from = await leader('a')
  const to = follower((begin) => pieces(from.disk, begin, 2))
  await to.fetch()
  t.strictSame(await to.disk.list(), ['snapshot-0000000000000007.snap.download.tmp'])
  await to.fetch({ index: 9 })
  t.strictSame(to.begins, [0, 0])
  t.notOk((await to.disk.list()).includes('snapshot-0000000000000007.snap.download.tmp'))
})

t.test('a download does not disturb a snapshot that the replica takes at the same index', async (t) => {
  const from = await leader('a')
  const to = follower((begin) => pieces(from.disk, begin, 1000))
  to.snapshots.take(marker, await loadSnapshotFile(from.disk, marker))
  const taking = to.running()
  await Promise.all([to.fetch(), taking])
  t.equal(to.hash(), from.hash)
  t.equal((await loadSnapshotFile(to.disk, marker)).keyspace.hash, from.hash, 'the stored file is whole')
  t.strictSame(await to.disk.list(), ['snapshot-0000000000000007.snap'])
})

const members = confState([1, 2, 3])
const entryAt = (index: number, term: number, size = 0) => ({ index, term, type: 'normal' as const, data: new Uint8Array(size) })

/** Creates a LogKeeper over these entries, and records the snapshots that it takes. */
function keeping(state: StoreState, settings: Partial<ReplicaSettings>, entries: readonly Entry[] = []) {
  const storage = createMemoryStorage({ members, entries })
  const applied = new Applied(state, members, undefined)
  const wal = { drop: async () => {} } as unknown as Wal
  const writer = { push: ({ done }: { done(): void }) => done() } as unknown as LogWriter
  const keeper = createLogKeeper({ settings: settings as unknown as ReplicaSettings, applied, storage, writer, wal })
  const taken: SnapshotMarker[] = []
  const snapshots = { take: (marker: SnapshotMarker) => taken.push(marker) > 0, clean: async () => {} } as unknown as Snapshots
  const apply = (entry: Entry): void => {
    storage.append([entry])
    applied.startsTerm(entry)
    applied.advance(entry)
    keeper.snapshotIfDue(snapshots)
  }
  return {
    storage,
    applied,
    taken,
    apply,
    keep: () => keeper.snapshotIfDue(snapshots),
    store: (marker: SnapshotMarker) => keeper.taken(marker, snapshots),
  }
}

t.test('no snapshot is taken while an installed snapshot has not reached the log', async (t) => {
  const state = new StoreState()
  const entries = [1, 2, 3].map((index) => entryAt(index, 1))
  const { storage, applied, taken, apply, keep } = keeping(state, { snapshotEntries: 2, snapshotBytes: 1e9 }, entries)
  // The leader of term 2 sent a snapshot at index 3, where the log has an entry of term 1.
  const snapshot = { index: 3, term: 2, members, data: new Uint8Array() }
  applied.replace(state, snapshot)
  keep()
  t.same(taken, [])
  storage.applySnapshot(snapshot)
  for (const index of [4, 5]) apply(entryAt(index, 2))
  t.same(taken, [{ index: 5, term: 2, members }])
})

t.test('a large state is snapshotted only after the log has grown by a fraction of it', async (t) => {
  const state = new StoreState()
  const value = new Uint8Array(1024 * 1024)
  for (let i = 0; i < 24; i++) applyTxn(state.keyspace, { compare: [], success: [{ type: 'put', key: `key-${i}`, value }], failure: [] })
  const { taken, apply } = keeping(state, { snapshotEntries: 2, snapshotBytes: 1e9 })
  // The threshold is a quarter of the 8 MiB by which the state exceeds 16 MiB.
  for (let index = 1; index <= 9; index++) apply(entryAt(index, 1, 256 * 1024))
  t.same(
    taken.map(({ index }) => index),
    [8],
  )
})

t.test('the entries kept after a snapshot are limited by count and by bytes', async (t) => {
  const entries = Array.from({ length: 100 }, (_, i) => entryAt(i + 1, 1, 1_000))
  const firstKept = async (settings: Partial<ReplicaSettings>): Promise<number> => {
    const { storage, applied, store } = keeping(new StoreState(), settings, entries)
    for (const entry of entries) applied.advance(entry)
    await store({ index: 90, term: 1, members })
    return storage.firstIndex()
  }
  t.equal(await firstKept({ catchUpEntries: 20, snapshotBytes: 1e9 }), 71)
  const few = await firstKept({ catchUpEntries: 20, snapshotBytes: 10_000 })
  t.ok(few > 85 && few <= 90, `the first index kept is ${few}`)
  t.equal(await firstKept({ catchUpEntries: 0, snapshotBytes: 1e9 }), 91)
  t.equal(await firstKept({ catchUpEntries: 20, snapshotBytes: 0 }), 91)
})
