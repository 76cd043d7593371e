/**
 * The store proxy, which replaces the replicas when the cluster uses an external etcd. It implements StoreProtocol by forwarding to etcd.
 * It holds only a cache of recent changes, so a crash loses nothing but the calls in flight.
 */

import { CodedError, codeOf } from '../../../base/errors.js'
import { integerId } from '../../../base/ids.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import type { MemberStatus, OperationResult, ReplicaStatus, StoreProtocol, TxnParams } from '../../protocol.js'
import type { MethodName } from '../call.js'
import type { StoreProxyConfig } from './config.js'
import { createFeed } from './feed.js'
import type { EtcdLink, LinkTarget, RequestOf, ResponseOf } from './link.js'
import { storeError, unsupported } from './outcome.js'
import { createPager } from './pages.js'
import { createRequests, createResponses } from './requests.js'
import { createRollbackDetector } from './rollback.js'
import { Watches } from './watch.js'

export interface StoreProxyPorts {
  /** Loads the gRPC client on first use. The link connects on its first request. */
  openLink(target: LinkTarget): Promise<EtcdLink>
}

/** Calls etcd, and converts errors to the store's codes. */
type CallEtcd = <M extends MethodName>(access: 'read' | 'write', method: M, request: RequestOf<M>) => Promise<ResponseOf<M>>

export const storeProxyActor: Behaviour<StoreProtocol, StoreProxyConfig, StoreProxyPorts> = {
  role: 'store-proxy',
  async init(context, { prefix = '', ...target }, ports) {
    const link = await ports.openLink(target)
    const requests = createRequests(prefix)
    const responses = createResponses(prefix)
    const callEtcd: CallEtcd = (access, method, request) =>
      link.call(method, request).catch((error) => {
        throw storeError(error, access)
      })
    const pager = createPager(context.clock, async (params) =>
      responses.range(await callEtcd('read', 'etcdserverpb.KV/Range', requests.range(params))),
    )
    const rollback = createRollbackDetector((from, to) => {
      context.log.warn("etcd's revision went backwards; it was probably restored from a snapshot", { from, to })
      pager.clear()
      watches.expire(to)
      feed.close()
    })
    const currentRevision = async (): Promise<number> => {
      const { header } = await rollback.check(() => callEtcd('read', 'etcdserverpb.KV/Range', { key: Uint8Array.of(0), count_only: true }))
      return header?.revision ?? 0
    }
    const feed = createFeed(context, link, responses, currentRevision)
    feed.listen((change) => change && rollback.saw(change.revision))
    const watches = new Watches(context, link, responses, feed, currentRevision)
    return {
      calls: {
        range: pager.read,
        async txn(params) {
          const access = writes(params) ? 'write' : 'read'
          const send = () => callEtcd(access, 'etcdserverpb.KV/Txn', requests.txn(params))
          // A read-only transaction may be answered by a lagging member.
          return responses.txn(await (access === 'write' ? rollback.check(send) : send()))
        },
        openSession: () => ({ session: 0 }),
        resolveWrite: () => {
          throw unsupported('look up a write')
        },
        async readRevision(_params, { from }) {
          const revision = await currentRevision()
          // The caller will probably wait for its watches to reach this revision, so send them a progress notification.
          queueMicrotask(() => watches.progress(from.name, revision))
          return { revision }
        },
        async compact({ revision }) {
          const { header } = await callEtcd('write', 'etcdserverpb.KV/Compact', { revision })
          return { revision: header?.revision ?? 0 }
        },
        ...leaseCalls(context, callEtcd, (key) => key.slice(prefix.length)),
        async alarm({ action }) {
          if (action !== 'get') throw unsupported(`${action} an alarm`)
          return { alarms: await alarmsOf(callEtcd) }
        },
        async hash({ revision = 0 }) {
          const { hash, compact_revision, header } = await callEtcd('read', 'etcdserverpb.Maintenance/HashKV', { revision })
          const reached = header?.revision ?? 0
          return { hash, hashRevision: revision || reached, compactRevision: compact_revision, revision: reached }
        },
        status: () => statusOf(context, callEtcd),
        async members() {
          const { members } = await callEtcd('read', 'etcdserverpb.Cluster/MemberList', {})
          return {
            members: members.map(({ name, isLearner }, i): MemberStatus => ({ id: i + 1, name, role: isLearner ? 'learner' : 'voter' })),
          }
        },
        changeMember: () => {
          throw unsupported('change the members')
        },
        defragment: () => {
          throw unsupported('defragment')
        },
        transferLeadership: () => {
          throw unsupported('move the leader')
        },
      },
      casts: { raft: () => {} },
      streams: {
        watch: (params, stream, { from }) => watches.serve(params, stream, from.name),
        backup: async () => {
          throw unsupported('save a snapshot')
        },
        snapshot: async () => {
          throw unsupported('send a snapshot')
        },
      },
      terminate: () => link.close(),
      inspect: () => ({ endpoints: target.endpoints, watchers: watches.count, reached: feed.reached }),
    }
  },
}

