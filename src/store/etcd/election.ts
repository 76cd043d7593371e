/** The Election service: server-side leader election, for clients without a concurrency library (etcd's v3election). */
import { sameBytes } from '../../base/bytes.js'
import { bytesOfKey, keyOfBytes } from '../mvcc/key-order.js'
import type { KeyValue } from '../protocol.js'
import type { EtcdCall, ServiceApi } from './call.js'
import { EtcdError, status, storeCode } from './errors.js'
import type { LeaderKey } from './generated/messages.js'
import { write } from './kv.js'
import { below, changed, enter, first, keyOfLease, leave, waitDeleted, withLease } from './queue.js'
import { type EtcdServer, keyValueOf } from './server-context.js'

export function createElection(server: EtcdServer): ServiceApi<'v3electionpb.Election'> {
  const { header } = server

  /** Updates the leader's value. Fails if it is no longer the leader. */
  async function proclaim(call: EtcdCall, leader: LeaderKey, value: Uint8Array): Promise<number> {
    const key = keyOfBytes(leader.key)
    const { succeeded, revision } = await write(server, call, {
      compare: [{ key, target: 'createRevision', is: '=', value: leader.rev }],
      success: [{ type: 'put', key, value, lease: leader.lease }],
      failure: [],
    })
    if (!succeeded) throw new EtcdError(status.unknown, 'election: not leader')
    return revision
  }

  return {
    'v3electionpb.Election/Campaign': ({ name, lease, value }, call) =>
      withLease(server, lease, async (own) => {
        const prefix = `${keyOfBytes(name)}/`
        const key = keyOfLease(prefix, own)
        const { created, succeeded, value: before } = await enter(server, call, { key, value, lease: own })
        const leader = { name, key: bytesOfKey(key), rev: created, lease: own }
        try {
          if (!succeeded && !same(before, value)) await proclaim(call, leader, value)
          await waitDeleted(server, call, prefix, created - 1)
          return { header: header(), leader }
        } catch (error) {
          await leave(server, call, key)
          throw error
        }
      }),
    async 'v3electionpb.Election/Proclaim'({ leader, value }, call) {
      return { header: header(await proclaim(call, requireLeaderKey(leader), value)) }
    },
    async 'v3electionpb.Election/Leader'({ name }, call) {
      const { item, revision } = await first(server, call, `${keyOfBytes(name)}/`)
      if (!item) throw new EtcdError(status.unknown, 'election: no leader')
      return { header: header(revision), kv: keyValueOf(item) }
    },
    async 'v3electionpb.Election/Observe'({ name }, responses, call) {
      const send = (item: KeyValue, revision: number) => responses.send({ header: header(revision), kv: keyValueOf(item) })
      await observe(server, call, `${keyOfBytes(name)}/`, send)
    },
    async 'v3electionpb.Election/Resign'({ leader }, call) {
      const { key, rev } = requireLeaderKey(leader)
      const { revision } = await write(server, call, {
        compare: [{ key: keyOfBytes(key), target: 'createRevision', is: '=', value: rev }],
        success: [{ type: 'delete', key: keyOfBytes(key) }],
        failure: [],
      })
      return { header: header(revision) }
    },
  }
}

/** Streams each new leader and each value that it proclaims, until the caller disconnects. */
async function observe(
  server: EtcdServer,
  call: EtcdCall,
  prefix: string,
  send: (item: KeyValue, revision: number) => Promise<void>,
): Promise<void> {
  let lastSent: string | undefined
  while (!call.signal.aborted) {
    const { item, revision } = await first(server, call, prefix)
    const now = item && `${item.createRevision}/${item.modRevision}`
    if (item && now !== lastSent) await send(item, revision)
    lastSent = now
    try {
      await changed(server, call, below(prefix), revision + 1)
    } catch (error) {
      if (call.signal.aborted || storeCode(error) === 'NoLeader') return
      throw error
    }
  }
}

function requireLeaderKey(leader: LeaderKey | undefined): LeaderKey {
  if (!leader) throw new EtcdError(status.unknown, '"leader" field must be provided')
  return leader
}

function same(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a !== undefined && sameBytes(a, b)
}
