/** etcd's Lease service. The leader tracks expiry, whichever replica receives the request. */
import { bytesOfKey } from '../mvcc/key-order.js'
import type { ServiceApi } from './call.js'
import { EtcdError, etcdError, status, storeCode } from './errors.js'
import { submitChecked } from './kv.js'
import type { EtcdServer } from './server-context.js'

export function createLease(server: EtcdServer): ServiceApi<'etcdserverpb.Lease'> {
  const { store, access, header } = server
  const keysOf = (lease: number) => (store.auth.enabled ? store.leaseKeys(lease).map((key) => ({ key })) : [])
  return {
    async 'etcdserverpb.Lease/LeaseGrant'({ ID, TTL }) {
      if (ID < 0 || ID >= Number.MAX_SAFE_INTEGER)
        throw new EtcdError(status.invalidArgument, `Cannot grant a lease: its id must be from 0 to ${Number.MAX_SAFE_INTEGER - 1}`)
      const { id, ttl, revision } = await store.leaseGrant({ id: ID, ttl: TTL })
      return { header: header(revision), ID: id, TTL: ttl }
    },
    async 'etcdserverpb.Lease/LeaseRevoke'({ ID }, call) {
      if (ID <= 0) throw new EtcdError(status.notFound, 'etcdserver: requested lease not found')
      const check = () => access.check(call, [], keysOf(ID))
      return { header: header(await submitChecked(server, call, check, (guard) => store.leaseRevoke(ID, guard))) }
    },
    async 'etcdserverpb.Lease/LeaseKeepAlive'(requests, responses) {
      for await (const { ID } of requests) {
        const ttl = await store.leaseKeepAlive(ID).catch((error: unknown) => {
          // Report an unknown lease as TTL 0, and keep the stream open for the others.
          if (storeCode(error) === 'LeaseNotFound') return 0
          throw error
        })
        await responses.send({ header: header(), ID, TTL: ttl })
      }
    },
    async 'etcdserverpb.Lease/LeaseTimeToLive'({ ID, keys }, call) {
      if (keys) {
        await store.readBarrier()
        access.check(call, keysOf(ID), [])
      }
      const { ttl, grantedTtl, keys: attached } = await store.leaseTimeToLive({ id: ID, keys })
      return { header: header(), ID, TTL: ttl, grantedTTL: grantedTtl, keys: attached.map(bytesOfKey) }
    },
    async 'etcdserverpb.Lease/LeaseLeases'(_request, call) {
      if (call.requireLeader && store.leader === 0) throw etcdError('etcdserver: no leader')
      return { header: header(), leases: store.leases().map((ID) => ({ ID })) }
    },
  }
}
