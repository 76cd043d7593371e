/**
 * Commits one write to the store at most once, as a compare-and-swap on the object's modRevision. If the response is lost, the store says by
 * the write's identity whether it was applied (store/sessions.ts), and it is sent again if not. The stored object cannot show that, because
 * another client may have written the same content. An external etcd knows no identities, so there the client gets a 504.
 *
 * Anything that must be atomic with the write (allocating addresses and node ports, checking that the namespace exists) joins the
 * transaction as additional compares and operations.
 */

import { assert } from '../../../base/assert.js'
import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import type { StoreClient } from '../../../store/client.js'
import type { Compare, KeyValue, Operation, TxnParams, TxnResult } from '../../../store/protocol.js'
import { isUnknown } from '../../../store/protocol.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, type GroupResource, serverTimeout, timeout } from '../../api/meta/status.js'
import type { ApiCall } from '../pipeline/request.js'
import type { ResourceCache } from '../watch-cache/resource-cache.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { registryPrefix } from './keys.js'
import { noSpace, tooManyObjects } from './no-space.js'
import type { Caller } from './read.js'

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

/** The store found the transaction invalid, which nearly always means too large. */
export class StoreRefusal extends ApiError {
  constructor(message: string) {
    super(500, '', message)
  }
}

/** How often a write is sent, if each attempt is lost on its way. */
const attemptsMax = 5

export interface Committer {
  /** Throws 504 if the outcome is unknown, and 500 ServerTimeout if the store is unavailable and the write was not applied. */
  commit(write: Write, caller?: Caller): Promise<Committed>
}

export function createCommitter({ store, watchCache }: { store: StoreClient; watchCache: WatchCache }): Committer {
  return {
    async commit(write, caller) {
      assert(write.value !== undefined || write.expected > 0, 'only an object that exists is deleted')
      assert(write.key.startsWith(write.resourceCache.storage, registryPrefix.length), "a write's key belongs to its resource")
      if (write.expected === 0 && watchCache.size >= limits.objectsMax && !write.resourceCache.get(write.key)) throw tooManyObjects()
      if (caller?.attempt) caller.attempt.isFinal = true
      for (let attempt = 1; ; attempt++) {
        try {
          assert(attempt <= attemptsMax, 'a write is sent a limited number of times')
          const result = await store.txn(transactionOf(write), { resolvesOutcome: true })
          if (!result.succeeded) return refusal(write, result)
          assert(result.revision > write.expected, 'a write gets a later revision than the object had')
          if (caller?.attempt) caller.attempt.committedRevision = result.revision
          return { type: 'done', revision: result.revision }
        } catch (error) {
          if (!(error instanceof CodedError)) throw error
          if (error.code !== 'NotApplied' || attempt === attemptsMax || caller?.signal.aborted) throw failure(write, error)
        }
      }
    },
  }
}

function transactionOf({ key, expected, value, compare, operations }: Write): TxnParams {
  return {
    compare: [{ key, target: 'modRevision', is: '=', value: expected }, ...compare],
    // The object comes last, so that the transaction's revision is its resourceVersion.
    success: [...operations, value === undefined ? { type: 'delete', key } : { type: 'put', key, value }],
    failure: [key, ...compare.map((one) => one.key)].map((read) => ({ type: 'range', key: read })),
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

function failure({ resource, action }: Write, error: CodedError): ApiError {
  if (isUnknown(error.code)) return timeout('request did not complete within the allotted timeout', 0)
  if (error.code === 'InvalidRequest') return new StoreRefusal(error.message)
  // The transaction does not even fit into a message to the store.
  if (error.code === 'BadMessage') return new StoreRefusal('etcdserver: request is too large')
  if (error.code === 'NoSpace') return noSpace()
  return serverTimeout(resource, action, 1)
}
