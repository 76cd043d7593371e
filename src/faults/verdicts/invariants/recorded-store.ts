/** Wraps a store client to record its requests and responses, for check-store.ts. */
import { codeOf } from '../../../base/errors.js'
import type { StoreClient } from '../../../store/client.js'
import type { WatchItem } from '../../../store/protocol.js'
import type { HistoryRecorder } from '../history.js'
import { type RecordedEvent, recorded, type StoreInput, type StoreOutput, type StoreWatchRequest } from './store-history.js'

export type StoreRecorder = HistoryRecorder<StoreInput, StoreOutput, StoreWatchRequest, RecordedEvent>

/** The methods that are recorded. */
export type RecordedStore = Pick<StoreClient, 'range' | 'txn' | 'watch'>

/** The error codes that guarantee that the request had no effect. Any other error leaves the outcome unknown. */
const refusals = new Set(['NoLeader', 'InvalidRequest', 'Compacted', 'FutureRevision', 'ActorNotRunning', 'Overloaded'])

/**
 * Returns a wrapper that records under the name `client`. In a history, pending calls have an unknown outcome and pending watches are open.
 */
export function recordStore(store: RecordedStore, client: string, recorder: StoreRecorder): RecordedStore {
  return {
    async range(params, options) {
      const operation = recorder.called(client, { type: 'range', ...params })
      try {
        const result = await store.range(params, options)
        operation.ok({ type: 'range', ...recorded(result) })
        return result
      } catch (error) {
        // A failed read has no effect.
        operation.failed()
        throw error
      }
    },
    async txn(params, options) {
      const operation = recorder.called(client, { type: 'txn', ...recorded(params) })
      try {
        const result = await store.txn(params, options)
        operation.ok({ type: 'txn', ...recorded(result) })
        return result
      } catch (error) {
        if (refusals.has(codeOf(error) ?? '')) operation.failed()
        else operation.unknown()
        throw error
      }
    },
    async *watch(params, options): AsyncGenerator<WatchItem, void, void> {
      const { key, end, startRevision, previous } = params
      const watch = recorder.watching(client, {
        key,
        ...(end === undefined ? {} : { end }),
        ...(startRevision === undefined ? {} : { startRevision }),
        ...(previous === undefined ? {} : { previous }),
      })
      try {
        for await (const item of store.watch(params, options)) {
          watch.received({ revision: item.revision, events: item.events.map(recorded) })
          yield item
        }
        watch.closed()
      } catch (error) {
        watch.closed(codeOf(error) ?? 'Internal')
        throw error
      }
    },
  }
}
