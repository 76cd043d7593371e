/**
 * The wait queue behind locks and elections (etcd's client/v3/concurrency). A contender creates a key under the name, attached to a lease,
 * and waits until all older keys are gone. Turns follow creation order.
 */
import type { KeyValue } from '../protocol.js'
import type { EtcdCall } from './call.js'
import { EtcdError, status, storeCode, toEtcdError } from './errors.js'
import { write } from './kv.js'
import type { EtcdServer } from './server-context.js'

/** The ttl of the lease granted to a caller that supplies none. */
const ownLeaseSeconds = 60

/** Returns the range of all keys with this prefix. The prefix ends in '/', and the next byte is '0'. */
export function below(prefix: string): { readonly key: string; readonly end: string } {
  return { key: prefix, end: `${prefix.slice(0, -1)}0` }
}

/** Calls `run` with the caller's lease. If that is 0, grants a lease and keeps it alive until `run` finishes. */
export async function withLease<T>({ store, context }: EtcdServer, lease: number, run: (lease: number) => Promise<T>): Promise<T> {
  if (lease !== 0) return run(lease)
  const { id } = await store.leaseGrant({ id: 0, ttl: ownLeaseSeconds })
  const timer = context.clock.every((ownLeaseSeconds * 1000) / 3, () => void store.leaseKeepAlive(id).catch(() => {}))
  try {
    return await run(id)
  } finally {
    timer.cancel()
  }
}

/** Creates a queue key unless it exists. Returns its creation revision and current value. */
export async function enter(server: EtcdServer, call: EtcdCall, { key, value, lease }: { key: string; value: Uint8Array; lease: number }) {
  const { revision, succeeded, results } = await write(server, call, {
    compare: [{ key, target: 'createRevision', is: '=', value: 0 }],
    success: [{ type: 'put', key, value, lease }],
    failure: [{ type: 'range', key }],
  }).catch((error: unknown) => {
    // etcd implements this service through its own client, and loses the status on the way.
    throw storeCode(error) === 'LeaseNotFound' ? new EtcdError(status.unknown, toEtcdError(error).message) : error
  })
  const [found] = results
  const created = !succeeded && found?.type === 'range' ? (found.items[0]?.createRevision ?? revision) : revision
  return { created, succeeded, value: !succeeded && found?.type === 'range' ? found.items[0]?.value : value }
}

/** Returns the oldest key in the queue. */
export async function first(server: EtcdServer, call: EtcdCall, prefix: string): Promise<{ item: KeyValue | undefined; revision: number }> {
  const params = { ...below(prefix), sort: { by: 'createRevision' }, limit: 1 } as const
  server.access.check(call, [params], [])
  const { items, revision } = await server.store.range(params)
  return { item: items[0], revision }
}

/** Waits until all keys under the prefix that were created at or before `createRevision` are deleted. Rejects if the caller disconnects. */
export async function waitDeleted(server: EtcdServer, call: EtcdCall, prefix: string, createRevision: number): Promise<void> {
  for (;;) {
    const params = {
      ...below(prefix),
      sort: { by: 'createRevision', descending: true },
      maxCreateRevision: createRevision,
      limit: 1,
    } as const
    server.access.check(call, [params], [])
    const { items, revision } = await server.store.range(params)
    const [last] = items
    if (!last) return
    await changed(server, call, last.key, revision + 1, 'delete')
  }
}

/** Waits for a change to a key or range at or after revision `start`, and returns that revision. */
export function changed(
  server: EtcdServer,
  { signal }: EtcdCall,
  range: string | { readonly key: string; readonly end: string },
  start: number,
  only?: 'delete',
): Promise<number> {
  return new Promise((resolve, reject) => {
    let end: () => void = () => {}
    const cancelled = (): void => {
      reject(new EtcdError(status.cancelled, 'context canceled'))
      end()
    }
    if (signal.aborted) return cancelled()
    signal.addEventListener('abort', cancelled, { once: true })
    const settle = (): void => {
      signal.removeEventListener('abort', cancelled)
      end()
    }
    const stream = {
      closed: new Promise<Record<string, never>>((close) => {
        end = () => close({})
      }),
      send: async ({ events, revision }: { readonly events: readonly unknown[]; readonly revision: number }): Promise<void> => {
        if (events.length === 0) return
        settle()
        resolve(revision)
      },
      trySend: () => true,
      close: () => {},
    }
    const params = typeof range === 'string' ? { key: range } : range
    server.store
      .watch({ ...params, startRevision: start, ...(only ? { without: ['put'] as const } : {}) }, stream, 'etcd-queue')
      .catch((error: unknown) => {
        settle()
        // The change may have been compacted, so let the caller check again.
        if ((error as { code?: string }).code === 'Compacted') resolve(start)
        else reject(error)
      })
  })
}

/** Deletes a queue key, even if the caller has disconnected. Errors are ignored. */
export async function leave(server: EtcdServer, call: EtcdCall, key: string): Promise<void> {
  await write(server, call, { compare: [], success: [{ type: 'delete', key }], failure: [] }).catch(() => {})
}

/** Returns the queue key for a lease. */
export const keyOfLease = (prefix: string, lease: number): string => `${prefix}${lease.toString(16)}`
