/** Offline writes to a replica's disk: restoring a state as a founding member of a new cluster, and defragmenting a stopped replica. */
import { CodedError } from '../../base/errors.js'
import type { Disk } from '../disk.js'
import { takeSnapshot } from '../mvcc/snapshot.js'
import { confState } from '../raft/types.js'
import { ordinalOf } from '../repair/member-id.js'
import { contentsOf } from '../repair/quarantine.js'
import { snapshotIndex, writeSnapshotFile } from '../snapshot-file.js'
import { openWal } from '../wal.js'
import { type ReplicaCopy, readReplica, replay, type StateCopy } from './replica-copy.js'

/** Restores `state` as replica number `ordinal` of `replicas`. Throws code 'NotEmpty' unless the disk is empty. */
export async function writeReplica(disk: Disk, { state, marker }: StateCopy, ordinal: number, replicas: number): Promise<void> {
  if ((await contentsOf(disk)) !== 'empty')
    throw new CodedError('NotEmpty', `Cannot restore replica ${ordinal}: its directory is not empty`)
  const members = confState(Array.from({ length: replicas }, (_, i) => i + 1))
  // Index 0 would mean that there is no snapshot.
  const initial = { index: Math.max(1, marker.index), term: Math.max(1, marker.term), members }
  const { blocks, release } = takeSnapshot(state.keyspace, state.extras())
  try {
    await writeSnapshotFile(disk, initial, blocks)
  } finally {
    release()
  }
  const { wal } = await openWal(disk, { replica: ordinal, member: ordinal })
  await wal.append([
    { type: 'snapshotInstalled', ...initial },
    { type: 'hardState', hardState: { term: initial.term, vote: 0, commit: initial.index } },
  ])
  await wal.close()
}

/**
 * Shrinks a stopped replica's log: snapshots the committed entries, drops the earlier segments and removes quarantined files. Returns the
 * bytes on disk before and after. Throws the same errors as readReplica.
 */
export async function defragment(disk: Disk, replicas: number): Promise<{ readonly before: number; readonly after: number }> {
  const before = await bytesOf(disk)
  const copy: ReplicaCopy = await readReplica(disk, replicas)
  const { hardState, entries, snapshot, identity } = copy.log
  const committed = entries.filter(({ index }) => index <= hardState.commit)
  const { state, marker } = await replay({ ...copy, log: { ...copy.log, entries: committed } })
  const { wal } = await openWal(disk, { replica: ordinalOf(identity.member) })
  if (marker.index > (snapshot?.index ?? 0)) {
    const { blocks, release } = takeSnapshot(state.keyspace, state.extras())
    try {
      await writeSnapshotFile(disk, marker, blocks)
    } finally {
      release()
    }
    await wal.append([{ type: 'snapshotTaken', ...marker }])
  }
  // Rewrite the entries after the snapshot into the last segment, so that all other segments can be dropped.
  await wal.append(entries.filter(({ index }) => index > marker.index).map((entry) => ({ type: 'entry', entry }) as const))
  await wal.drop(Math.max(copy.lastIndex, marker.index))
  await wal.close()
  for (const name of await disk.list()) {
    const index = snapshotIndex(name)
    if (name.endsWith('.tmp') || name.endsWith('.aside') || (index !== undefined && index !== marker.index)) await disk.remove(name)
  }
  return { before, after: await bytesOf(disk) }
}

/** Returns the total size of the disk's files. */
async function bytesOf(disk: Disk): Promise<number> {
  let sum = 0
  for (const name of await disk.list()) {
    const file = await disk.open(name)
    sum += file.size
    await file.close()
  }
  return sum
}
