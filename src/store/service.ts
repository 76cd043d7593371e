/**
 * What one replica does for those who ask it, in its own thread: the actor's calls (actor.ts) and etcd's API are made of this.
 * Checks come first, then what the answer must wait for (the log, a read index, the leader), then the answer from the state.
 */
import { unreachable } from '../base/assert.js'
import { sleep } from '../base/clock.js'
import { CodedError, codeOf } from '../base/errors.js'
import type { ActorRef, Context } from '../kernel/context.js'
import { isOutcomeUnknown } from '../kernel/protocol.js'
import { memberIds } from '../raft/membership.js'
import { noNode } from '../raft/types.js'
import { noSpace, type Outcome, takesSpace } from './apply.js'
import type { Auth, AuthChange } from './auth/auth.js'
import { bounds } from './bounds.js'
import type { Command } from './command.js'
import type { ReplicaSettings } from './config.js'
import { leaseNotFound } from './lease/leases.js'
import { checkKeys, checkRange, checkTxn, sizeOf } from './mvcc/check.js'
import { type SnapshotInMaking, takeSnapshot } from './mvcc/snapshot.js'
import { applyTxn, isReadOnly } from './mvcc/txn.js'
import type { WatchStream } from './mvcc/watch-hub.js'
import type {
  Alarm,
  HashResult,
  LeaseGrant,
  LeaseTimes,
  NestedTxn,
  NestedTxnResult,
  RangeParams,
  RangeResult,
  ReplicaStatus,
  StoreProtocol,
  WatchParams,
} from './protocol.js'
import { placeOf } from './repair/member-id.js'
import type { MemberOperations } from './repair/member-operations.js'
import type { Replica } from './replica.js'
import type { MemberRecord } from './state.js'
import { transferLeadership } from './transfer.js'

/** A member of the cluster. */
export interface MemberView extends MemberRecord {
  /** Its place among the replicas, which stays when another member takes it. */
  readonly place: number
  readonly isLearner: boolean
}

/** How a request was found to be permitted: users and roles were at this revision; it is refused if they have changed since. */
export interface Guard {
  readonly authRevision?: number
}

export interface StoreService {
  readonly id: number
  /** Users and roles, to be read. */
  readonly auth: Auth
  /** The revision of what this replica has applied. */
  readonly revision: number
  /** Raft's term. */
  readonly term: number
  /** The replica that leads; 0 when none is known. */
  readonly leader: number
  /** `bytesMax` as in Keyspace.range. */
  range(params: RangeParams, bytesMax?: number): Promise<RangeResult>
  txn(params: NestedTxn, guard?: Guard): Promise<NestedTxnResult>
  /** Resolves when the state of this replica is at least as new as anything acknowledged before; rejects with 'NoLeader'. */
  readBarrier(): Promise<void>
  compact(revision: number): Promise<number>
  leaseGrant(grant: LeaseGrant): Promise<{ readonly id: number; readonly ttl: number; readonly revision: number }>
  leaseRevoke(id: number, guard?: Guard): Promise<number>
  /** `local`: only if this replica leads, else 'NotLeader'. */
  leaseKeepAlive(id: number, local?: boolean): Promise<number>
  leaseTimeToLive(params: { readonly id: number; readonly keys?: boolean; readonly local?: boolean }): Promise<LeaseTimes>
  leases(): readonly number[]
  /** The keys of a lease as this replica knows them. */
  leaseKeys(id: number): readonly string[]
  alarms(): readonly Alarm[]
  /** Raises or disarms; `member` 0: of all. */
  alarm(action: 'raise' | 'disarm', member: number, type?: Alarm['type']): Promise<readonly Alarm[]>
  hash(revision: number): HashResult
  status(): ReplicaStatus
  /** Bytes on disk. */
  readonly walBytes: number
  /** A transaction that writes nothing, from what this replica has applied; `bytesMax` as in Keyspace.range. */
  read(params: NestedTxn, bytesMax?: number): NestedTxnResult
  /** A copy of the whole state as it is now, in the blocks of mvcc/snapshot.ts; release() must be called in the end. */
  snapshot(): SnapshotInMaking
  /** The replicas by place, members or not: the same for as long as the cluster lives. */
  readonly peers: ReplicaSettings['peers']
  members(): readonly MemberView[]
  /** Whether a learner has nearly all that the leader has. */
  isCaughtUp(member: number): Promise<boolean>
  /** Takes a replica out, in again, or gives it a vote; the lead is moved first where it must be. Rejects with 'MemberRefused' and 'NoLeader'. */
  changeMember(action: 'add' | 'remove' | 'promote', name: string): Promise<number>
  updateMember(member: MemberRecord): Promise<void>
  changeAuth(change: AuthChange): Promise<void>
  transferLeadership(to?: number): Promise<void>
  watch(params: WatchParams, stream: WatchStream, owner: string): Promise<void>
  /** Tells idle watches of this owner how far they are. */
  progress(owner: string): void
}

