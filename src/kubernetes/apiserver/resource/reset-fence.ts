/**
 * Keeps a write whose sender has given up or crashed from being applied after a cluster reset. Such a write can still be on its way to the
 * store's log, where the reset cannot see it.
 *
 * A reset therefore first writes the fence key, and each transaction of an API server requires that key to be unchanged. If that comparison
 * fails and the sender is still waiting, the sender reads the key's new revision and sends the transaction again. The reset waits for those
 * senders (write-gate.ts).
 */
import { resetFenceKey } from '../../../kernel/resets.js'
import type { StoreClient } from '../../../store/client.js'

export function withResetFence(store: StoreClient): StoreClient {
  let fencedAt = 0
  return {
    ...store,
    async txn(params, options) {
      for (;;) {
        const known = fencedAt
        const result = await store.txn(
          {
            ...params,
            compare: [...params.compare, { key: resetFenceKey, target: 'modRevision', is: '=', value: known }],
            failure: [...params.failure, { type: 'range', key: resetFenceKey }],
          },
          options,
        )
        const fence = result.results.at(-1)
        if (result.succeeded || fence?.type !== 'range') return result
        fencedAt = fence.items[0]?.modRevision ?? 0
        if (fencedAt === known) return { ...result, results: result.results.slice(0, -1) }
      }
    },
  }
}
