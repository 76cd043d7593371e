/** cluster.store: replica status, membership, leadership and snapshots. It calls the replicas directly, not through the API server. */
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { MemberStatus, ReplicaStatus, StoreProtocol } from '../../../store/protocol.js'

/** One replica, and how far it is behind. */
interface StoreReplica {
  /** Such as 'store-1'. */
  readonly name: string
  /**
   * 'healthy': it has just served a linearizable read; 'behind': it knows a leader, but is not keeping up with it; 'removed': removed on
   * request; 'joining': it lost its data and is waiting to rejoin; 'down': it does not respond.
   */
  readonly health: 'healthy' | 'behind' | 'no leader' | 'joining' | 'removed' | 'down'
  /** Number of committed log entries that it has not applied. */
  readonly lag?: number
  /** What the replica reports about itself, if it responds. */
  readonly status?: ReplicaStatus
  /** Why it is not healthy. */
  readonly message?: string
}

interface StoreStatus {
  /** The leader's name. */
  readonly leader?: string
  /** The current Raft term. */
  readonly term: number
  /** The index of the last committed Raft log entry. */
  readonly commitIndex: number
  /** The store's current revision, from which resourceVersions come. */
  readonly revision: number
  /** Bytes of keys and values. */
  readonly bytes: number
  /** The state of each replica. */
  readonly replicas: readonly StoreReplica[]
}

export interface ClusterStore {
  /** Reports the leader and the health of each replica. */
  status(): Promise<StoreStatus>
  /** Lists the Raft members. Rejects with 'NoLeader'. */
  members(): Promise<readonly MemberStatus[]>
  /** Adds a removed replica back, removes one, or promotes a learner. Rejects with 'MemberRefused' and 'NoLeader'. */
  changeMember(action: 'add' | 'remove' | 'promote', name: string): Promise<void>
  /** Transfers leadership to the named replica, or chooses one. Resolves to the new leader. Rejects with 'InvalidRequest' and 'NoLeader'. */
  moveLeader(to?: string): Promise<string>
  /** Streams a snapshot file that contains every acknowledged write (docs/guides/storage.md). */
  snapshot(): AsyncIterable<Uint8Array>
  /** Reclaims disk space from the write-ahead logs. */
  defragment(): Promise<void>
}

const statusTimeoutMs = 2_000
/** A replica that lags by more entries than this is reported as 'behind'. */
const lagMax = 1_000
const unknownOutcomes: readonly string[] = ['ActorDown', 'LeaderChanged']
/** Errors after which another replica is tried. */
const retryable: readonly string[] = ['NoLeader', 'ActorNotRunning', ...unknownOutcomes]

interface Examined {
  readonly name: string
  readonly found?: ReplicaStatus
  /** Why it reported no status. */
  readonly error?: unknown
  readonly readFailure?: string | undefined
}

function describeReplica(
  { name, found, error, readFailure }: Examined,
  commitIndex: number,
  members?: readonly MemberStatus[],
): StoreReplica {
  if (!found) return { name, health: codeOf(error) === 'NoLeader' ? 'joining' : 'down', message: messageOf(error) }
  const lag = commitIndex - found.appliedIndex
  const report = (health: StoreReplica['health'], message?: string): StoreReplica => ({
    name,
    health,
    lag,
    status: found,
    ...(message && { message }),
  })
  if (members?.every(({ id }) => id !== found.id)) return report('removed')
  if (found.leader === 0) return report('no leader', 'It cannot reach a leader')
  if (readFailure || found.stalled)
    return report('behind', 'It is not keeping up with a majority; check its disk and its links to the other replicas')
  return report(lag > lagMax ? 'behind' : 'healthy')
}