/** How much of the leader's log a learner must have to be given a vote (etcd's readyPercent). */
const caughtUpShare = 0.9

/** The longest time to live that is granted, in seconds (etcd's MaxLeaseTTL). */
const leaseTtlMax = 9_000_000_000

export function createStoreService(
  context: Context,
  settings: ReplicaSettings,
  replica: Replica,
  operations: MemberOperations,
): StoreService {
  const { electionTicks, tickMs, quotaBytes, noLeaderMs } = settings
  const id = replica.member
  // A lease that ends before an election can would end with every leader.
  const leaseTtlMin = Math.ceil((1.5 * electionTicks * tickMs) / 1000)

  async function submit<T extends Outcome['type']>(type: T, command: Command): Promise<Outcome & { readonly type: T }> {
    const outcome = await replica.submit(command)
    if (outcome.type === 'refused') throw outcome.error
    return outcome.type === type ? (outcome as Outcome & { readonly type: T }) : unreachable(outcome as never)
  }

  const guarded = (command: Exclude<Command, { type: 'guarded' }>, { authRevision }: Guard = {}): Command =>
    authRevision === undefined ? command : { type: 'guarded', authRevision, command }

  /** Refuses what would go over the quota, and raises the alarm that keeps everybody from writing. */
  async function keepQuota(cost: number): Promise<void> {
    if (replica.keyspace.bytes + cost <= quotaBytes) return
    if (!replica.state.alarms.some(({ member, type }) => member === id && type === 'noSpace'))
      await submit('alarm', { type: 'alarm', action: 'raise', member: id, alarm: 'noSpace' })
    throw noSpace()
  }

  const leading = createLeading(context, replica, noLeaderMs)

  const service: StoreService = {
    id,
    get auth() {
      return replica.state.auth
    },
    get revision() {
      return replica.keyspace.revision
    },
    get leader() {
      return replica.leader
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
      if (!isReadOnly(params) && takesSpace(params)) await keepQuota(sizeOf(params))
      return (await submit('txn', guarded({ type: 'txn', txn: params }, guard))).result
    },
    async compact(revision) {
      if (!Number.isSafeInteger(revision) || revision < 1)
        throw new CodedError('InvalidRequest', `revision must be a positive integer: "${revision}"`)
      return (await submit('compact', { type: 'compact', revision })).revision
    },
    async leaseGrant({ id: wanted, ttl }) {
      if (!Number.isSafeInteger(wanted) || wanted < 0 || !Number.isSafeInteger(ttl))
        throw new CodedError('InvalidRequest', 'a lease needs a non-negative id and a TTL in seconds')
      if (ttl > leaseTtlMax) throw new CodedError('InvalidRequest', 'etcdserver: too large lease TTL')
      await keepQuota(64)
      const grant = {
        id: wanted || 1 + context.random.below(2 ** 31) * 2 ** 21 + context.random.below(2 ** 21),
        ttl: Math.max(ttl, leaseTtlMin),
      }
      const { revision } = await submit('done', { type: 'leaseGrant', ...grant })
      return { ...grant, revision }
    },
    leaseRevoke: async (lease, guard) => (await submit('done', guarded({ type: 'leaseEnd', id: lease }, guard))).revision,
    leaseKeepAlive: (lease, local = false) =>
      leading(
        local,
        () => replica.lessor.renew(lease),
        async (leader) => {
          const { ttl } = await leader.call('leaseKeepAlive', { id: lease, local: true })
          if (ttl < 0) throw leaseNotFound()
          return ttl
        },
      ),
    async leaseTimeToLive({ id: lease, keys = false, local = false }) {
      const times = await leading<LeaseTimes>(
        local,
        () => {
          const found = replica.state.leases.get(lease)
          const left = replica.lessor.left(lease)
          if (!found || left === undefined) throw leaseNotFound()
          return { id: lease, ttl: Math.max(0, Math.floor(left / 1000)), grantedTtl: found.ttl, keys: [] }
        },
        (leader) => leader.call('leaseTimeToLive', { id: lease, local: true }),
      ).catch((error: unknown): LeaseTimes => {
        if (codeOf(error) !== 'LeaseNotFound') throw error
        return { id: lease, ttl: -1, grantedTtl: 0, keys: [] }
      })
      if (!keys || times.ttl < 0) return times
      // The keys are this replica's own: not all of them could cross from the leader's thread.
      await replica.readBarrier()
      return { ...times, keys: replica.keyspace.leaseKeys(lease) }
    },
    leases: () => replica.state.leases.all().map((lease) => lease.id),
    leaseKeys: (lease) => replica.keyspace.leaseKeys(lease),
    alarms: () => replica.state.alarms,
    alarm: async (action, member, type) =>
      (await submit('alarm', { type: 'alarm', action, member, ...(type ? { alarm: type } : {}) })).alarms,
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
      const leader = settings.peers.find((peer) => peer.id === placeOf(replica.leader))?.name
      if (action === 'remove' && name === leader) await service.transferLeadership()
      return (await operations.changeMember({ action, name })).id
    },
    async updateMember(member) {
      await submit('done', { type: 'member', member })
    },
    async changeAuth(change) {
      await submit('done', { type: 'auth', change })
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

/** Everybody in Raft's configuration, as the replica was started with or as was said since. */
function membersOf({ peers }: ReplicaSettings, replica: Replica): MemberView[] {
  const { members } = replica
  return memberIds(members).map((id) => {
    const place = placeOf(id)
    const name = peers.find((peer) => peer.id === place)?.name ?? ''
    const record = replica.state.members.get(id)
    return { id, place, name, peerUrls: record?.peerUrls ?? [`http://${name}:2380`], isLearner: members.learners.includes(id) }
  })
}

type Leading = <T>(local: boolean, here: () => T, there: (leader: ActorRef<StoreProtocol>) => Promise<T>) => Promise<T>

/**
 * Asks who leads: this replica, or another by a call; while nobody is known to, it waits, up to `noLeaderMs`. What is asked may be asked
 * twice.
 */
function createLeading(context: Context, replica: Replica, noLeaderMs: number): Leading {
  return async (local, here, there) => {
    const end = context.clock.monotonic() + noLeaderMs
    for (;;) {
      if (replica.lessor.isPrimary) {
        // Whoever asks may have seen more than the leader has applied, and another may lead by now.
        await replica.readBarrier()
        if (replica.lessor.isPrimary) return here()
      }
      if (local) throw new CodedError('NotLeader', 'Cannot serve the request: this replica is not the leader')
      const { leader } = replica
      const ref = leader === noNode ? undefined : replica.peer(leader)
      try {
        if (ref) return await there(ref)
      } catch (error) {
        const code = codeOf(error)
        if (code !== 'NotLeader' && code !== 'ActorNotRunning' && code !== 'NoLeader' && !isOutcomeUnknown(code)) throw error
      }
      if (context.clock.monotonic() >= end) throw new CodedError('NoLeader', 'Cannot forward the request: no leader is known')
      await sleep(context.clock, 25)
    }
  }
}
