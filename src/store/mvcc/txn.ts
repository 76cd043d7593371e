/**
 * Applies compare/success/failure transactions to the keyspace, each as one revision (etcd's server/etcdserver/txn) unless it asks for one
 * per key. check.ts validates a request before it is proposed, so the log holds only well-formed ones. Conditions that depend on the state,
 * such as a compacted revision or a missing lease, are checked here before the first write.
 */
import { unreachable } from '../../base/assert.js'
import { CodedError } from '../../base/errors.js'
import { bounds } from '../bounds.js'
import type {
  KeyValue,
  NestedOperation,
  NestedResult,
  NestedTxn,
  NestedTxnResult,
  PutParams,
  RangeCompare,
  TxnParams,
  TxnResult,
} from '../protocol.js'
import type { Keyspace } from './keyspace.js'
import { compareBytes } from './selection.js'

export interface TxnRules {
  /** Whether a lease exists. If omitted, any lease is accepted. */
  readonly hasLease?: (id: number) => boolean
  /** The size limit of each range result, as in Keyspace.range. */
  readonly bytesMax?: number
}

/** The branch chosen by a transaction and by each of its nested transactions. */
interface Path {
  readonly succeeded: boolean
  readonly operations: readonly NestedOperation[]
  /** One for each nested transaction, in order. */
  readonly inner: readonly Path[]
}

/** Applies a validated transaction, or throws 'Compacted', 'FutureRevision', 'LeaseNotFound' or 'KeyNotFound' and changes nothing. */
export function applyTxn(keyspace: Keyspace, txn: TxnParams, rules?: TxnRules): TxnResult
export function applyTxn(keyspace: Keyspace, txn: NestedTxn, rules?: TxnRules): NestedTxnResult
export function applyTxn(keyspace: Keyspace, txn: NestedTxn, rules: TxnRules = {}): NestedTxnResult {
  const path = choosePath(keyspace, txn)
  // Check puts first, as etcd does. The order decides which of several errors is reported.
  checkPuts(keyspace, path, rules)
  checkRanges(keyspace, path)
  if (txn.revisionPerKey) keyspace.commitEachKey()
  const results = execute(keyspace, path, rules.bytesMax ?? bounds.rangeBytesMax)
  return { succeeded: path.succeeded, revision: keyspace.commit(), results }
}

/** Whether neither branch writes. */
export function isReadOnly({ success, failure }: NestedTxn): boolean {
  return [...success, ...failure].every((one) => one.type === 'range' || (one.type === 'txn' && isReadOnly(one)))
}

function choosePath(keyspace: Keyspace, { compare, success, failure }: NestedTxn): Path {
  const succeeded = compare.every((one) => holds(keyspace, one))
  const operations = succeeded ? success : failure
  return { succeeded, operations, inner: operations.flatMap((one) => (one.type === 'txn' ? [choosePath(keyspace, one)] : [])) }
}

function checkPuts(keyspace: Keyspace, { operations, inner }: Path, rules: TxnRules): void {
  let at = 0
  for (const one of operations) {
    if (one.type === 'put') checkPut(keyspace, one, rules)
    else if (one.type === 'txn') checkPuts(keyspace, inner[at++] as Path, rules)
  }
}

function checkPut(keyspace: Keyspace, { key, lease = 0, ignoreValue, ignoreLease }: PutParams, { hasLease }: TxnRules): void {
  if ((ignoreValue || ignoreLease) && !keyspace.get(key)) throw new CodedError('KeyNotFound', 'etcdserver: key not found')
  if (lease !== 0 && hasLease && !hasLease(lease)) throw new CodedError('LeaseNotFound', 'etcdserver: requested lease not found')
}

function checkRanges(keyspace: Keyspace, { operations, inner }: Path): void {
  let at = 0
  for (const one of operations) {
    const error = one.type === 'range' ? keyspace.readError(one.revision ?? 0) : undefined
    if (error) throw error
    if (one.type === 'txn') checkRanges(keyspace, inner[at++] as Path)
  }
}

function execute(keyspace: Keyspace, { operations, inner }: Path, bytesMax: number): NestedResult[] {
  let at = 0
  return operations.map((operation): NestedResult => {
    switch (operation.type) {
      case 'put':
        return putOne(keyspace, operation)
      case 'delete': {
        const deleted = keyspace.delete(operation)
        return { type: 'delete', deleted: deleted.length, previous: operation.previous ? deleted : [] }
      }
      case 'range':
        return { type: 'range', ...keyspace.range(operation, bytesMax) }
      case 'txn': {
        const path = inner[at++] as Path
        return { type: 'txn', succeeded: path.succeeded, revision: keyspace.revision, results: execute(keyspace, path, bytesMax) }
      }
      default:
        return unreachable(operation)
    }
  })
}

function putOne(keyspace: Keyspace, { key, value, lease = 0, previous: wanted, ignoreValue, ignoreLease }: PutParams): NestedResult {
  const before = ignoreValue || ignoreLease ? keyspace.get(key) : undefined
  const previous = keyspace.put(key, ignoreValue && before ? before.value : value, ignoreLease && before ? before.lease : lease)
  return wanted && previous ? { type: 'put', previous } : { type: 'put' }
}

function holds(keyspace: Keyspace, one: RangeCompare): boolean {
  if (one.end === undefined) return holdsOf(keyspace.get(one.key), one)
  const { items } = keyspace.range({ key: one.key, end: one.end }, Number.POSITIVE_INFINITY)
  return items.length === 0 ? holdsOf(undefined, one) : items.every((item) => holdsOf(item, one))
}

function holdsOf(item: KeyValue | undefined, { target, is, value }: RangeCompare): boolean {
  const order =
    target === 'value'
      ? // As in etcd, comparing the value of an absent key fails for every operator.
        item && compareBytes(item.value, value as Uint8Array)
      : Math.sign((item?.[target] ?? 0) - (value as number))
  if (order === undefined) return false
  switch (is) {
    case '=':
      return order === 0
    case '!=':
      return order !== 0
    case '<':
      return order < 0
    case '>':
      return order > 0
    default:
      return unreachable(is)
  }
}
