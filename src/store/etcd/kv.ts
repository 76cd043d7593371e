/** etcd's KV service. Translates Range, Put, DeleteRange, Txn and Compact to store requests, and the results back. */
import { keyOfBytes } from '../mvcc/key-order.js'
import type {
  NestedOperation,
  NestedResult,
  NestedTxn,
  NestedTxnResult,
  PutParams,
  Range,
  RangeCompare,
  RangeParams,
  RangeResult,
} from '../protocol.js'
import type { Guard } from '../service.js'
import type { EtcdCall, ServiceApi } from './call.js'
import type { Sent } from './codec.js'
import { EtcdError, etcdError, status, storeCode } from './errors.js'
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseHeader,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from './generated/messages.js'
import { type EtcdServer, keyValueOf, rangeOf } from './server-context.js'

const unbounded = Number.POSITIVE_INFINITY
/** Greater than any real revision, version or lease id. */
const beyondAll = Number.MAX_SAFE_INTEGER

export function createKv(server: EtcdServer): ServiceApi<'etcdserverpb.KV'> {
  const { store, access, header } = server
  return {
    async 'etcdserverpb.KV/Range'(request, call) {
      // Read as serializable, because the read barrier is awaited on the next line.
      const params = rangeParams(request, true)
      await awaitReadable(server, call, request.serializable)
      return retryOnAuthChange(call, () => {
        access.check(call, [params], [])
        return store.range(params, unbounded)
      }).then((result) => rangeResponse(header(result.revision), result))
    },
    async 'etcdserverpb.KV/Put'(request, call) {
      const put = putParams(request)
      const { revision, results } = await write(server, call, { compare: [], success: [{ type: 'put', ...put }], failure: [] })
      const [result] = results
      return {
        header: header(revision),
        ...(result?.type === 'put' && result.previous ? { prev_kv: keyValueOf(result.previous) } : {}),
      }
    },
    async 'etcdserverpb.KV/DeleteRange'(request, call) {
      const operation = deleteParams(request)
      const { revision, results } = await write(server, call, { compare: [], success: [operation], failure: [] })
      const [result] = results
      if (result?.type !== 'delete') return { header: header(revision) }
      return { header: header(revision), deleted: result.deleted, prev_kvs: result.previous.map(keyValueOf) }
    },
    async 'etcdserverpb.KV/Txn'(request, call) {
      const txn = txnParams(request)
      if (!isReadOnly(txn)) return txnResponse(header, await write(server, call, txn))
      await awaitReadable(server, call, isSerializable(txn))
      const result = await retryOnAuthChange(call, async () => {
        access.check(call, ...touched(txn))
        return store.read(txn, unbounded)
      })
      return txnResponse(header, result)
    },
    async 'etcdserverpb.KV/Compact'({ revision }) {
      if (revision < 1) throw new EtcdError(status.outOfRange, 'etcdserver: mvcc: required revision has been compacted')
      return { header: header(await store.compact(revision)) }
    },
  }
}

/** Waits until this replica may serve a read. A serializable read does not wait. */
async function awaitReadable({ store }: EtcdServer, { requireLeader }: EtcdCall, serializable: boolean): Promise<void> {
  if (requireLeader && store.leader === 0) throw new EtcdError(status.unavailable, 'etcdserver: no leader')
  if (!serializable) await store.readBarrier()
}

/** Runs `run`, retrying a few times if users or roles changed in the meantime. */
async function retryOnAuthChange<T>(call: EtcdCall, run: () => Promise<T>): Promise<T> {
  for (let left = 8; ; left--) {
    try {
      return await run()
    } catch (error) {
      const isOld = storeCode(error) === 'AuthRefused' && (error as Error).message === 'etcdserver: revision of auth store is old'
      if (!isOld || left === 0 || call.signal.aborted) throw error
    }
  }
}

