/** Reads and writes the API server's keys directly in the store, where no finalizer, webhook or policy applies. */

import { defined } from '../../../base/assert.js'
import { latin1, sameBytes } from '../../../base/bytes.js'
import { type Clock, sleep } from '../../../base/clock.js'
import { codeOf } from '../../../base/errors.js'
import type { ActorRef, CallOptions, Context } from '../../../kernel/context.js'
import { isOutcomeUnknown } from '../../../kernel/protocol.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import type { Compare, KeyValue, Operation, RangeParams, StoreProtocol, TxnParams, TxnResult } from '../../../store/protocol.js'
import type { Unstructured } from './kinds.js'

/** In order of key. */
export type Snapshot = Map<string, KeyValue>

export const prefixes = {
  nodes: '/registry/minions/',
  nodeLeases: '/registry/leases/kube-node-lease/',
  csiNodes: '/registry/csinodes/',
  pods: '/registry/pods/',
  events: '/registry/events/',
  endpoints: '/registry/services/endpoints/',
  endpointSlices: '/registry/endpointslices/',
  autoscalers: '/registry/horizontalpodautoscalers/',
  apiServices: '/registry/apiregistration.k8s.io/apiservices/',
} as const

/** etcd's default limits are 128 operations and 1.5 MiB. One operation is kept for the fence. */
const txnOperationsMax = 127
const txnBytesMax = 1024 * 1024
const pageKeys = 2_000
/** The shorter timeout applies while there is a replica that has not been tried. */
const failoverMs = 2_500
const callTimeoutMs = 10_000
const retryMs = 25
const retried = ['NoLeader', 'LeaderChanged', 'ActorNotRunning', 'Overloaded']
const encoder = new TextEncoder()
const decoder = new TextDecoder()
const fence = { type: 'put', key: '/troupe/reset-fence', value: new Uint8Array() } as const

/** `bytes` counts the values that the operation writes and replaces, which watchers receive in one message. */
export interface Write {
  readonly operation: Operation
  readonly bytes: number
  /** The keys in the range of a deletion. */
  readonly deleted?: string[]
}

type Request<T> = (replica: ActorRef<StoreProtocol>, options: CallOptions) => Promise<T>

interface Connection {
  readonly context: Context
  readonly clock: Clock
}

export class Keyspace {
  readonly #connection: Connection
  readonly #replicas: readonly string[]
  #turn = 0
  /** The revision of the last write. */
  #revision = 0
  #needsFence = false
  /** The last read. It has every key that has not changed since, so the next read fetches only the others. */
  #known: { readonly revision: number; readonly snapshot: Snapshot } | undefined

  constructor(connection: Connection, replicas: readonly string[]) {
    this.#connection = connection
    this.#replicas = replicas
  }

  /** All keys, at one revision: `at`, or else the latest. */
  async read(signal: AbortSignal, at = 0): Promise<{ revision: number; snapshot: Snapshot }> {
    const known = this.#known ?? { revision: 0, snapshot: new Map<string, KeyValue>() }
    const { revision, count, items } = await this.#range({ revision: at, minModRevision: known.revision && known.revision + 1 }, signal)
    if (revision < known.revision) {
      this.#known = undefined
      return this.read(signal, at)
    }
    let snapshot: Snapshot = new Map(known.snapshot)
    // A value keeps its whole response in memory, so it is copied. The first read needs no copies, because reset() keeps all its values.
    for (const item of items) snapshot.set(item.key, known.revision === 0 ? item : { ...item, value: new Uint8Array(item.value) })
    if (snapshot.size !== count) {
      const present = await this.#range({ revision, keysOnly: true }, signal)
      const all = snapshot
      snapshot = new Map(present.items.map(({ key }) => [key, defined(all.get(key), `the key ${key} was read`)]))
    } else if (snapshot.size > known.snapshot.size) snapshot = new Map([...snapshot].sort(([a], [b]) => (sortsBefore(a, b) ? -1 : 1)))
    this.#known = { revision, snapshot: new Map(snapshot) }
    return { revision, snapshot }
  }

