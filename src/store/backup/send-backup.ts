/** Streams a running replica's state in the snapshot file format. */
import { joinBytes } from '../../base/bytes.js'
import type { Stream } from '../../kernel/stream.js'
import { takeSnapshot } from '../mvcc/snapshot.js'
import type { Replica } from '../replica.js'
import { snapshotFrames } from '../snapshot-file.js'

/** The backup includes every write acknowledged before the call. Rejects with code 'NoLeader' if that cannot be ensured. */
export async function sendBackup(replica: Replica, stream: Stream<never, Uint8Array>): Promise<void> {
  await replica.readBarrier()
  const { blocks, release } = takeSnapshot(replica.keyspace, replica.state.extras())
  try {
    for (const frame of snapshotFrames(replica.marker(), blocks)) await stream.send(joinBytes(frame))
  } finally {
    release()
  }
}
