/** A replica's configuration and its defaults. It is plain data, because the supervisor sends it to the replica's thread. */
import { assert } from '../base/assert.js'
import type { ReplicaId } from './peers.js'
import type { RaftOptions } from './raft/config.js'

export interface StoreReplicaConfig {
  /** The replica's ordinal, an integer from 1 (repair/member-id.ts). */
  readonly id: number
  /** All replicas, including this one. They are the initial voters. */
  readonly peers: readonly ReplicaId[]
  /** The directory for its WAL and snapshots. */
  readonly directory: string
  /** False skips fsync, so that writes survive a crash of the replica but not of the machine. Default: true. */
  readonly syncs?: boolean
  /** The cluster's id. If set, a log of another cluster is rejected. */
  readonly cluster?: string
  /**
   * Whether the cluster is new. If so, a replica that first starts with an empty disk becomes a founding member without asking the others
   * (repair/joining.ts). Default: true. Set it to false for a cluster that has run before.
   */
  readonly founding?: boolean
  /** The length of a Raft tick, which is also the heartbeat period. Default: 50. */
  readonly tickMs?: number
  /** A follower campaigns after this many ticks without a leader, plus up to electionSpreadTicks - 1 more. Default: 10. */
  readonly electionTicks?: number
  /** Default: about 100 ms' worth. A vote takes only a few milliseconds, so a wider spread would only delay elections. */
  readonly electionSpreadTicks?: number
  /** The heartbeat period of an idle group (ticker.ts). Default: two election timeouts. */
  readonly quiesceMs?: number
  /** Campaign as soon as the leader's actor dies, without waiting for the election timeout. Default: false, as in standard Raft. */
  readonly leaderLossHint?: boolean
  /**
   * A snapshot is taken after this many entries, or bytes of entries, have been applied. Defaults: 10,000 and 64 MiB. A large state is
   * snapshotted less often (log-keeper.ts).
   */
  readonly snapshotEntries?: number
  readonly snapshotBytes?: number
  /** Entries kept in memory after a snapshot, for slightly lagging followers. They may use up to half of snapshotBytes. Default: 5,000. */
  readonly catchUpEntries?: number
  /** The sizes of Raft's messages and of its window. Simulations make them tiny. Default: Raft's. */
  readonly windows?: Pick<RaftOptions, 'messageBytesMax' | 'inflightMessagesMax'>
  /** Default: 16 MiB. */
  readonly segmentBytesMax?: number
  /** The interval of progress notifications to idle watches. Default: 1,000. */
  readonly progressMs?: number
  /** How long requests wait, and watches stay open, without a leader. Default: three election timeouts. */
  readonly noLeaderMs?: number
  /** How far a replica may fall behind before it stops serving (stall-detector.ts). Default: four election timeouts, and at least 2,000. */
  readonly stallMs?: number
  /** How long a proposed write may go without a result. Default: 8,000, which is below a call's default deadline. */
  readonly unknownMs?: number
  /** The size of keys and values above which writes that need space are rejected (etcd --quota-backend-bytes). Default: 2 GiB. */
  readonly quotaBytes?: number
  /** How often the remaining time of long leases is checkpointed. Default: 5 minutes. */
  readonly leaseCheckpointMs?: number
  /** Automatic compaction (etcd --auto-compaction-mode), retaining history by age or by number of revisions. Default: none. */
  readonly autoCompaction?: AutoCompaction
  /** Where to serve etcd's API. By default it is not served. */
  readonly etcd?: EtcdListener
}

export type AutoCompaction =
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** `everyMs` is the compaction interval. Default: 5 minutes. */
  | { readonly mode: 'revision'; readonly retention: number; readonly everyMs?: number }

/** The address and TLS settings of a replica's etcd API. */
export interface EtcdListener {
  readonly host: string
  readonly port: number
  /** In PEM. If absent, the API is served without TLS. */
  readonly tls?: {
    readonly certificate: string
    readonly key: string
    /** The CA that must have signed client certificates. */
    readonly clientCa: string
  }
  /** The client URLs of every replica, by ordinal. */
  readonly clientUrls: Readonly<Record<number, readonly string[]>>
}

export type ReplicaSettings = Required<Omit<StoreReplicaConfig, 'autoCompaction' | 'etcd'>> &
  Pick<StoreReplicaConfig, 'autoCompaction' | 'etcd'>

/** Fills in the defaults and checks the configuration. */
export function replicaSettings(config: StoreReplicaConfig): ReplicaSettings {
  const { tickMs = 50, electionTicks = 10 } = config
  const settings: ReplicaSettings = {
    tickMs,
    electionTicks,
    electionSpreadTicks: Math.min(electionTicks, Math.max(2, Math.round(100 / tickMs))),
    quiesceMs: 2 * electionTicks * tickMs,
    snapshotEntries: 10_000,
    snapshotBytes: 64 * 1024 * 1024,
    catchUpEntries: 5_000,
    windows: {},
    segmentBytesMax: 16 * 1024 * 1024,
    progressMs: 1_000,
    noLeaderMs: 3 * electionTicks * tickMs,
    stallMs: Math.max(2_000, 4 * electionTicks * tickMs),
    unknownMs: 8_000,
    leaderLossHint: false,
    quotaBytes: 2 * 1024 ** 3,
    leaseCheckpointMs: 300_000,
    cluster: '',
    founding: true,
    syncs: true,
    ...config,
  }
  assert(
    settings.peers.some((peer) => peer.id === settings.id),
    'a replica is among its peers',
  )
  assert(new Set(settings.peers.map((peer) => peer.id)).size === settings.peers.length, 'replica ids are unique')
  // etcd has the same minimum: the election timeout must outlast a few lost heartbeats.
  assert(electionTicks >= 5, 'an election takes at least 5 ticks')
  return settings
}
