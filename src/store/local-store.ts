/** An in-memory store without replicas, Raft, a log or messages. It behaves like the real store as long as no fault is injected there. */
import type { StoreClient } from './client.js'
import { checkTxn } from './mvcc/check.js'
import { Keyspace } from './mvcc/keyspace.js'
import { applyTxn } from './mvcc/txn.js'
import { collect, cursorOf } from './mvcc/watch-hub.js'
import type { WatchItem, WatchParams } from './protocol.js'

export function createLocalStore(): StoreClient {
  const keyspace = new Keyspace()
  const waiting: (() => void)[] = []

  async function* watch(params: WatchParams, { signal }: { readonly signal?: AbortSignal } = {}): AsyncGenerator<WatchItem> {
    const cursor = cursorOf(keyspace, params)
    while (!signal?.aborted) {
      const item = collect(keyspace, cursor)
      if (item) yield item
      else await new Promise<void>((wake) => waiting.push(wake))
    }
  }

  return {
    watch,
    range: async (params) => keyspace.range(params, Number.POSITIVE_INFINITY),
    readRevision: async () => keyspace.revision,
    async txn(params) {
      checkTxn(params)
      const result = applyTxn(keyspace, params)
      for (const wake of waiting.splice(0)) wake()
      return result
    },
    async compact(revision) {
      keyspace.compact(revision)
      while (keyspace.trim());
    },
  }
}
