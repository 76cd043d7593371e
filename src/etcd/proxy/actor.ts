/**
 * The behaviour of the actor that stands where the replicas would: it speaks the store's protocol and has an etcd somewhere else do the work.
 * It keeps nothing but the newest changes, so that its death costs nobody more than a broken call.
 */

import { CodedError, codeOf } from '../../base/errors.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { MemberStatus, OperationResult, ReplicaStatus, StoreProtocol, TxnParams } from '../../store/protocol.js'
import type { MethodName } from '../call.js'
import { createFeed } from './feed.js'
import type { EtcdLink, LinkTarget, RequestOf, ResponseOf } from './link.js'
import { refused, storeError } from './outcome.js'
import { createPager } from './pages.js'
import { createAnswers, createRequests } from './requests.js'
import { createRollbackDetector } from './rollback.js'
import { createWatches } from './watch.js'

export interface StoreProxyConfig extends LinkTarget {
  /** Before every key. Default ''. */
  readonly prefix?: string
}

export interface StoreProxyPorts {
  /** What it needs is loaded when it is called. Connects when something is asked. */
  openLink(target: LinkTarget): Promise<EtcdLink>
}

/** Asks etcd, and tells what came of it in the store's codes. */
type Ask = <M extends MethodName>(doing: 'read' | 'write', method: M, request: RequestOf<M>) => Promise<ResponseOf<M>>

export const storeProxyActor: Behaviour<StoreProtocol, StoreProxyConfig, StoreProxyPorts> = {
  role: 'store-proxy',
  async init(context, { prefix = '', ...target }, ports) {
    const link = await ports.openLink(target)
    const requests = createRequests(prefix)
    const answers = createAnswers(prefix)
    const ask: Ask = (doing, method, request) =>
      link.call(method, request).catch((error) => {
        throw storeError(error, doing)
      })
    const pager = createPager(context.clock, async (params) =>
      answers.range(await ask('read', 'etcdserverpb.KV/Range', requests.range(params))),
    )
    const rollback = createRollbackDetector((from, to) => {
      context.log.warn("etcd's revision went backwards; it was probably restored from a snapshot", { from, to })
      pager.clear()
      watches.expire(to)
      feed.close()
    })
    const now = async (): Promise<number> => {
      const { header } = await rollback.check(() => ask('read', 'etcdserverpb.KV/Range', { key: Uint8Array.of(0), count_only: true }))
      return header?.revision ?? 0
    }
    const feed = createFeed(context, link, answers, now)
    feed.listen((change) => change && rollback.saw(change.revision))
    const watches = createWatches(context, link, answers, feed, now)
    return {
      calls: {
        range: pager.read,
        async txn(params) {
          const doing = writes(params) ? 'write' : 'read'
          const send = () => ask(doing, 'etcdserverpb.KV/Txn', requests.txn(params))
          // A read-only transaction may be answered by a lagging member.
          return answers.txn(await (doing === 'write' ? rollback.check(send) : send()))
        },
        async readRevision(_params, { from }) {
          const revision = await now()
          // Who asks how far the store is wants its watches to get there.
          queueMicrotask(() => watches.progress(from.name, revision))
          return { revision }
        },
        async compact({ revision }) {
          const { header } = await ask('write', 'etcdserverpb.KV/Compact', { revision })
          return { revision: header?.revision ?? 0 }
        },
        ...leaseCalls(context, ask, (key) => key.slice(prefix.length)),
        async alarm({ action }) {
          if (action !== 'get') throw refused(`${action} an alarm`)
          return { alarms: await alarmsOf(ask) }
        },
        async hash({ revision = 0 }) {
          const { hash, compact_revision, header } = await ask('read', 'etcdserverpb.Maintenance/HashKV', { revision })
          const reached = header?.revision ?? 0
          return { hash, hashRevision: revision || reached, compactRevision: compact_revision, revision: reached }
        },
        status: () => statusOf(context, ask),
        async members() {
          const { members } = await ask('read', 'etcdserverpb.Cluster/MemberList', {})
          return {
            members: members.map(({ name, isLearner }, i): MemberStatus => ({ id: i + 1, name, role: isLearner ? 'learner' : 'voter' })),
          }
        },
        changeMember: () => {
          throw refused('change the members')
        },
        defragment: () => {
          throw refused('defragment')
        },
        transferLeadership: () => {
          throw refused('move the leader')
        },
      },
      casts: { raft: () => {} },
      streams: {
        watch: (params, stream, { from }) => watches.serve(params, stream, from.name),
        backup: async () => {
          throw refused('save a snapshot')
        },
        snapshot: async () => {
          throw refused('send a snapshot')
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

function leaseCalls({ random }: Context, ask: Ask, nameOf: (key: string) => string): LeaseCalls {
  const decoder = new TextDecoder()
  return {
    async leaseGrant({ id, ttl }) {
      // Ids that etcd chooses are too large for a number.
      const chosen = id || 1 + random.below(2 ** 31) * 2 ** 21 + random.below(2 ** 21)
      const { ID, TTL, header } = await ask('write', 'etcdserverpb.Lease/LeaseGrant', { ID: chosen, TTL: ttl })
      return { id: ID, ttl: TTL, revision: header?.revision ?? 0 }
    },
    async leaseRevoke({ id }) {
      const { header } = await ask('write', 'etcdserverpb.Lease/LeaseRevoke', { ID: id })
      return { revision: header?.revision ?? 0 }
    },
    async leaseKeepAlive({ id }) {
      const { TTL, header } = await ask('read', 'etcdserverpb.Lease/LeaseKeepAlive', { ID: id })
      return { ttl: TTL > 0 ? TTL : -1, revision: header?.revision ?? 0 }
    },
    async leaseTimeToLive({ id, keys = false }) {
      const found = await ask('read', 'etcdserverpb.Lease/LeaseTimeToLive', { ID: id, keys })
      return { id, ttl: found.TTL, grantedTtl: found.grantedTTL, keys: found.keys.map((key) => nameOf(decoder.decode(key))).sort() }
    },
    async leases() {
      const { leases } = await ask('read', 'etcdserverpb.Lease/LeaseLeases', {})
      return { ids: leases.map(({ ID }) => ID) }
    },
  }
}

async function alarmsOf(ask: Ask): Promise<ReplicaStatus['alarms']> {
  const { alarms } = await ask('read', 'etcdserverpb.Maintenance/Alarm', { action: 0 })
  return alarms.map(({ memberID, alarm }) => ({ member: memberID, type: alarm === 1 ? 'noSpace' : 'corrupt' }))
}

/** The whole etcd as if it were one replica, which leads when anybody does. */
async function statusOf({ self }: Context, ask: Ask): Promise<ReplicaStatus> {
  const all = { key: Uint8Array.of(0), range_end: Uint8Array.of(0), count_only: true }
  const [found, { count }, alarms] = await Promise.all([
    ask('read', 'etcdserverpb.Maintenance/Status', {}),
    ask('read', 'etcdserverpb.KV/Range', all).catch((error) => {
      if (codeOf(error) === 'AuthRefused') return { count: 0 }
      throw error
    }),
    alarmsOf(ask).catch(() => []),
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
