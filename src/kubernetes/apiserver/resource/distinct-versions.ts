/**
 * A client resumes a watch from the resourceVersion of its last event, so two objects of one resource must never share a resourceVersion.
 * All of the API server's writes pass through this store client, which gives each key of a transaction its own revision. The transaction
 * stays atomic.
 *
 * Revisions can still be shared with an external etcd, in data from older versions, and after writes through the etcd API. watch.ts handles
 * those cases.
 */
import type { StoreClient } from '../../../store/client.js'
import type { Operation } from '../../../store/protocol.js'

export function withDistinctVersions<T extends StoreClient>(store: T): T {
  const txn: StoreClient['txn'] = (params, options) =>
    store.txn(mayWriteSeveral(params.success) || mayWriteSeveral(params.failure) ? { ...params, revisionPerKey: true } : params, options)
  return { ...store, txn }
}

function mayWriteSeveral(operations: readonly Operation[]): boolean {
  let keys = 0
  for (const one of operations) if (one.type !== 'range') keys += one.type === 'delete' && one.end !== undefined ? 2 : 1
  return keys > 1
}
