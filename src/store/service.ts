/**
 * The operations that a replica offers inside its own thread. Both the actor's handlers (actor.ts) and the etcd API are built on it. Each
 * operation validates its request, waits for what it needs (the log, a read index or the leader), and responds from the applied state.
 */
import { CodedError } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import { takesSpace } from './apply.js'
import type { Auth, AuthChange } from './auth/auth.js'
import { bounds } from './bounds.js'
import type { Command } from './command.js'
import type { ReplicaSettings } from './config.js'
import { createLeaseOperations, type LeaseOperations } from './lease/operations.js'
import { checkKeys, checkRange, checkTxn, sizeOf } from './mvcc/check.js'
import { type PendingSnapshot, takeSnapshot } from './mvcc/snapshot.js'
import { applyTxn, isReadOnly } from './mvcc/txn.js'
import type { WatchStream } from './mvcc/watch-hub.js'
import type {
  Alarm,
  AppliedWrite,
  HashResult,
  NestedTxn,
  NestedTxnResult,
  RangeParams,
  RangeResult,
  ReplicaStatus,
  WatchParams,
  WriteId,
} from './protocol.js'
import { memberIds } from './raft/membership.js'
import { noNode } from './raft/types.js'
import { ordinalOf } from './repair/member-id.js'
import type { MemberOperations } from './repair/member-operations.js'
import type { Replica } from './replica.js'
import type { MemberRecord } from './state.js'
import { enforceQuota, type Guard, guarded, submit } from './submit.js'
import { transferLeadership } from './transfer.js'

export type { Guard }

/** A member of the cluster. */
interface MemberView extends MemberRecord {
  /** The ordinal of the replica that hosts it (repair/member-id.ts). */
  readonly ordinal: number
  readonly isLearner: boolean
}

export interface StoreService extends LeaseOperations {
  readonly id: number
  /** Users and roles. Read-only: use changeAuth() to modify them. */
  readonly auth: Auth
  /** This replica's applied revision. */
  readonly revision: number
  /** Raft's term. */
  readonly term: number
  /** The leader's member id, or 0 if it is unknown or this replica is stalled. */
  readonly leader: number
  /** `bytesMax` as in Keyspace.range. */
  range(params: RangeParams, bytesMax?: number): Promise<RangeResult>
  txn(params: NestedTxn & { readonly id?: WriteId }, guard?: Guard): Promise<NestedTxnResult>
  openSession(): Promise<number>
  resolveWrite(id: WriteId): Promise<AppliedWrite>
  /** Resolves when this replica has applied every write acknowledged before the call. Rejects with 'NoLeader'. */
  readBarrier(): Promise<void>
  compact(revision: number): Promise<number>
  alarms(): readonly Alarm[]
  /** Raises or disarms an alarm. `member` 0 selects all members. */
  alarm(action: 'raise' | 'disarm', member: number, type?: Alarm['type']): Promise<readonly Alarm[]>
  hash(revision: number): HashResult
  status(): ReplicaStatus
  /** The size of the WAL on disk. */
  readonly walBytes: number
  /** Runs a read-only transaction on the applied state. `bytesMax` is as in Keyspace.range. */
  read(params: NestedTxn, bytesMax?: number): NestedTxnResult
  /** Snapshots the applied state (see mvcc/snapshot.ts). The caller must call release(). */
  snapshot(): PendingSnapshot
  /** All replicas, whether or not they are members. The list never changes. */
  readonly peers: ReplicaSettings['peers']
  members(): readonly MemberView[]
  /** Whether a learner has nearly all of the leader's log. */
  isCaughtUp(member: number): Promise<boolean>
  /** Adds, removes or promotes a replica. Removing the leader transfers leadership first. Rejects with 'MemberRefused' or 'NoLeader'. */
  changeMember(action: 'add' | 'remove' | 'promote', name: string): Promise<number>
  updateMember(member: MemberRecord): Promise<void>
  changeAuth(change: AuthChange): Promise<void>
  transferLeadership(to?: number): Promise<void>
  watch(params: WatchParams, stream: WatchStream, owner: string): Promise<void>
  /** Sends a progress notification to this owner's idle watches. */
  progress(owner: string): void
}