/** Submits a write if `check` permits it. This replica may lag: the guard corrects a stale permission, and a barrier a stale refusal. */
export function submitChecked<T>(server: EtcdServer, call: EtcdCall, check: () => Guard, submit: (guard: Guard) => Promise<T>): Promise<T> {
  return retryOnAuthChange(call, () => {
    let guard: Guard
    try {
      guard = check()
    } catch {
      return server.store.readBarrier().then(check).then(submit)
    }
    return submit(guard)
  })
}

/** Authorizes a transaction and commits it through the log. */
export function write(server: EtcdServer, call: EtcdCall, txn: NestedTxn): Promise<NestedTxnResult> {
  if (call.requireLeader && server.store.leader === 0) throw new EtcdError(status.unavailable, 'etcdserver: no leader')
  const check = (): Guard => {
    // Skip collecting the ranges when authentication is disabled.
    if (!server.store.auth.enabled) return server.access.check(call, [], [])
    const [reads, writes] = touched(txn)
    // Attaching a key to a lease requires write access to the lease's other keys.
    const attached = leasesOf(txn).flatMap((lease) => server.store.leaseKeys(lease).map((key) => ({ key })))
    return server.access.check(call, reads, [...writes, ...attached])
  }
  return submitChecked(server, call, check, (guard) => server.store.txn(txn, guard))
}

/** Returns the ranges that a transaction may read and write, in either branch. */
function touched({ compare, success, failure }: NestedTxn): [Range[], Range[]] {
  const reads: Range[] = [...compare]
  const writes: Range[] = []
  for (const one of [...success, ...failure]) {
    if (one.type === 'range') reads.push(one)
    else if (one.type === 'txn') {
      const [innerReads, innerWrites] = touched(one)
      reads.push(...innerReads)
      writes.push(...innerWrites)
    } else {
      const range = one.type === 'put' ? { key: one.key } : one
      writes.push(range)
      if (one.previous) reads.push(range)
    }
  }
  return [reads, writes]
}

function leasesOf({ success, failure }: NestedTxn): number[] {
  return [...success, ...failure].flatMap((one) =>
    one.type === 'txn' ? leasesOf(one) : one.type === 'put' && one.lease ? [one.lease] : [],
  )
}

function isReadOnly({ success, failure }: NestedTxn): boolean {
  return [...success, ...failure].every((one) => one.type === 'range' || (one.type === 'txn' && isReadOnly(one)))
}

function isSerializable({ success, failure }: NestedTxn): boolean {
  const all = [...success, ...failure]
  return (
    all.length > 0 && all.every((one) => (one.type === 'range' ? one.serializable === true : one.type === 'txn' && isSerializable(one)))
  )
}

const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const

/** Negative limits and revisions count as zero, except that a negative upper bound matches nothing. */
function rangeParams(request: RangeRequest, serializable = request.serializable): RangeParams {
  if (request.key.length === 0) throw etcdError('etcdserver: key is not provided')
  const by = sortTargets[request.sort_target]
  if (!by || ![0, 1, 2].includes(request.sort_order)) throw etcdError('etcdserver: invalid sort option')
  const isSorted = by !== 'key' || request.sort_order === 2
  const impossible = request.max_mod_revision < 0 || request.max_create_revision < 0
  // One object literal, because object spread would cost more than the read.
  return {
    key: keyOfBytes(request.key),
    end: request.range_end.length === 0 ? undefined : keyOfBytes(request.range_end),
    revision: Math.max(0, request.revision),
    limit: Math.max(0, request.limit),
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    serializable,
    minModRevision: impossible ? beyondAll : Math.max(0, request.min_mod_revision),
    maxModRevision: Math.max(0, request.max_mod_revision),
    minCreateRevision: Math.max(0, request.min_create_revision),
    maxCreateRevision: Math.max(0, request.max_create_revision),
    sort: isSorted ? { by, descending: request.sort_order === 2 } : undefined,
  }
}

