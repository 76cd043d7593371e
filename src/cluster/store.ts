/**
 * The store of a running cluster as its operator sees it: how each replica is, who the members are, who leads, copies of all it holds. It asks the
 * replicas themselves, past the API server.
 */
import { CodedError, codeOf, messageOf } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import type { MemberStatus, ReplicaStatus, StoreProtocol } from '../store/protocol.js'

/** One replica, and how far it is behind. */
export interface StoreReplica {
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
  /** The name of the replica that leads. */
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
/** Entries behind the commit index that are no sign of trouble. */
const lagMax = 1_000
/** Failures of the replica that was asked, not of what it was asked for. */
const passedOn: readonly string[] = ['NoLeader', 'ActorNotRunning', 'ActorDown']

export function createClusterStore(context: () => Context | undefined, names: readonly string[]): ClusterStore {
  const ref = (name: string) => {
    const self = context()
    if (!self) throw new CodedError('NotRunning', 'Cannot reach the store: the cluster is not running')
    return self.actor<StoreProtocol>(name)
  }

  /** Asks one after the other until one answers. Whatever is asked may be asked twice: the second time it is there, or refused. */
  async function anybody<T>(ask: (name: string) => Promise<T>, order = names): Promise<T> {
    let last: unknown
    for (const name of order)
      try {
        return await ask(name)
      } catch (error) {
        if (!passedOn.includes(codeOf(error) ?? '')) throw error
        last = error
      }
    throw last
  }

  async function status(): Promise<StoreStatus> {
    const asked = await Promise.all(
      names.map((name) =>
        ref(name)
          .call('status', {}, { timeoutMs: statusTimeoutMs })
          .then(
            (found) => ({ name, found, error: undefined }),
            (error: unknown) => ({ name, found: undefined, error }),
          ),
      ),
    )
    const members = await anybody((name) => ref(name).call('members', {}, { timeoutMs: statusTimeoutMs })).catch(() => undefined)
    const healthOf = ({ id, leader }: ReplicaStatus, lag: number): StoreReplica['health'] => {
      if (members?.members.every((member) => member.id !== id)) return 'removed'
      return leader === 0 ? 'no leader' : lag > lagMax ? 'behind' : 'healthy'
    }
    const found = asked.flatMap((one) => one.found ?? [])
    const leader = found.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0]
    const commitIndex = Math.max(0, ...found.map((one) => one.commitIndex))
    return {
      ...(leader ? { leader: leader.name } : {}),
      term: Math.max(0, ...found.map((one) => one.term)),
      commitIndex,
      revision: Math.max(0, ...found.map((one) => one.revision)),
      bytes: Math.max(0, ...found.map((one) => one.bytes)),
      replicas: asked.map(({ name, found: one, error }) => {
        if (!one) return { name, health: codeOf(error) === 'NoLeader' ? 'joining' : 'down', message: messageOf(error) }
        const lag = commitIndex - one.appliedIndex
        return { name, health: healthOf(one, lag), lag, status: one }
      }),
    }
  }

  return {
    status,
    members: async () => (await anybody((name) => ref(name).call('members', {}))).members,
    async changeMember(action, name) {
      // The replica itself comes last: taken out or in, it starts anew, and dies before it has answered.
      const order = [...names].sort((a, b) => Number(a === name) - Number(b === name))
      await anybody((asked) => ref(asked).call('changeMember', { action, name }), order)
    },
    async moveLeader(to) {
      const { members } = await anybody((name) => ref(name).call('members', {}))
      const target = members.find(({ name }) => name === to)
      if (to !== undefined && target?.role !== 'voter')
        throw new CodedError(
          'InvalidRequest',
          `Cannot transfer leadership to "${to}": it is not a voting member; members: ${members.map(({ name }) => name).join(', ')}`,
        )
      await anybody((name) => ref(name).call('transferLeadership', target ? { to: target.id } : {}))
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
