/**
 * Validates requests before they are proposed, with etcd's messages (server/etcdserver/api/v3rpc/key.go). Every check throws code
 * 'InvalidRequest'.
 */
import { CodedError } from '../../base/errors.js'
import { bounds } from '../bounds.js'
import type { NestedOperation, NestedTxn, PutParams, Range, RangeCompare, RangeParams } from '../protocol.js'
import { inRange, isWellFormed, type OrderRange, orderOf, orderRange } from './key-order.js'

export function checkTxn(params: NestedTxn): void {
  checkShape(params, bounds.txnOperationsMax)
  // A single operation cannot write a key twice, unless it is a nested transaction.
  for (const branch of [params.success, params.failure]) if (branch.length > 1 || branch[0]?.type === 'txn') checkDisjointWrites(branch)
  if (sizeOf(params) > bounds.requestBytesMax) throw invalid('etcdserver: request is too large')
}

export function checkRange(params: RangeParams): void {
  checkKeys(params)
  const { revision = 0, limit = 0 } = params
  if (!isCount(revision)) throw invalid(`revision must be a non-negative integer: "${revision}"`)
  if (!isCount(limit)) throw invalid(`limit must be a non-negative integer: "${limit}"`)
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0, sort } = params
  for (const one of [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision])
    if (!isCount(one)) throw invalid(`a revision must be a non-negative integer: "${one}"`)
  if (sort && !['key', 'version', 'createRevision', 'modRevision', 'value'].includes(sort.by))
    throw invalid('etcdserver: invalid sort option')
}

export function checkKeys({ key, end }: Range): void {
  if (typeof key !== 'string' || (end !== undefined && typeof end !== 'string')) throw invalid('key and end must be strings')
  if (key === '') throw invalid('etcdserver: key is not provided')
  if (!isWellFormed(key)) throw invalid('key is not valid UTF-8')
  if (end !== undefined && !isWellFormed(end)) throw invalid('end is not valid UTF-8')
  if (key.length > bounds.keyBytesMax || (end?.length ?? 0) > bounds.keyBytesMax)
    throw invalid(`a key must be at most ${bounds.keyBytesMax} bytes`)
}

/** Each nesting level uses up part of the operation limit, leaving less for its nested transactions (etcd's checkTxnRequest). */
function checkShape({ compare, success, failure }: NestedTxn, operationsMax: number): void {
  if (!Array.isArray(compare) || !Array.isArray(success) || !Array.isArray(failure))
    throw invalid('compare, success and failure must be lists')
  const count = Math.max(compare.length, success.length, failure.length)
  if (count > operationsMax) throw invalid('etcdserver: too many operations in txn request')
  for (const one of compare) checkCompare(one)
  for (const one of [...success, ...failure]) {
    if (one.type === 'txn') checkShape(one, operationsMax - count)
    else checkOperation(one)
  }
}

function checkCompare(one: RangeCompare): void {
  checkKeys(one)
  if (!['=', '!=', '<', '>'].includes(one.is)) throw invalid(`unknown comparison "${one.is}"`)
  if (one.target === 'value') {
    if (!(one.value instanceof Uint8Array)) throw invalid('a value must be compared with bytes')
  } else if (!['version', 'createRevision', 'modRevision', 'lease'].includes(one.target))
    throw invalid(`unknown comparison target "${one.target}"`)
  else if (!isCount(one.value)) throw invalid(`${one.target} must be compared with a non-negative integer`)
}

function checkOperation(operation: Exclude<NestedOperation, { type: 'txn' }>): void {
  switch (operation.type) {
    case 'put':
      return checkPut(operation)
    case 'delete':
      return checkKeys(operation)
    case 'range':
      return checkRange(operation)
    default:
      throw invalid(`unknown operation "${(operation as { type: unknown }).type}"`)
  }
}

function checkPut({ key, value, lease = 0, ignoreValue, ignoreLease }: PutParams): void {
  checkKeys({ key })
  if (!(value instanceof Uint8Array)) throw invalid('a value must be bytes')
  if (!isCount(lease)) throw invalid('a lease id must be a non-negative integer')
  if (ignoreValue && value.length > 0) throw invalid('etcdserver: value is provided')
  if (ignoreLease && lease !== 0) throw invalid('etcdserver: lease is provided')
}

interface Writes {
  readonly puts: Set<string>
  readonly deletes: OrderRange[]
}

/**
 * Checks that a branch writes each key at most once, at any depth: no two puts of a key, and no put inside a deleted range. The two
 * branches of a nested transaction may overlap, because only one runs (etcd's checkIntervals). Returns the branch's writes.
 */
function checkDisjointWrites(operations: readonly NestedOperation[]): Writes {
  const puts = new Set<string>()
  const deletes: OrderRange[] = []
  const add = (key: string): void => {
    if (puts.has(key) || isDeleted(deletes, key)) throw invalid('etcdserver: duplicate key given in txn request')
    puts.add(key)
  }
  for (const one of operations) if (one.type === 'delete') deletes.push(orderRange(one))
  for (const one of operations) {
    if (one.type !== 'txn') continue
    const then = checkDisjointWrites(one.success)
    const otherwise = checkDisjointWrites(one.failure)
    for (const key of then.puts) add(key)
    for (const key of otherwise.puts) {
      if (!then.puts.has(key)) add(key)
      else if (isDeleted(deletes, key)) throw invalid('etcdserver: duplicate key given in txn request')
    }
    deletes.push(...then.deletes, ...otherwise.deletes)
  }
  for (const one of operations) if (one.type === 'put') add(one.key)
  return { puts, deletes }
}

function isDeleted(deletes: readonly OrderRange[], key: string): boolean {
  if (deletes.length === 0) return false
  const order = orderOf(key)
  return deletes.some((range) => inRange(order, range))
}

/** Estimates a transaction's size in bytes, for limits and the quota. */
export function sizeOf({ compare, success, failure }: NestedTxn): number {
  let bytes = 0
  for (const one of compare) bytes += one.key.length + (one.value instanceof Uint8Array ? one.value.length : 8) + 8
  for (const operations of [success, failure])
    for (const one of operations) {
      if (one.type === 'txn') bytes += sizeOf(one)
      else bytes += one.key.length + (one.type === 'put' ? one.value.length : (one.end?.length ?? 0)) + 16
    }
  return bytes
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function invalid(message: string): CodedError {
  return new CodedError('InvalidRequest', message)
}
