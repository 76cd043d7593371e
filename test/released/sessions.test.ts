/**
 * The current code reads all the write sessions that 0.4.0 stored in its snapshots, logs and backup. A write session is the store's record
 * of which writes of one client it has applied. See fixtures/README.md.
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

function countCommands(entries) {
  const counts = {}
  for (const { data } of entries.filter(({ type, data }) => type === 'normal' && data.length > 0)) {
    const reader = new ByteReader(data)
    decodeBatchId(reader)
    while (!reader.done) {
      const { type } = decodeCommand(reader)
      counts[type] = (counts[type] ?? 0) + 1
    }
  }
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
