/** Recovering, listing and watching a state that is larger than the buffers and messages that carry it. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { joinBytes } from '../../src/base/bytes.js'
import { sleep } from '../../src/base/clock.js'
import { createRandom } from '../../src/base/random.js'
import { bounds } from '../../src/store/bounds.js'
import { createStoreClient } from '../../src/store/client.js'
import { openDisk } from '../../src/store/drivers/disk.js'
import { createFaultyDisk } from '../../src/store/faults/faulty-disk.js'
import type { History } from '../../src/store/mvcc/history.js'
import { Keyspace } from '../../src/store/mvcc/keyspace.js'
import { takeSnapshot } from '../../src/store/mvcc/snapshot.js'
import { confState } from '../../src/store/raft/types.js'
import { createSnapshotReceiver, loadSnapshotFile, snapshotFrames, snapshotName, writeSnapshotFile } from '../../src/store/snapshot-file.js'
import { openWal } from '../../src/store/wal.js'
import { put, turnClock, withStore } from '../support/store-harness.js'

const marker = { index: 7, term: 2, members: confState([1]) }
const everything = { key: '\0', end: '\0' }

function keyspaceOf(sizes: readonly number[]): Keyspace {
  const keyspace = new Keyspace()
  for (const [i, size] of sizes.entries()) {
    keyspace.put(`key-${i}`, Buffer.alloc(size, `value ${i};`), 0)
    keyspace.commit()
  }
  return keyspace
}

/** Opens a real disk with the fault-injection wrapper that a replica uses. `buffers` collects the ArrayBuffers that its reads return. */
async function realDisk(t) {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-large-'))
  const real = await openDisk(directory, { syncs: false })
  t.teardown(() => real.close().then(() => rm(directory, { recursive: true })))
  const buffers = new Set<ArrayBufferLike>()
  const read = async (...args) => {
    const bytes = await real.read(...args)
    buffers.add(bytes.buffer)
    return bytes
  }
  const faults = { of: () => [], onChange() {} }
  return { directory, buffers, disk: createFaultyDisk({ ...real, read }, { faults, clock: turnClock, random: createRandom(1) }) }
}

t.test('a snapshot loads from chunks of any size in one reused buffer', async (t) => {
  const keyspace = keyspaceOf([0, 5, 300_000, 1, 270_000, 40])
  const file = joinBytes([...snapshotFrames(marker, takeSnapshot(keyspace).blocks)].flat())
  for (const size of [1, 7, 8, 9, 4_096, 300_100, file.length]) {
    const receiver = createSnapshotReceiver(marker)
    const buffer = new Uint8Array(size)
    for (let at = 0; at < file.length; at += size) {
      const chunk = file.subarray(at, at + size)
      buffer.set(chunk)
      receiver.chunk(buffer.subarray(0, chunk.length))
    }
    buffer.fill(0)
    const loaded = receiver.finish().keyspace
    loaded.check()
    t.equal(loaded.hash, keyspace.hash, `chunks of ${size} bytes`)
  }
  const receiver = createSnapshotReceiver(marker)
  receiver.chunk(joinBytes([file, new Uint8Array(3)]))
  t.throws(() => receiver.finish(), { code: 'DataCorrupt' }, 'an incomplete frame at the end is corruption')
})

t.test('a snapshot file is read into two buffers, and damage in a late chunk is found', async (t) => {
  const { disk, directory, buffers } = await realDisk(t)
  const keyspace = keyspaceOf(Array.from({ length: 18 }, (_, i) => 900_000 + i))
  await writeSnapshotFile(disk, marker, takeSnapshot(keyspace).blocks)
  const loaded = (await loadSnapshotFile(disk, marker)).keyspace
  loaded.check()
  t.equal(loaded.hash, keyspace.hash)
  t.equal(buffers.size, 2)
  const path = join(directory, snapshotName(marker.index))
  const file = await readFile(path)
  file[10_000_000] ^= 1
  await writeFile(path, file)
  await t.rejects(loadSnapshotFile(disk, marker), { code: 'DataCorrupt' })
})

t.test('entries survive the reuse of the buffer that their WAL segment was read into', async (t) => {
  const { disk, buffers } = await realDisk(t)
  const options = { replica: 1, member: 1, segmentBytesMax: 1_000 }
  const { wal } = await openWal(disk, options)
  const entries = [1, 2, 3, 4].map((index) => ({ type: 'normal', index, term: 1, data: new Uint8Array(2_000 - index).fill(index) }))
  for (const entry of entries) await wal.append([{ type: 'entry', entry }])
  await wal.close()
  t.same((await openWal(disk, options)).state.entries, entries)
  t.equal(buffers.size, 1)
})

t.test('a value recovered from the WAL is freed once it has been deleted, compacted and snapshotted', async (t) => {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc')
  const value = 'x'.repeat(100_000)
  let history: History
  const probe = { opened() {}, watched: false, observe() {}, applied: (latest) => void (history = latest) }
  const options = { seed: 'freed', replicas: 1, settings: { catchUpEntries: 0 }, probe }
  await withStore(options, async ({ client, context, clock, names: [name], powerCut }) => {
    const { revision } = await client.txn(put('k', value))
    await powerCut()
    await client.readRevision()
    const recovered = new WeakRef(history.at(revision)[0].event.item.value.buffer)
    const isFreed = async () => {
      // A WeakRef keeps its target until the end of the turn in which it was used.
      await nextTurn()
      collectGarbage()
      return recovered.deref() === undefined
    }
    t.notOk(await isFreed(), 'it is kept while it is current')
    await client.txn({ compare: [], success: [{ type: 'delete', key: 'k' }], failure: [] })
    await client.compact((await client.txn(put('other', 'small'))).revision)
    await context.actor(name).call('defragment', {})
    await sleep(clock, 1_000)
    t.ok(await isFreed())
  })
})

t.test('with skipCount, a page has the same items and stops at the first key after it', async (t) => {
  const keyspace = keyspaceOf(Array.from({ length: 10 }, () => 100))
  keyspace.delete({ key: 'key-9' })
  keyspace.commit()
  for (const [params, bytesMax, count] of [
    [{ limit: 3 }, undefined, 4],
    [{}, 200, 3],
    [{ limit: 9 }, undefined, 9],
    [{ limit: 9, revision: 11 }, undefined, 10],
    [{ limit: 1, countOnly: true }, undefined, 9],
    [{ limit: 1, minModRevision: 8 }, undefined, 9],
  ] as const) {
    const counted = keyspace.range({ ...everything, ...params }, bytesMax)
    t.strictSame(keyspace.range({ ...everything, ...params, skipCount: true }, bytesMax), { ...counted, count }, JSON.stringify(params))
  }
})

t.test('a watch that is far behind is sent only a bounded number of items before it reads them', async (t) => {
  await withStore({ seed: 'behind', replicas: 1 }, async ({ client, context, clock, names }) => {
    const writes = bounds.watchCreditItems * 2
    const value = 'x'.repeat(bounds.watchItemBytesMax)
    let last = 0
    for (let i = 0; i < writes; i++) last = (await client.txn(put('k', value))).revision
    const watch = createStoreClient(context, names).watch({ key: 'k', startRevision: 1 })[Symbol.asyncIterator]()
    await watch.next()
    await sleep(clock, 100)
    // Whatever has not been sent by now is lost to the compaction.
    await client.compact(last)
    let received = 0
    const drain = async () => {
      while (received < writes) received += (await watch.next()).value.events.length
    }
    await t.rejects(drain(), { code: 'Compacted' })
    t.ok(received > 0 && received <= bounds.watchCreditItems + 1, `${received} events`)
  })
})
