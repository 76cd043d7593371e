/**
 * A replica's Prometheus metrics. Where etcd has an equivalent, they use its name and unit, so that etcd dashboards and alerts work. The
 * others start with `troupe_store_`.
 */
import { exponentialBuckets, type Metrics } from '../base/metrics.js'
import type { ReplicaStatus } from './protocol.js'

export interface Instruments {
  /** Records the duration of one WAL write and sync. */
  synced(seconds: number): void
  leaderChanged(): void
  applied(commands: number): void
  /** Updates the gauges. */
  state(status: ReplicaStatus, gauges: ReplicaGauges): void
}

/** Gauge values that ReplicaStatus does not include. */
interface ReplicaGauges {
  readonly watchers: number
  readonly walBytes: number
  /** The number of commands awaiting their outcome. */
  readonly pending: number
  readonly quotaBytes: number
}

/** Seconds; etcd's buckets for etcd_disk_wal_fsync_duration_seconds. */
const syncBuckets = exponentialBuckets(0.001, 2, 14)

export function createInstruments(metrics: Metrics): Instruments {
  const syncs = metrics.histogram('etcd_disk_wal_fsync_duration_seconds', 'Time to write and sync one WAL batch.', syncBuckets)
  const changes = metrics.counter('etcd_server_leader_changes_seen_total', 'Number of leader changes seen.')
  changes.add(0)
  const commands = metrics.counter('troupe_store_commands_applied_total', 'Commands applied: transactions, compactions, leases.')
  const server = (name: string, help: string) => metrics.gauge(`etcd_server_${name}`, help)
  const mvcc = (name: string, help: string) => metrics.gauge(`etcd_${name}`, help)
  const hasLeader = server('has_leader', '1 if this replica has a leader, otherwise 0.')
  const isLeader = server('is_leader', '1 if this replica is the leader, otherwise 0.')
  const isLearner = server('is_learner', '1 if this replica is a learner, otherwise 0.')
  const committed = server('proposals_committed_total', 'Index of the last committed log entry.')
  const applied = server('proposals_applied_total', 'Index of the last applied log entry.')
  const pending = server('proposals_pending', 'Number of pending proposals.')
  const quota = server('quota_backend_bytes', 'Storage quota for keys and values, in bytes.')
  const size = mvcc('mvcc_db_total_size_in_bytes', 'Size of all retained key versions, in bytes.')
  const inUse = mvcc('mvcc_db_total_size_in_use_in_bytes', 'Size in use, in bytes. Always equal to the total size.')
  const keys = mvcc('debugging_mvcc_keys_total', 'Number of live keys.')
  const revision = mvcc('debugging_mvcc_current_revision', 'Revision of the key space.')
  const compacted = mvcc('debugging_mvcc_compact_revision', 'Revision of the last compaction.')
  const watches = mvcc('debugging_mvcc_watcher_total', 'Open watches.')
  const leases = metrics.gauge('troupe_store_leases', 'Number of active leases.')
  const term = metrics.gauge('troupe_store_term', 'Current Raft term.')
  const walSize = metrics.gauge('troupe_store_wal_bytes', 'Size of the WAL on disk, in bytes.')
  return {
    synced: (seconds) => syncs.observe(seconds),
    leaderChanged: () => changes.add(),
    applied: (count) => commands.add(count),
    state(status, gauges) {
      hasLeader.set(status.leader === 0 ? 0 : 1)
      isLeader.set(status.role === 'leader' ? 1 : 0)
      isLearner.set(status.role === 'learner' ? 1 : 0)
      committed.set(status.commitIndex)
      applied.set(status.appliedIndex)
      pending.set(gauges.pending)
      quota.set(gauges.quotaBytes)
      size.set(status.bytes)
      inUse.set(status.bytes)
      keys.set(status.keys)
      revision.set(status.revision)
      compacted.set(status.compactRevision)
      watches.set(gauges.watchers)
      leases.set(status.leases)
      term.set(status.term)
      walSize.set(gauges.walBytes)
    },
  }
}
