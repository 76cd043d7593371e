/**
 * The current code reads all the write sessions that 0.4.0 stored in its snapshots, logs and backup. A write session is the store's record
 * of which writes of one client it has applied. It also reads what 0.5.0 added to those formats. See fixtures/README.md.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readReplica, replay } from '../../src/store/backup/replica-copy.js'
import { ByteReader } from '../../src/store/bytes.js'
import { decodeBatchId, decodeCommand } from '../../src/store/command.js'
import { openDisk } from '../../src/store/drivers/disk.js'
import { createSnapshotReceiver, loadSnapshotFile } from '../../src/store/snapshot-file.js'
import { unpack } from './unpack.js'

const { dir, json } = unpack('acc79a6f-cluster')
const recorded = json('sessions.json')

function* commandsIn(entries) {
  for (const { data } of entries.filter(({ type, data }) => type === 'normal' && data.length > 0)) {
    const reader = new ByteReader(data)
    decodeBatchId(reader)
    while (!reader.done) yield decodeCommand(reader)
  }
}

function countCommands(entries) {
  const counts = {}
  for (const { type } of commandsIn(entries)) counts[type] = (counts[type] ?? 0) + 1
  return counts
}

for (const replica of ['store-1', 'store-2', 'store-3'])
  t.test(`the snapshot and the log of ${replica} contain the recorded sessions and commands`, async (t) => {
    const { inSnapshot, commands, atEnd } = recorded[replica]
    const copy = await readReplica(await openDisk(join(dir, 'data', replica)), 3)
    t.strictSame((await loadSnapshotFile(copy.disk, copy.log.snapshot)).sessions.data(), inSnapshot)
    t.strictSame(countCommands(copy.log.entries), commands)
    t.strictSame((await replay(copy)).state.sessions.data(), atEnd)
  })

t.test('the backup contains the recorded sessions', async (t) => {
  const receiver = createSnapshotReceiver()
  receiver.chunk(readFileSync(join(dir, 'backup.snapshot')))
  t.strictSame(receiver.finish().sessions.data(), recorded['store-1'].atEnd)
})

t.test('a replica of 0.5.0 has a gap in its revisions, and a transaction with a revision for each key', async (t) => {
  const copy = await readReplica(await openDisk(join(unpack('93893610-cluster').dir, 'data/store-1')), 3)
  const { keyspace } = await loadSnapshotFile(copy.disk, copy.log.snapshot)
  t.match(keyspace.history.gaps, [{ after: 235 }], 'snapshot format 3')
  const hasRevisionPerKey = [...commandsIn(copy.log.entries)].some((command) => command.txn?.revisionPerKey)
  t.ok(hasRevisionPerKey, 'WAL format 4')
})
