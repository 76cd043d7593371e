/** cluster.store: replica status, membership, leadership and snapshots. It calls the replicas directly, not through the API server. */
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { MemberStatus, ReplicaStatus, StoreProtocol } from '../../store/protocol.js'

/** One replica, and how far it is behind. */
interface StoreReplica {
  readonly name: string
  /** 'removed': removed on request; 'joining': it lost its data and is waiting to rejoin; 'down': it does not respond. */
  readonly health: 'healthy' | 'behind' | 'no leader' | 'joining' | 'removed' | 'down'
  /** Number of committed log entries that it has not applied. */
  readonly lag?: number
  readonly status?: ReplicaStatus
  /** Why it is not healthy. */
  readonly message?: string
}

export interface StoreStatus {
  /** The leader's name. */
  readonly leader?: string
  readonly term: number
  readonly commitIndex: number
  readonly revision: number
  /** Bytes of keys and values. */
  readonly bytes: number
  readonly replicas: readonly StoreReplica[]
}

export interface ClusterStore {
  status(): Promise<StoreStatus>
  /** Rejects with 'NoLeader'. */
  members(): Promise<readonly MemberStatus[]>
  /** Rejects with 'MemberRefused' and 'NoLeader'. */
  changeMember(action: 'add' | 'remove' | 'promote', name: string): Promise<void>
  /** Transfers leadership to the named replica, or chooses one. Resolves to the new leader. Rejects with 'InvalidRequest' and 'NoLeader'. */
  moveLeader(to?: string): Promise<string>
  /** Streams a snapshot file that contains every acknowledged write (docs/guides/backup.md). */
  snapshot(): AsyncIterable<Uint8Array>
  /** Reclaims disk space from the write-ahead logs. */
  defragment(): Promise<void>
}

const statusTimeoutMs = 2_000
/** A replica that lags by more entries than this is reported as 'behind'. */
const lagMax = 1_000
/** Errors after which another replica is tried. */
const retryable: readonly string[] = ['NoLeader', 'ActorNotRunning', 'ActorDown']

export function createClusterStore(context: () => Context | undefined, names: readonly string[]): ClusterStore {
  const ref = (name: string) => {
    const self = context()
    if (!self) throw new CodedError('NotRunning', 'Cannot reach the store: the cluster is not running')
    return self.actor<StoreProtocol>(name)
  }

  /** Tries the replicas in order until one responds. Retrying is safe: a repeated request is either already applied or refused. */
  async function tryReplicas<T>(call: (name: string) => Promise<T>, order = names): Promise<T> {
    let last: unknown
    for (const name of order)
      try {
        return await call(name)
      } catch (error) {
        if (!retryable.includes(codeOf(error) ?? '')) throw error
        last = error
      }
    throw last
  }

  async function status(): Promise<StoreStatus> {
    const results = await Promise.all(
      names.map((name) =>
        ref(name)
          .call('status', {}, { timeoutMs: statusTimeoutMs })
          .then(
            (found) => ({ name, found, error: undefined }),
            (error: unknown) => ({ name, found: undefined, error }),
          ),
      ),
    )
    const members = await tryReplicas((name) => ref(name).call('members', {}, { timeoutMs: statusTimeoutMs })).catch(() => undefined)
    const healthOf = ({ id, leader }: ReplicaStatus, lag: number): StoreReplica['health'] => {
      if (members?.members.every((member) => member.id !== id)) return 'removed'
      return leader === 0 ? 'no leader' : lag > lagMax ? 'behind' : 'healthy'
    }
    const found = results.flatMap((one) => one.found ?? [])
    const leader = found.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0]
    const commitIndex = Math.max(0, ...found.map((one) => one.commitIndex))
    return {
      ...(leader ? { leader: leader.name } : {}),
      term: Math.max(0, ...found.map((one) => one.term)),
      commitIndex,
      revision: Math.max(0, ...found.map((one) => one.revision)),
      bytes: Math.max(0, ...found.map((one) => one.bytes)),
      replicas: results.map(({ name, found: one, error }) => {
        if (!one) return { name, health: codeOf(error) === 'NoLeader' ? 'joining' : 'down', message: messageOf(error) }
        const lag = commitIndex - one.appliedIndex
        return { name, health: healthOf(one, lag), lag, status: one }
      }),
    }
  }

  return {
    status,
    members: async () => (await tryReplicas((name) => ref(name).call('members', {}))).members,
    async changeMember(action, name) {
      // Try the affected replica last: adding or removing it restarts it before it can respond.
      const order = [...names].sort((a, b) => Number(a === name) - Number(b === name))
      await tryReplicas((replica) => ref(replica).call('changeMember', { action, name }), order)
    },
    async moveLeader(to) {
      const { members } = await tryReplicas((name) => ref(name).call('members', {}))
      const target = members.find(({ name }) => name === to)
      if (to !== undefined && target?.role !== 'voter')
        throw new CodedError(
          'InvalidRequest',
          `Cannot transfer leadership to "${to}": it is not a voting member; members: ${members.map(({ name }) => name).join(', ')}`,
        )
      await tryReplicas((name) => ref(name).call('transferLeadership', target ? { to: target.id } : {}))
      return (await status()).leader ?? ''
    },
    async *snapshot() {
      const { replicas } = await status()
      const name = replicas.find(({ health }) => health === 'healthy')?.name ?? names[0] ?? ''
      yield* ref(name).stream('backup', {}, { credit: 8 })
    },
    async defragment() {
      await Promise.all(names.map((name) => ref(name).call('defragment', {})))
    },
  }
}
