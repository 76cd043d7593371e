/** The Lock service: server-side locks, for clients without a concurrency library (etcd's v3lock). */
import { bytesOfKey, keyOfBytes } from '../mvcc/key-order.js'
import type { ServiceApi } from './call.js'
import { EtcdError, etcdError, status } from './errors.js'
import { write } from './kv.js'
import { enter, keyOfLease, leave, waitDeleted, withLease } from './queue.js'
import type { EtcdServer } from './server-context.js'

const nothing = new Uint8Array(0)

export function createLock(server: EtcdServer): ServiceApi<'v3lockpb.Lock'> {
  const { store, header } = server
  return {
    'v3lockpb.Lock/Lock': ({ name, lease }, call) =>
      withLease(server, lease, async (own) => {
        const prefix = `${keyOfBytes(name)}/`
        const key = keyOfLease(prefix, own)
        const { created } = await enter(server, call, { key, value: nothing, lease: own })
        try {
          await waitDeleted(server, call, prefix, created - 1)
          const { count, revision } = await store.range({ key })
          if (count === 0) throw new EtcdError(status.unknown, 'mutex: session is expired')
          return { header: header(revision), key: bytesOfKey(key) }
        } catch (error) {
          await leave(server, call, key)
          throw error
        }
      }),
    async 'v3lockpb.Lock/Unlock'({ key }, call) {
      if (key.length === 0) throw etcdError('etcdserver: key is not provided')
      const { revision } = await write(server, call, { compare: [], success: [{ type: 'delete', key: keyOfBytes(key) }], failure: [] })
      return { header: header(revision) }
    },
  }
}
