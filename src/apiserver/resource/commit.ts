/**
 * Commits one write to the store exactly once. A write is a compare-and-swap on the object's modRevision, so it cannot apply twice. If its
 * outcome is unknown, because the replica died or the leader changed, the watch cache's history shows whether it was applied, and it is
 * retried if not. The first attempt may still arrive later, so a failed retry is checked the same way.
 *
 * Anything that must be atomic with the write (allocating addresses and node ports, checking that the namespace exists) joins the
 * transaction as additional compares and operations.
 */

import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, type GroupResource, serverTimeout, timeout } from '../../api/meta/status.js'
import { CodedError } from '../../base/errors.js'
import { limits } from '../../base/limits.js'
import { isOutcomeUnknown } from '../../kernel/protocol.js'
import type { StoreClient } from '../../store/client.js'
import type { Compare, KeyValue, Operation, TxnResult } from '../../store/protocol.js'
import type { ApiCall } from '../pipeline/request.js'
import type { ResourceCache } from '../watch-cache/resource-cache.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { noSpace, tooManyObjects } from './no-space.js'
import { type Caller, freshnessTimeoutMs } from './read.js'

/** Additional compares and operations for a write's transaction. */
export interface Companions {
  readonly compare: readonly Compare[]
  readonly operations: readonly Operation[]
}
export const noCompanions: Companions = { compare: [], operations: [] }

/** A write as the history of causes sees it. `old` is absent for a creation, and `object` for a deletion. */
export interface Change {
  readonly call: ApiCall
  readonly kind: Kind
  readonly old?: KubeObject
  readonly object?: KubeObject | undefined
}

export interface Write extends Companions {
  readonly resource: GroupResource
  /** The verb, for error messages. */
  readonly action: string
  readonly resourceCache: ResourceCache
  readonly key: string
  /** The expected modRevision. 0 means that the key must not exist. */
  readonly expected: number
  /** The new value, or undefined to delete the key. */
  readonly value: Uint8Array | undefined
  readonly change?: Change
}

export type Committed =
  | { readonly type: 'done'; readonly revision: number }
  /** The object's modRevision was not the expected one. */
  | { readonly type: 'conflict'; readonly current: KeyValue | undefined }
  /** The object was unchanged, but the companion compares at these indexes failed. */
  | { readonly type: 'refused'; readonly failed: readonly number[] }

/** The number of attempts with an unknown outcome before the client gets a 504. */
const attemptsMax = 5

export interface Committer {
  /** Throws 504 if the outcome is unknown, and 500 ServerTimeout if the store is unavailable and the write was not applied. */
  commit(write: Write, caller?: Caller): Promise<Committed>
}

export function createCommitter({ store, watchCache }: { store: StoreClient; watchCache: WatchCache }): Committer {
  const attempt = async (write: Write): Promise<Committed> => {
    const guard: Compare = { key: write.key, target: 'modRevision', is: '=', value: write.expected }
    const operation: Operation =
      write.value === undefined ? { type: 'delete', key: write.key } : { type: 'put', key: write.key, value: write.value }
    const result = await store.txn({
      compare: [guard, ...write.compare],
      success: [operation, ...write.operations],
      failure: [write.key, ...write.compare.map(({ key }) => key)].map((key) => ({ type: 'range', key })),
    })
    return result.succeeded ? { type: 'done', revision: result.revision } : refusal(write, result)
  }

  /** Looks for a write with an unknown outcome in the watch history. Returns undefined if it has not been applied yet. */
  const findInHistory = async (write: Write, before: number): Promise<Committed | undefined> => {
    const revision = await store.readRevision()
    const events = (await watchCache.reached(revision, freshnessTimeoutMs)) ? write.resourceCache.eventsOf(write.key, before) : undefined
    if (!events) throw unknownOutcome()
    const text = write.value && new TextDecoder().decode(write.value)
    const mine = events.find(({ type, item, previous }) =>
      text === undefined ? type === 'DELETED' && previous?.revision === write.expected : type !== 'DELETED' && item.text === text,
    )
    return mine && { type: 'done', revision: mine.revision }
  }

  return {
    async commit(write, caller) {
      if (write.expected === 0 && watchCache.size >= limits.objectsMax && !write.resourceCache.get(write.key)) throw tooManyObjects()
      const before = watchCache.revision
      for (let i = 0; ; i++) {
        let refused: Committed | CodedError | undefined
        try {
          const result = await attempt(write)
          if (i === 0 || result.type === 'done') return result
          refused = result
        } catch (error) {
          if (!(error instanceof CodedError)) throw error
          if (!isOutcomeUnknown(error.code) && error.code !== 'LeaderChanged') {
            if (i === 0) throw failure(write, error)
            refused = error
          }
        }
        let settled: Committed | undefined
        try {
          settled = await findInHistory(write, before)
        } catch (error) {
          throw error instanceof CodedError ? unknownOutcome() : error
        }
        if (settled) return settled
        // Only another writer's change rules out the earlier attempts.
        if (refused && 'type' in refused && refused.type === 'conflict') return refused
        if (refused || i + 1 >= attemptsMax || caller?.signal.aborted) throw unknownOutcome()
      }
    },
  }
}

function refusal(write: Write, { results }: TxnResult): Committed {
  const found = results.map((result) => (result.type === 'range' ? result.items[0] : undefined))
  const current = found[0]
  if ((current?.modRevision ?? 0) !== write.expected) return { type: 'conflict', current }
  return { type: 'refused', failed: write.compare.flatMap((compare, i) => (holds(compare, found[i + 1]) ? [] : [i])) }
}

function holds({ target, is, value }: Compare, item: KeyValue | undefined): boolean {
  if (target === 'value' || typeof value !== 'number') return true
  const actual = item?.[target] ?? 0
  switch (is) {
    case '=':
      return actual === value
    case '!=':
      return actual !== value
    case '<':
      return actual < value
    case '>':
      return actual > value
  }
}

function unknownOutcome(): ApiError {
  return timeout('request did not complete within the allotted timeout', 0)
}

function failure({ resource, action }: Write, error: CodedError): ApiError {
  if (error.code === 'InvalidRequest') return new ApiError(500, '', `etcdserver: ${error.message}`)
  if (error.code === 'NoSpace') return noSpace()
  return serverTimeout(resource, action, 1)
}
