/**
 * What can be said of a request before it is proposed, in etcd's words (server/etcdserver/api/v3rpc/key.go). All throw code
 * 'InvalidRequest'.
 */
import { CodedError } from '../../base/errors.js'
import { bounds } from '../bounds.js'
import type { NestedOperation, NestedTxn, PutParams, Range, RangeCompare, RangeParams } from '../protocol.js'
import { inRange, isWellFormed, type OrderRange, orderOf, orderRange } from './key-order.js'

/** Throws code 'InvalidRequest' unless the transaction is well formed. */
export function checkTxn(params: NestedTxn): void {
  checkShape(params, bounds.txnOperationsMax)
  // One operation alone writes nothing twice.
  for (const branch of [params.success, params.failure]) if (branch.length > 1 || branch[0]?.type === 'txn') checkWritesApart(branch)
  if (sizeOf(params) > bounds.requestBytesMax) throw invalid('etcdserver: request is too large')
}

/** Throws code 'InvalidRequest' unless the range is well formed. */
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

/** Throws code 'InvalidRequest' unless `key` and `end` are keys. */
export function checkKeys({ key, end }: Range): void {
  if (typeof key !== 'string' || (end !== undefined && typeof end !== 'string')) throw invalid('key and end must be strings')
  if (key === '') throw invalid('etcdserver: key is not provided')
  if (!isWellFormed(key)) throw invalid('key is not valid UTF-8')
  if (end !== undefined && !isWellFormed(end)) throw invalid('end is not valid UTF-8')
  if (key.length > bounds.keyBytesMax || (end?.length ?? 0) > bounds.keyBytesMax)
    throw invalid(`a key must be at most ${bounds.keyBytesMax} bytes`)
}

/** Operations and compares count for every level: what is left for the transactions in it is less (etcd checkTxnRequest). */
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

/** Throws code 'InvalidRequest' unless the put is well formed. */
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
 * A key is written once in a transaction: no two puts of it, no put under a deletion, in whatever branch; only the two branches of one inner
 * transaction may write the same, as one of them is taken (etcd checkIntervals). Returns what the branch writes.
 */
function checkWritesApart(operations: readonly NestedOperation[]): Writes {
  const puts = new Set<string>()
  const deletes: OrderRange[] = []
  const add = (key: string): void => {
    if (puts.has(key) || isDeleted(deletes, key)) throw invalid('etcdserver: duplicate key given in txn request')
    puts.add(key)
  }
  for (const one of operations) if (one.type === 'delete') deletes.push(orderRange(one))
  for (const one of operations) {
    if (one.type !== 'txn') continue
    const then = checkWritesApart(one.success)
    const otherwise = checkWritesApart(one.failure)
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

/** Bytes of a transaction, near enough for bounds and the quota. */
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
