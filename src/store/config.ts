/** The settings of a replica: plain data, as they travel from the supervisor to its thread. */
import { assert } from '../base/assert.js'
import type { RaftMutant } from '../raft/mutants.js'
import type { StoreMutant } from './mutants.js'
import type { ReplicaId } from './peers.js'

export interface StoreReplicaConfig {
  /** Its id among the replicas, an integer >= 1 that is never given to another disk. */
  readonly id: number
  /** All replicas that vote from the first day on, this one included. */
  readonly peers: readonly ReplicaId[]
  /** Where its files are. */
  readonly directory: string
  /** The cluster's name for itself: the log of another is refused. Default none: any is taken. */
  readonly cluster?: string
  /**
   * The cluster begins now: with an empty disk, and at its first start, the replica is a member of the first day without asking anybody
   * (repair/joining.ts). Default true; false where the cluster has run before.
   */
  readonly founding?: boolean
  /** One tick of Raft's, which is the period of heartbeats. Default 50. */
  readonly tickMs?: number
  /** A follower campaigns after so many ticks without a leader, and up to electionSpreadTicks - 1 more. Default 10. */
  readonly electionTicks?: number
  /** Default 100 ms: the first to ask is answered within a few, and more between them is only a longer wait for a leader. */
  readonly electionSpreadTicks?: number
  /** Campaign at once when the leader's actor has died, without waiting for the timeout. Default false: elections as Raft has them. */
  readonly leaderLossHint?: boolean
  /**
   * A snapshot is taken when so many entries, or bytes of entries, were applied since the last one. Defaults 10,000 and 64 MiB. Of a large state less
   * often (log-keeper.ts).
   */
  readonly snapshotEntries?: number
  readonly snapshotBytes?: number
  /** Entries kept in memory below a snapshot, for followers that are a little behind: as many as half of snapshotBytes has room for. Default 5,000. */
  readonly catchUpEntries?: number
  /** Default 16 MiB. */
  readonly segmentBytesMax?: number
  /** How often watches are told how far they are, when nothing matched. Default 1,000. */
  readonly progressMs?: number
  /** How long requests wait for a leader, and watches go on without one. Default three elections. */
  readonly noLeaderMs?: number
  /** How long a write that was sent to a leader may go unheard of. Default 8,000, less than a call's default deadline. */
  readonly unknownMs?: number
  /** Bytes of keys and values over which nothing more is taken until space is made (etcd --quota-backend-bytes). Default 2 GiB. */
  readonly quotaBytes?: number
  /** How often what is left of long leases is written down. Default 5 minutes. */
  readonly leaseCheckpointMs?: number
  /**
   * Compaction without being asked (etcd --auto-compaction-mode): 'periodic' keeps the history of so many milliseconds, 'revision' that of so
   * many revisions. Default none.
   */
  readonly autoCompaction?: AutoCompaction
  /** Where etcd's API is served. Default nowhere. */
  readonly etcd?: EtcdListener
  /** Bugs to have on purpose, of its own (mutants.ts) and of the Raft core, for tests and simulations. Default none. */
  readonly mutants?: readonly (RaftMutant | StoreMutant)[]
}

export type AutoCompaction =
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** `everyMs`: how often. Default 5 minutes. */
  | { readonly mode: 'revision'; readonly retention: number; readonly everyMs?: number }

/** Where a replica serves etcd's API, and as whom. */
export interface EtcdListener {
  readonly host: string
  readonly port: number
  /** PEM. Without them the API is served in the clear. */
  readonly tls?: {
    readonly certificate: string
    readonly key: string
    /** Who signs the certificates that clients must have. */
    readonly clientCa: string
  }
  /** By replica id, the URLs at which clients reach it; this replica's own included. */
  readonly clientUrls: Readonly<Record<number, readonly string[]>>
}

export type ReplicaSettings = Required<Omit<StoreReplicaConfig, 'autoCompaction' | 'etcd'>> &
  Pick<StoreReplicaConfig, 'autoCompaction' | 'etcd'>

/** Fills in defaults and asserts what must hold. */
export function replicaSettings(config: StoreReplicaConfig): ReplicaSettings {
  const { tickMs = 50, electionTicks = 10 } = config
  const settings: ReplicaSettings = {
    tickMs,
    electionTicks,
    electionSpreadTicks: Math.min(electionTicks, Math.max(2, Math.round(100 / tickMs))),
    snapshotEntries: 10_000,
    snapshotBytes: 64 * 1024 * 1024,
    catchUpEntries: 5_000,
    segmentBytesMax: 16 * 1024 * 1024,
    progressMs: 1_000,
    noLeaderMs: 3 * electionTicks * tickMs,
    unknownMs: 8_000,
    leaderLossHint: false,
    quotaBytes: 2 * 1024 ** 3,
    leaseCheckpointMs: 300_000,
    cluster: '',
    founding: true,
    mutants: [],
    ...config,
  }
  assert(
    settings.peers.some((peer) => peer.id === settings.id),
    'a replica is among its peers',
  )
  assert(new Set(settings.peers.map((peer) => peer.id)).size === settings.peers.length, 'replica ids are unique')
  // etcd refuses less: an election must outlast a few lost heartbeats.
  assert(electionTicks >= 5, 'an election takes at least 5 ticks')
  return settings
}