export function createClusterStore(context: () => Context | undefined, names: readonly string[]): ClusterStore {
  const ref = (name: string) => {
    const self = context()
    if (!self) throw new CodedError('NotRunning', 'Cannot reach the store: the cluster is not running')
    return self.actor<StoreProtocol>(name)
  }

  const read = (name: string) => ref(name).call('readRevision', {}, { timeoutMs: statusTimeoutMs })

  /** All replicas, starting with the first of `candidates` that serves a read. */
  async function servingFirst(candidates = names): Promise<string[]> {
    const first = await Promise.any(candidates.map((name) => read(name).then(() => [name]))).catch(() => [])
    return [...new Set([...first, ...candidates, ...names])]
  }

  /** Tries the replicas in turn until one responds. An attempt that failed may have taken effect. */
  async function tryReplicas<T>(call: (name: string) => Promise<T>, candidates = names): Promise<T> {
    let last: unknown
    for (const name of await servingFirst(candidates))
      try {
        return await call(name)
      } catch (error) {
        if (!retryable.includes(codeOf(error) ?? '')) throw error
        last = error
      }
    throw last
  }

  async function examine(name: string): Promise<Examined> {
    const getStatus = () => ref(name).call('status', {}, { timeoutMs: statusTimeoutMs })
    const readFailure = read(name).then(() => undefined, messageOf)
    try {
      await getStatus()
      // Again, because the read may wait for an election.
      return { name, readFailure: await readFailure, found: await getStatus() }
    } catch (error) {
      return { name, error }
    }
  }

  async function status(): Promise<StoreStatus> {
    const results = await Promise.all(names.map(examine))
    const serving = results.filter(({ found, readFailure }) => found && !readFailure)
    const lists = serving.map(({ name }) => ref(name).call('members', {}, { timeoutMs: statusTimeoutMs }))
    const members = (await Promise.any(lists).catch(() => undefined))?.members
    const found = results.flatMap((one) => one.found ?? [])
    const leader = found.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0]
    const commitIndex = Math.max(0, ...found.map((one) => one.commitIndex))
    return {
      ...(leader ? { leader: leader.name } : {}),
      term: Math.max(0, ...found.map((one) => one.term)),
      commitIndex,
      revision: Math.max(0, ...found.map((one) => one.revision)),
      bytes: Math.max(0, ...found.map((one) => one.bytes)),
      replicas: results.map((one) => describeReplica(one, commitIndex, members)),
    }
  }

  return {
    status,
    members: async () => (await tryReplicas((name) => ref(name).call('members', {}))).members,
    async changeMember(action, name) {
      // Try the affected replica last: adding or removing it restarts it before it can respond.
      const others = names.filter((other) => other !== name)
      let isUnknown = false
      const attempt = (replica: string) =>
        ref(replica)
          .call('changeMember', { action, name })
          .catch((error: unknown) => {
            isUnknown ||= unknownOutcomes.includes(codeOf(error) ?? '')
            throw error
          })
      await tryReplicas(attempt, others).catch((cause: unknown) => {
        if (!isUnknown) throw cause
        // Even a refusal may be due to the earlier attempt.
        const message = `The request to ${action} "${name}" was interrupted, and its outcome is unknown. Check "troupe store members list"`
        throw new CodedError('NoLeader', message, { cause })
      })
    },
    async moveLeader(to) {
      const { members } = await tryReplicas((name) => ref(name).call('members', {}))
      const target = members.find(({ name }) => name === to)
      if (to !== undefined && target?.role !== 'voter')
        throw new CodedError(
          'InvalidRequest',
          `Cannot transfer leadership to "${to}": it is not a voting member; members: ${members.map(({ name }) => name).join(', ')}`,
        )
      let firstLeader = 0
      await tryReplicas(async (name) => {
        if (target) return ref(name).call('transferLeadership', { to: target.id })
        // A second transfer could move the leadership back. The read makes sure that this replica knows the current leader.
        await ref(name).call('readRevision', {})
        const { leader } = await ref(name).call('status', {})
        if (leader === 0) throw new CodedError('NoLeader', 'Cannot transfer leadership: no leader is known')
        firstLeader ||= leader
        return leader === firstLeader ? ref(name).call('transferLeadership', {}) : undefined
      })
      return (await status()).leader ?? ''
    },
    async *snapshot() {
      const [name = ''] = await servingFirst()
      yield* ref(name).stream('backup', {}, { credit: 8 })
    },
    async defragment() {
      await Promise.all(names.map((name) => ref(name).call('defragment', {})))
    },
  }
}
