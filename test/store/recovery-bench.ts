/**
 * Benchmarks recovery with many keys: `node dist/test/store/recovery-bench.js [keys] [times]`. Prints one JSON line per case: from a
 * snapshot alone, and from a log without a snapshot. It times what a replica does before it is ready: reading the log and the snapshot,
 * verifying checksums, and applying entries.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readReplica, replay } from '../../src/store/backup/replica-copy.js'
import { defragment } from '../../src/store/backup/write-replica.js'
import { ByteWriter } from '../../src/store/bytes.js'
import { encodeBatchId, encodeCommand } from '../../src/store/command.js'
import { openDisk } from '../../src/store/drivers/disk.js'
import { openWal } from '../../src/store/wal.js'
import type { WalRecord } from '../../src/store/wal-record.js'
import { storeThreads } from '../support/store-threads.js'

const keys = Number(process.argv[2] ?? 100_000)
const times = Number(process.argv[3] ?? 3)
const value = new Uint8Array(512).fill(65)
const batch = 50

/** Writes a log of `keys` puts, batched as if by `batch` concurrent clients. */
async function writeLog(directory: string): Promise<void> {
  const disk = await openDisk(directory)
  const { wal } = await openWal(disk, { replica: 1, member: 1 })
  const out = new ByteWriter(64 * 1024)
  let index = 0
  for (let at = 0; at < keys;) {
    const records: WalRecord[] = []
    for (let i = 0; i < 20 && at < keys; i++) {
      encodeBatchId(out, { replica: 1, life: 1, number: ++index })
      for (let j = 0; j < batch && at < keys; j++, at++) {
        const key = `/registry/pods/namespace-${at % 50}/pod-${String(at).padStart(6, '0')}`
        encodeCommand(out, { type: 'txn', txn: { compare: [], success: [{ type: 'put', key, value }], failure: [] } })
      }
      records.push({ type: 'entry', entry: { index, term: 1, type: 'normal', data: out.finish() } })
    }
    await wal.append([...records, { type: 'hardState', hardState: { term: 1, vote: 1, commit: index } }])
  }
  await wal.close()
  await disk.close()
}

/** Prints the seconds that each of several recoveries takes. */
async function measure(name: string, directory: string): Promise<void> {
  const readings: number[] = []
  const threads: number[] = []
  for (let i = 0; i < times; i++) {
    const began = performance.now()
    const disk = await openDisk(join(directory, 'store-1'))
    const { state } = await replay(await readReplica(disk, 1))
    readings.push((performance.now() - began) / 1000)
    await disk.close()
    if (state.keyspace.keys !== keys) throw new Error(`${state.keyspace.keys} keys instead of ${keys}`)
    const start = performance.now()
    const store = await storeThreads(directory, {}, 1)
    const { count } = await store.client.range({ key: '/registry/', end: '/registry0', countOnly: true })
    threads.push((performance.now() - start) / 1000)
    if (count !== keys) throw new Error(`${count} keys instead of ${keys}`)
    await store.close()
  }
  const round = (all: number[]): number[] => all.map((seconds) => Math.round(seconds * 1000) / 1000)
  console.log(JSON.stringify({ case: name, keys, readAndApply: round(readings), threadToFirstRead: round(threads) }))
}

const directory = await mkdtemp(join(process.env['TROUPE_BENCH_DIR'] ?? tmpdir(), 'troupe-recovery-'))
await writeLog(join(directory, 'store-1'))
await measure('from the log alone', directory)
await defragment(await openDisk(join(directory, 'store-1')), 1)
await measure('from a snapshot', directory)
await rm(directory, { recursive: true, force: true })
