/** Recovers a replica from its disk. */
import type { Context } from '../kernel/context.js'
import type { ReplicaSettings } from './config.js'
import type { Disk } from './disk.js'
import type { RaftProbe } from './raft-probe.js'
import { openOwnWal } from './repair/own-wal.js'
import { Replica } from './replica.js'
import { loadSnapshotFile } from './snapshot-file.js'
import { removeLeftovers } from './snapshots.js'
import { StoreState } from './state.js'

/** Opens the WAL, loads the snapshot and starts the replica. Throws the errors of openOwnWal, and 'DataCorrupt' for a damaged snapshot. */
export async function openReplica(context: Context, settings: ReplicaSettings, disk: Disk, probe?: RaftProbe): Promise<Replica> {
  const { wal, state } = await openOwnWal(context, settings, disk)
  await removeLeftovers(disk, state.snapshot)
  const stored = state.snapshot ? await loadSnapshotFile(disk, state.snapshot) : new StoreState()
  const replica = new Replica(context, settings, { disk, wal, state, stored, probe })
  replica.start()
  return replica
}