function putParams({ key, value, lease, prev_kv, ignore_value, ignore_lease }: PutRequest): PutParams {
  if (key.length === 0) throw etcdError('etcdserver: key is not provided')
  if (ignore_value && value.length > 0) throw etcdError('etcdserver: value is provided')
  if (ignore_lease && lease !== 0) throw etcdError('etcdserver: lease is provided')
  return {
    key: keyOfBytes(key),
    value,
    lease: lease < 0 ? beyondAll : lease,
    previous: prev_kv,
    ignoreValue: ignore_value,
    ignoreLease: ignore_lease,
  }
}

function deleteParams(request: DeleteRangeRequest): NestedOperation {
  if (request.key.length === 0) throw etcdError('etcdserver: key is not provided')
  const { key, end } = rangeOf(request)
  return { type: 'delete', key, end, previous: request.prev_kv }
}

function txnParams({ compare, success, failure }: TxnRequest): NestedTxn {
  return { compare: compare.map(compareOf), success: success.flatMap(operationOf), failure: failure.flatMap(operationOf) }
}

/** An empty operation is skipped, as in etcd. */
function operationOf({ request_range, request_put, request_delete_range, request_txn }: RequestOp): NestedOperation[] {
  if (request_range) return [{ type: 'range', ...rangeParams(request_range) }]
  if (request_put) return [{ type: 'put', ...putParams(request_put) }]
  if (request_delete_range) return [deleteParams(request_delete_range)]
  return request_txn ? [{ type: 'txn', ...txnParams(request_txn) }] : []
}

const relations = ['=', '>', '<', '!='] as const
const compareTargets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const

function compareOf(compare: Compare): RangeCompare {
  const { result, target, version, create_revision, mod_revision, value, lease } = compare
  if (compare.key.length === 0) throw etcdError('etcdserver: key is not provided')
  const is = relations[result]
  const name = compareTargets[target]
  if (!is || !name) throw new EtcdError(status.invalidArgument, 'etcdserver: invalid comparison')
  const { key, end } = rangeOf(compare)
  if (name === 'value') return { key, end, target: name, is, value }
  const number = [version, create_revision, mod_revision, 0, lease][target] ?? 0
  if (number >= 0) return { key, end, target: name, is, value: number }
  // Every value is greater than a negative number, so substitute a comparison that is always true or always false.
  return { key, end, target: name, is: is === '>' || is === '!=' ? '!=' : '=', value: beyondAll }
}

function rangeResponse(header: Sent<ResponseHeader>, { items, more, count }: RangeResult): Sent<RangeResponse> {
  return { header, kvs: items.map(keyValueOf), more, count }
}

function txnResponse(header: (revision: number) => Sent<ResponseHeader>, result: NestedTxnResult): Sent<TxnResponse> {
  const before = writes(result.results) ? result.revision - 1 : result.revision
  const seen = { before, after: result.revision, wrote: false }
  return { header: header(result.revision), succeeded: result.succeeded, responses: responses(result.results, seen) }
}

/** Whether these results include a change. */
function writes(results: readonly NestedResult[]): boolean {
  return results.some(
    (one) => one.type === 'put' || (one.type === 'delete' && one.deleted > 0) || (one.type === 'txn' && writes(one.results)),
  )
}

/**
 * As in etcd, an operation's header holds only a revision, which is the new one from the first write on. A nested transaction's header is
 * empty.
 */
function responses(
  results: readonly NestedResult[],
  seen: { readonly before: number; readonly after: number; wrote: boolean },
): Sent<ResponseOp>[] {
  return results.map((one): Sent<ResponseOp> => {
    if (one.type === 'txn') return { response_txn: { header: {}, succeeded: one.succeeded, responses: responses(one.results, seen) } }
    if (one.type === 'put' || (one.type === 'delete' && one.deleted > 0)) seen.wrote = true
    const header = { revision: seen.wrote ? seen.after : seen.before }
    if (one.type === 'put') return { response_put: { header, ...(one.previous ? { prev_kv: keyValueOf(one.previous) } : {}) } }
    if (one.type === 'delete') return { response_delete_range: { header, deleted: one.deleted, prev_kvs: one.previous.map(keyValueOf) } }
    return { response_range: rangeResponse({ revision: one.revision }, one) }
  })
}