const writes = ({ success, failure }: TxnParams): boolean =>
  [...success, ...failure].some(({ type }: { readonly type: OperationResult['type'] }) => type !== 'range')

type LeaseCalls = Pick<
  Required<Awaited<ReturnType<typeof storeProxyActor.init>>>['calls'],
  'leaseGrant' | 'leaseRevoke' | 'leaseKeepAlive' | 'leaseTimeToLive' | 'leases'
>

function leaseCalls({ ids }: Context, callEtcd: CallEtcd, nameOf: (key: string) => string): LeaseCalls {
  const decoder = new TextDecoder()
  return {
    async leaseGrant({ id, ttl }) {
      // Choose the id here, because etcd's own ids are too large for a JavaScript number.
      const chosen = id || integerId(ids)
      const { ID, TTL, header } = await callEtcd('write', 'etcdserverpb.Lease/LeaseGrant', { ID: chosen, TTL: ttl })
      return { id: ID, ttl: TTL, revision: header?.revision ?? 0 }
    },
    async leaseRevoke({ id }) {
      const { header } = await callEtcd('write', 'etcdserverpb.Lease/LeaseRevoke', { ID: id })
      return { revision: header?.revision ?? 0 }
    },
    async leaseKeepAlive({ id }) {
      const { TTL, header } = await callEtcd('read', 'etcdserverpb.Lease/LeaseKeepAlive', { ID: id })
      return { ttl: TTL > 0 ? TTL : -1, revision: header?.revision ?? 0 }
    },
    async leaseTimeToLive({ id, keys = false }) {
      const found = await callEtcd('read', 'etcdserverpb.Lease/LeaseTimeToLive', { ID: id, keys })
      return { id, ttl: found.TTL, grantedTtl: found.grantedTTL, keys: found.keys.map((key) => nameOf(decoder.decode(key))).sort() }
    },
    async leases() {
      const { leases } = await callEtcd('read', 'etcdserverpb.Lease/LeaseLeases', {})
      return { ids: leases.map(({ ID }) => ID) }
    },
  }
}

async function alarmsOf(callEtcd: CallEtcd): Promise<ReplicaStatus['alarms']> {
  const { alarms } = await callEtcd('read', 'etcdserverpb.Maintenance/Alarm', { action: 0 })
  return alarms.map(({ memberID, alarm }) => ({ member: memberID, type: alarm === 1 ? 'noSpace' : 'corrupt' }))
}

/** Reports the whole etcd cluster as one replica, which is the leader whenever etcd has one. */
async function statusOf({ self }: Context, callEtcd: CallEtcd): Promise<ReplicaStatus> {
  const all = { key: Uint8Array.of(0), range_end: Uint8Array.of(0), count_only: true }
  const [found, { count }, alarms] = await Promise.all([
    callEtcd('read', 'etcdserverpb.Maintenance/Status', {}),
    callEtcd('read', 'etcdserverpb.KV/Range', all).catch((error) => {
      if (codeOf(error) === 'AuthRefused') return { count: 0 }
      throw error
    }),
    alarmsOf(callEtcd).catch(() => []),
  ])
  if (!found.header) throw new CodedError('NoLeader', 'etcd: response has no header')
  const hasLeader = found.leader !== 0
  return {
    id: 1,
    name: self.name,
    role: hasLeader ? 'leader' : 'follower',
    term: found.raftTerm,
    leader: hasLeader ? 1 : 0,
    commitIndex: found.raftIndex,
    appliedIndex: found.raftAppliedIndex || found.raftIndex,
    lastIndex: found.raftIndex,
    revision: found.header.revision,
    compactRevision: 0,
    keys: count,
    hash: 0,
    bytes: found.dbSize,
    leases: 0,
    alarms,
  }
}