  /** Reads all pages. `count` is the number of keys before filtering. */
  async #range(query: Omit<RangeParams, 'key'>, signal: AbortSignal): Promise<{ revision: number; count: number; items: KeyValue[] }> {
    const items: KeyValue[] = []
    for (let key = '/registry/', revision = query.revision ?? 0, count = 0; ;) {
      const params = { ...query, key, end: '/registry0', revision, limit: pageKeys, skipCount: count > 0 }
      const page = await this.#retry((replica, options) => replica.call('range', params, options), signal)
      revision ||= page.revision
      count ||= page.count
      items.push(...page.items)
      if (!page.more) return { revision, count, items }
      key = `${page.items.at(-1)?.key}\0`
    }
  }

  /** Uses as few transactions as the limits allow. Calls must not overlap. Returns the revision of the last write so far. */
  async write(writes: readonly Write[], signal: AbortSignal): Promise<number> {
    let batch: Operation[] = []
    let size = 0
    for (const [i, { operation, bytes }] of writes.entries()) {
      batch.push(operation)
      size += bytes
      const next = writes[i + 1]
      if (next && batch.length < txnOperationsMax && size + next.bytes <= txnBytesMax) continue
      await this.#commit(batch, signal)
      batch = []
      size = 0
    }
    for (const { deleted = [] } of writes) for (const key of deleted) this.#known?.snapshot.delete(key)
    return this.#revision
  }

  async revision(signal: AbortSignal): Promise<number> {
    return (await this.#retry((replica, options) => replica.call('range', { key: '/registry/' }, options), signal)).revision
  }

  /** The revision after all writes that the store has received. Deleting an absent key queues behind them and changes nothing. */
  async flush(signal: AbortSignal): Promise<number> {
    const params: TxnParams = { compare: [], success: [{ type: 'delete', key: '/registry/' }], failure: [] }
    return (await this.#retry((replica, options) => replica.call('txn', params, options), signal)).revision
  }

  /** Makes sure that a write that was aborted cannot be applied later. */
  async fenceAborted(signal: AbortSignal): Promise<void> {
    if (this.#needsFence) await this.#commit([], signal)
  }

  /**
   * A paused replica can hold an abandoned attempt, and apply it later over newer writes. So each attempt requires an unchanged fence key,
   * and the one after a failure changes that key. Each object gets its own revision, so that a watch can resume after any of them.
   */
  async #commit(operations: readonly Operation[], signal: AbortSignal): Promise<TxnResult> {
    const attempt: Request<TxnResult> = async (replica, options) => {
      const compare: Compare[] = [{ key: fence.key, target: 'modRevision', is: '<', value: this.#revision + 1 }]
      const success = this.#needsFence ? [...operations, fence] : operations
      try {
        const result = await replica.call('txn', { compare, success, failure: [], revisionPerKey: true }, options)
        this.#revision = result.revision
        if (result.succeeded) this.#needsFence = false
        return result
      } catch (error) {
        this.#needsFence = true
        throw error
      }
    }
    for (;;) {
      const result = await this.#retry(attempt, signal)
      if (result.succeeded) return result
    }
  }

  /** Tries the replicas in turn, even after an unknown outcome. */
  async #retry<T>(request: Request<T>, signal: AbortSignal): Promise<T> {
    const { context, clock } = this.#connection
    const count = this.#replicas.length
    for (let attempts = 1, turn = this.#turn; ; attempts++, this.#turn = ++turn) {
      const timeoutMs = attempts < count ? failoverMs : callTimeoutMs
      try {
        return await request(context.actor(this.#replicas[turn % count] ?? ''), { signal, timeoutMs })
      } catch (error) {
        if (!retried.includes(codeOf(error) ?? '') && !isOutcomeUnknown(codeOf(error))) throw error
        await sleep(clock, retryMs, signal)
      }
    }
  }
}

/**
 * Deletes the chosen keys of `current`. Neighbours of one kind become one range, so that most resets are a single transaction. No range
 * spans a key of `kept`, which may be absent now and written by the same transaction.
 */
export function deletions(current: Snapshot, kept: Snapshot, isChosen: (item: KeyValue) => boolean): Write[] {
  const writes: Write[] = []
  const absent = [...kept.keys()].filter((key) => !current.has(key)).reverse()
  let run: Write | undefined
  for (const item of current.values()) {
    for (; sortsBefore(absent.at(-1), item.key); absent.pop()) run = undefined
    if (kept.has(item.key) || !isChosen(item)) {
      run = undefined
      continue
    }
    const { key, value } = item
    const joins = run && run.operation.key.split('/')[2] === key.split('/')[2] && run.bytes + value.length <= txnBytesMax
    const before = joins ? writes.pop() : undefined
    const deleted = before?.deleted ?? []
    deleted.push(key)
    run = {
      deleted,
      operation: { type: 'delete', key: before?.operation.key ?? key, end: `${key}\0` },
      bytes: (before?.bytes ?? 0) + value.length,
    }
    writes.push(run)
  }
  return writes
}

/** The store orders keys by their UTF-8 bytes. JavaScript's order differs from that only for surrogate pairs. */
function sortsBefore(a: string | undefined, b: string): boolean {
  if (a === undefined) return false
  return surrogate.test(a) || surrogate.test(b) ? latin1(encoder.encode(a)) < latin1(encoder.encode(b)) : a < b
}

const surrogate = /[\ud800-\udfff]/

/** Values that did not change between two reads are the same object. */
export const isSameValue = (a: Uint8Array, b: Uint8Array): boolean => a === b || sameBytes(a, b)

/** Undefined for an absent key, an allocation record or an encrypted value. */
export function decode(item: KeyValue | undefined): Unstructured | undefined {
  if (item?.value[0] !== '{'.charCodeAt(0)) return undefined
  const object = parseExact(decoder.decode(item.value)) as Unstructured
  return object.metadata ? object : undefined
}

export const encode = (object: Unstructured): Uint8Array => encoder.encode(exactJson(object))