/** The fraction of the leader's log that a learner needs for promotion (etcd's readyPercent). */
const caughtUpShare = 0.9

export function createStoreService(
  context: Context,
  settings: ReplicaSettings,
  replica: Replica,
  operations: MemberOperations,
): StoreService {
  const { electionTicks, tickMs, quotaBytes } = settings
  const id = replica.member
  const service: StoreService = {
    id,
    get auth() {
      return replica.state.auth
    },
    get revision() {
      return replica.keyspace.revision
    },
    get leader() {
      return replica.isStalled ? noNode : replica.leader
    },
    get term() {
      return replica.term
    },
    get walBytes() {
      return replica.walBytes
    },
    readBarrier: () => replica.readBarrier(),
    async range(params, bytesMax = bounds.rangeBytesMax) {
      checkRange(params)
      if (!params.serializable) await replica.readBarrier()
      return replica.keyspace.range(params, bytesMax)
    },
    async txn(params, guard) {
      checkTxn(params)
      if (!isReadOnly(params) && takesSpace(params)) await enforceQuota(replica, quotaBytes, sizeOf(params))
      const command: Command = params.id ? { type: 'sessionTxn', id: params.id, txn: params } : { type: 'txn', txn: params }
      return (await submit(replica, 'txn', guarded(command, guard))).result
    },
    openSession: async () => (await submit(replica, 'session', { type: 'openSession' })).session,
    resolveWrite: async (id) => (await submit(replica, 'resolved', { type: 'resolveWrite', id })).write,
    async compact(revision) {
      if (!Number.isSafeInteger(revision) || revision < 1)
        throw new CodedError('InvalidRequest', `revision must be a positive integer: "${revision}"`)
      return (await submit(replica, 'compact', { type: 'compact', revision })).revision
    },
    ...createLeaseOperations(context, settings, replica),
    alarms: () => replica.state.alarms,
    alarm: async (action, member, type) =>
      (await submit(replica, 'alarm', { type: 'alarm', action, member, ...(type ? { alarm: type } : {}) })).alarms,
    hash(revision) {
      const { keyspace } = replica
      const at = revision || keyspace.revision
      return { hash: keyspace.hashAt(at), hashRevision: at, compactRevision: keyspace.compactRevision, revision: keyspace.revision }
    },
    status: () => replica.status(),
    read(params, bytesMax = bounds.rangeBytesMax) {
      checkTxn(params)
      return applyTxn(replica.keyspace, params, { bytesMax })
    },
    snapshot: () => takeSnapshot(replica.keyspace, replica.state.extras()),
    members: () => membersOf(settings, replica),
    peers: settings.peers,
    async isCaughtUp(member) {
      const { members } = await operations.members()
      const end = Math.max(...members.map(({ matchIndex = 0 }) => matchIndex))
      return members.some(({ id: one, matchIndex = 0 }) => one === member && matchIndex >= end * caughtUpShare)
    },
    async changeMember(action, name) {
      const leader = settings.peers.find((peer) => peer.id === ordinalOf(replica.leader))?.name
      if (action === 'remove' && name === leader) await service.transferLeadership()
      return (await operations.changeMember({ action, name })).id
    },
    async updateMember(member) {
      await submit(replica, 'done', { type: 'member', member })
    },
    async changeAuth(change) {
      await submit(replica, 'done', { type: 'auth', change })
    },
    transferLeadership: (to) => transferLeadership(context, replica, { id, to, timeoutMs: electionTicks * tickMs * 2 }),
    async watch(params, stream, owner) {
      checkKeys(params)
      await replica.watches.serve(params, stream, owner)
    },
    progress: (owner) => replica.watches.progress(owner),
  }
  return service
}

/** Lists the members of Raft's configuration, with their stored records or defaults. */
function membersOf({ peers }: ReplicaSettings, replica: Replica): MemberView[] {
  const { members } = replica
  return memberIds(members).map((id) => {
    const ordinal = ordinalOf(id)
    const name = peers.find((peer) => peer.id === ordinal)?.name ?? ''
    const record = replica.state.members.get(id)
    return { id, ordinal, name, peerUrls: record?.peerUrls ?? [`http://${name}:2380`], isLearner: members.learners.includes(id) }
  })
}
