/** The store service's lease operations. Grants and revocations go through the log. Renewals and TTL queries go to the leader's lessor. */
import { sleep } from '../../base/clock.js'
import { CodedError, codeOf } from '../../base/errors.js'
import { integerId } from '../../base/ids.js'
import type { ActorRef, Context } from '../../kernel/context.js'
import { isOutcomeUnknown } from '../../kernel/protocol.js'
import { awaitLeader } from '../await-leader.js'
import type { ReplicaSettings } from '../config.js'
import type { LeaseGrant, LeaseTimes, StoreProtocol } from '../protocol.js'
import { noNode } from '../raft/types.js'
import type { Replica } from '../replica.js'
import { enforceQuota, type Guard, guarded, submit } from '../submit.js'
import { leaseNotFound } from './leases.js'

export interface LeaseOperations {
  leaseGrant(grant: LeaseGrant): Promise<{ readonly id: number; readonly ttl: number; readonly revision: number }>
  leaseRevoke(id: number, guard?: Guard): Promise<number>
  /** Renews a lease and returns its ttl. With `local`, a follower rejects with 'NotLeader' instead of forwarding. */
  leaseKeepAlive(id: number, local?: boolean): Promise<number>
  leaseTimeToLive(params: { readonly id: number; readonly keys?: boolean; readonly local?: boolean }): Promise<LeaseTimes>
  leases(): readonly number[]
  /** Returns a lease's keys from this replica's applied state. */
  leaseKeys(id: number): readonly string[]
}

/** The maximum lease ttl, in seconds (etcd's MaxLeaseTTL). */
const leaseTtlMax = 9_000_000_000

export function createLeaseOperations(context: Context, settings: ReplicaSettings, replica: Replica): LeaseOperations {
  const { electionTicks, tickMs, quotaBytes, noLeaderMs } = settings
  // A lease shorter than an election would expire on every leader change.
  const leaseTtlMin = Math.ceil((1.5 * electionTicks * tickMs) / 1000)
  const onLeader = createOnLeader(context, replica, noLeaderMs)
  return {
    async leaseGrant({ id: wanted, ttl }) {
      if (!Number.isSafeInteger(wanted) || wanted < 0 || !Number.isSafeInteger(ttl))
        throw new CodedError('InvalidRequest', 'a lease needs a non-negative id and a TTL in seconds')
      if (ttl > leaseTtlMax) throw new CodedError('InvalidRequest', 'etcdserver: too large lease TTL')
      await enforceQuota(replica, quotaBytes, 64)
      const grant = { id: wanted || integerId(context.ids), ttl: Math.max(ttl, leaseTtlMin) }
      const { revision } = await submit(replica, 'done', { type: 'leaseGrant', ...grant })
      return { ...grant, revision }
    },
    leaseRevoke: async (lease, guard) => (await submit(replica, 'done', guarded({ type: 'leaseEnd', id: lease }, guard))).revision,
    leaseKeepAlive: (lease, local = false) =>
      onLeader(
        local,
        () => replica.lessor.renew(lease),
        async (leader) => {
          const { ttl } = await leader.call('leaseKeepAlive', { id: lease, local: true })
          if (ttl < 0) throw leaseNotFound()
          return ttl
        },
      ),
    async leaseTimeToLive({ id: lease, keys = false, local = false }) {
      const times = await onLeader<LeaseTimes>(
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
      // Read the keys locally, because keys that are not valid UTF-8 cannot be sent from the leader's thread.
      await replica.readBarrier()
      return { ...times, keys: replica.keyspace.leaseKeys(lease) }
    },
    leases: () => replica.state.leases.all().map((lease) => lease.id),
    leaseKeys: (lease) => replica.keyspace.leaseKeys(lease),
  }
}

type OnLeader = <T>(local: boolean, here: () => T | Promise<T>, there: (leader: ActorRef<StoreProtocol>) => Promise<T>) => Promise<T>

/**
 * Returns a function that runs an operation on the leader: `here` if this replica leads, and otherwise `there`. It retries for up to
 * `noLeaderMs`, so the operation must be idempotent.
 */
function createOnLeader(context: Context, replica: Replica, noLeaderMs: number): OnLeader {
  return async (local, here, there) => {
    const end = context.clock.monotonic() + noLeaderMs
    for (;;) {
      if (replica.lessor.isPrimary) {
        // The caller may have seen more than this leader has applied, and the leader may have been deposed.
        await replica.readBarrier()
        try {
          if (replica.lessor.isPrimary) return await here()
        } catch (error) {
          if (codeOf(error) !== 'NotLeader') throw error
        }
      }
      if (local) throw new CodedError('NotLeader', 'Cannot serve the request: this replica is not the leader')
      const { leader } = replica
      const ref = leader === noNode ? undefined : replica.peer(leader)
      try {
        if (ref) return await awaitLeader(context.clock, replica, there(ref))
      } catch (error) {
        const code = codeOf(error)
        if (code !== 'NotLeader' && code !== 'ActorNotRunning' && code !== 'NoLeader' && !isOutcomeUnknown(code)) throw error
      }
      if (context.clock.monotonic() >= end) throw new CodedError('NoLeader', 'Cannot forward the request: no leader is known')
      await sleep(context.clock, 25)
    }
  }
}
