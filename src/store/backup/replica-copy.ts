/**
 * Reads the disk of a stopped replica, without writing to it, and replays its log to the end or to an earlier point. Of several replicas,
 * use the one with the most up-to-date log, as in an election: it has every acknowledged write.
 */
import { joinBytes } from '../../base/bytes.js'
import { CodedError } from '../../base/errors.js'
import { applyEntry } from '../apply.js'
import type { Disk } from '../disk.js'
import { takeSnapshot } from '../mvcc/snapshot.js'
import { changeMembers, decodeConfigChange } from '../raft/membership.js'
import { type ConfState, confState } from '../raft/types.js'
import { loadSnapshotFile, snapshotFrames } from '../snapshot-file.js'
import { StoreState } from '../state.js'
import { readWal, type SnapshotMarker, type WalState } from '../wal.js'
import { stateAt } from './rewind.js'

/** The complete log of one replica. */
export interface ReplicaCopy {
  readonly disk: Disk
  readonly log: WalState
  /** The initial voters, for a log that does not start with a snapshot. */
  readonly founders: ConfState
  readonly lastIndex: number
  readonly lastTerm: number
  /** Wall clock marks, in order: entries above `index` were written at `timeMs` or later. */
  readonly times: readonly { readonly timeMs: number; readonly index: number }[]
}

/** Where replay stops. An omitted field sets no limit. */
export interface Until {
  readonly revision?: number
  /** Milliseconds since the epoch. */
  readonly timeMs?: number
}

/** A state and its position in the log. */
export interface StateCopy {
  readonly state: StoreState
  readonly marker: SnapshotMarker
}

/** Reads one replica of a store that has `replicas` in total. Throws code 'DataCorrupt', 'FormatUnsupported' or 'LogMissing'. */
export async function readReplica(disk: Disk, replicas: number): Promise<ReplicaCopy> {
  const times: { timeMs: number; index: number }[] = []
  let index = 0
  const log = await readWal(disk, undefined, (record) => {
    if (record.type === 'entry') index = record.entry.index
    else if (record.type === 'clock') times.push({ timeMs: record.timeMs, index })
  })
  if (log.starts === 1) throw new CodedError('LogMissing', 'Cannot read the log: no log files found')
  const last = log.entries.at(-1)
  const founders = confState(Array.from({ length: replicas }, (_, i) => i + 1))
  return { disk, log, founders, times, lastIndex: last?.index ?? log.snapshot?.index ?? 0, lastTerm: last?.term ?? log.snapshot?.term ?? 0 }
}

/** Returns the copy with the most up-to-date log, by Raft's rule. */
export function mostUpToDate(copies: readonly ReplicaCopy[]): ReplicaCopy | undefined {
  return [...copies].sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex)[0]
}

/** Replays a log up to a revision or time. Throws 'Compacted', 'FutureRevision', or 'TooEarly' for a time before the log starts. */
export async function replay({ disk, log, founders, times }: ReplicaCopy, { revision, timeMs }: Until = {}): Promise<StateCopy> {
  const { snapshot } = log
  const end =
    timeMs === undefined ? Number.POSITIVE_INFINITY : (times.find((one) => one.timeMs > timeMs)?.index ?? Number.POSITIVE_INFINITY)
  const base = snapshot?.index ?? 0
  const begins = times.find(({ index }) => index >= base)?.timeMs
  if (end < base)
    throw new CodedError('TooEarly', `Cannot restore to ${isoTime(timeMs ?? 0)}: the log starts at ${isoTime(begins ?? 0)}`, {
      details: { beginsMs: begins },
    })
  const state = snapshot ? await loadSnapshotFile(disk, snapshot) : new StoreState()
  let marker: SnapshotMarker = snapshot ?? { index: 0, term: 0, members: founders }
  for (const entry of log.entries) {
    if (entry.index > end || (revision !== undefined && state.keyspace.revision >= revision)) break
    let members: ConfState = marker.members
    if (entry.type === 'normal') applyEntry(state, entry)
    else {
      const change = changeMembers(members, decodeConfigChange(entry.data))
      if (change.type === 'changed') members = change.members
    }
    marker = { index: entry.index, term: entry.term, members }
  }
  return { state: revision === undefined ? state : stateAt(state, revision), marker }
}

/** RFC 3339, in UTC. */
function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString()
}

/** Encodes a state in the snapshot file format. */
export async function* snapshotBytes({ state, marker }: StateCopy): AsyncGenerator<Uint8Array, void, void> {
  const { blocks, release } = takeSnapshot(state.keyspace, state.extras())
  try {
    for (const frame of snapshotFrames(marker, blocks)) yield joinBytes(frame)
  } finally {
    release()
  }
}
