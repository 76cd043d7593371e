/**
 * A minimal in-memory store for the scratch server. It supports transactions that compare modRevisions, and one watch of all keys. The real
 * store's code is not reused, because it belongs to another actor and the API server does not load it.
 */
import { assert } from '../../../base/assert.js'
import type { StoreClient } from '../../../store/client.js'
import type { KeyValue, Operation, OperationResult, Range, RangeResult, StoreEvent, WatchItem } from '../../../store/protocol.js'

export function createScratchStore(): StoreClient {
  const items = new Map<string, KeyValue>()
  const unwatched: StoreEvent[] = []
  let revision = 1
  let wake = (): void => {}

  function range({ key, end }: Range): RangeResult {
    const keys = end === undefined ? [key] : [...items.keys()].filter((one) => one >= key && (end === '\0' || one < end)).sort()
    const found = keys.flatMap((one) => items.get(one) ?? [])
    return { revision, items: found, more: false, count: found.length }
  }

  /** Each changed key gets its own revision. */
  function apply(operation: Operation): OperationResult {
    if (operation.type === 'range') return { type: 'range', ...range(operation) }
    if (operation.type === 'delete') {
      const deleted = range(operation).items
      for (const item of deleted) {
        items.delete(item.key)
        unwatched.push({ type: 'delete', item: { ...item, modRevision: ++revision } })
      }
      return { type: 'delete', deleted: deleted.length, previous: [] }
    }
    const { key, value } = operation
    const { createRevision = revision + 1, version = 0 } = items.get(key) ?? {}
    const item = { key, value, createRevision, modRevision: ++revision, version: version + 1, lease: 0 }
    items.set(key, item)
    unwatched.push({ type: 'put', item })
    return { type: 'put' }
  }

  return {
    range: async (params) => range(params),
    readRevision: async () => revision,
    compact: async () => {},
    async txn({ compare, success, failure }) {
      const succeeded = compare.every(({ key, target, is, value }) => {
        assert(target === 'modRevision' && is === '=', 'the API server only compares modRevisions for equality')
        return (items.get(key)?.modRevision ?? 0) === value
      })
      const results = (succeeded ? success : failure).map(apply)
      wake()
      return { succeeded, revision, results }
    },
    async *watch(): AsyncGenerator<WatchItem> {
      for (;;)
        if (unwatched.length > 0) yield { revision, events: unwatched.splice(0) }
        else await new Promise<void>((resolve) => (wake = resolve))
    },
  }
}
