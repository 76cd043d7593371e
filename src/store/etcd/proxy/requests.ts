/**
 * Translates store requests to etcd's, and etcd's responses back. It is the reverse of ../kv.ts. An optional key prefix is added and
 * removed here, so callers never see it.
 */

import { unreachable } from '../../../base/assert.js'
import { prefixEnd } from '../../client.js'
import { bytesOfKey, keyOfBytes } from '../../mvcc/key-order.js'
import { isSortedOrFiltered } from '../../mvcc/selection.js'
import type {
  Compare,
  KeyValue,
  Operation,
  OperationResult,
  Range,
  RangeParams,
  RangeResult,
  RangeSort,
  TxnParams,
  TxnResult,
} from '../../protocol.js'
import type { Sent } from '../codec.js'
import type {
  Compare as CompareMessage,
  KeyValue as KeyValueMessage,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../generated/messages.js'
import { firstPage } from './pages.js'

/** Keys fetched at once. With the largest values this is about 200 MB. */
const pageItemsMax = 128

const sortTargets: Readonly<Record<RangeSort['by'], number>> = { key: 0, version: 1, createRevision: 2, modRevision: 3, value: 4 }
const relations: Readonly<Record<Compare['is'], number>> = { '=': 0, '>': 1, '<': 2, '!=': 3 }

export interface Requests {
  range(params: RangeParams): Sent<RangeRequest>
  txn(params: TxnParams): Sent<TxnRequest>
}

export interface Responses {
  range(response: RangeResponse): RangeResult
  txn(response: TxnResponse): TxnResult
  /** Returns undefined for a key outside the prefix. */
  item(message: KeyValueMessage): KeyValue | undefined
}

export function createRequests(prefix: string): Requests {
  const keys = ({ key, end }: Range) => ({
    key: bytesOfKey(prefix + key),
    ...(end === undefined ? {} : { range_end: bytesOfKey(end !== '\0' ? prefix + end : prefixEnd(prefix)) }),
  })
  const range = (params: RangeParams): Sent<RangeRequest> => ({
    ...keys(params),
    limit: params.limit,
    revision: params.revision,
    serializable: params.serializable,
    keys_only: params.keysOnly,
    count_only: params.countOnly,
    min_mod_revision: params.minModRevision,
    max_mod_revision: params.maxModRevision,
    min_create_revision: params.minCreateRevision,
    max_create_revision: params.maxCreateRevision,
    ...(params.sort ? { sort_target: sortTargets[params.sort.by], sort_order: params.sort.descending ? 2 : 1 } : {}),
  })
  const compare = ({ key, target, is, value }: Compare): Sent<CompareMessage> => {
    const condition = { key: bytesOfKey(prefix + key), result: relations[is] }
    switch (target) {
      case 'version':
        return { ...condition, target: 0, version: value as number }
      case 'createRevision':
        return { ...condition, target: 1, create_revision: value as number }
      case 'modRevision':
        return { ...condition, target: 2, mod_revision: value as number }
      case 'value':
        return { ...condition, target: 3, value: value as Uint8Array }
      default:
        return unreachable(target)
    }
  }
  const operation = (one: Operation): Sent<RequestOp> => {
    switch (one.type) {
      case 'put':
        return {
          request_put: {
            key: bytesOfKey(prefix + one.key),
            value: one.value,
            lease: one.lease,
            prev_kv: one.previous,
            ignore_value: one.ignoreValue,
            ignore_lease: one.ignoreLease,
          },
        }
      case 'delete':
        return { request_delete_range: { ...keys(one), prev_kv: one.previous } }
      case 'range':
        return { request_range: range(one) }
      default:
        return unreachable(one)
    }
  }
  return {
    range: (params) =>
      params.end === undefined || params.countOnly || isSortedOrFiltered(params)
        ? range(params)
        : range({ ...params, limit: Math.min(params.limit || pageItemsMax, pageItemsMax) }),
    txn: ({ compare: compares, success, failure }) => ({
      compare: compares.map(compare),
      success: success.map(operation),
      failure: failure.map(operation),
    }),
  }
}

export function createResponses(prefix: string): Responses {
  const item = ({ key, value, ...message }: KeyValueMessage): KeyValue | undefined => {
    const whole = keyOfBytes(key)
    if (!whole.startsWith(prefix)) return undefined
    const { create_revision: createRevision, mod_revision: modRevision, version, lease } = message
    return { key: whole.slice(prefix.length), value, createRevision, modRevision, version, lease }
  }
  const items = (messages: readonly KeyValueMessage[]): KeyValue[] => messages.flatMap((message) => item(message) ?? [])
  const range = ({ header, kvs, more, count }: RangeResponse): RangeResult => ({
    revision: header?.revision ?? 0,
    items: items(kvs),
    more,
    count,
  })
  const result = ({ response_put, response_delete_range, response_range }: ResponseOp): OperationResult => {
    if (response_range) return { type: 'range', ...firstPage(range(response_range)) }
    if (response_delete_range)
      return { type: 'delete', deleted: response_delete_range.deleted, previous: items(response_delete_range.prev_kvs) }
    const previous = response_put?.prev_kv && item(response_put.prev_kv)
    return { type: 'put', ...(previous ? { previous } : {}) }
  }
  return {
    item,
    range,
    txn: ({ header, succeeded, responses }) => ({ succeeded, revision: header?.revision ?? 0, results: responses.map(result) }),
  }
}
