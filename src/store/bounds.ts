/** The store's limits. Each name includes its unit. Limits that etcd also has use etcd's value unless noted. */
import { assert } from '../base/assert.js'
import { limits } from '../base/limits.js'

export const bounds = {
  /** Operations per transaction (etcd --max-txn-ops). */
  txnOperationsMax: 128,
  /** Total size of a request's keys and values. etcd's default is 1.5 MiB, but the API server's largest body (3 MiB) must fit. */
  requestBytesMax: 4 * 1024 * 1024,
  /** etcd has no separate limit for keys. */
  keyBytesMax: 4096,
  /** Total size of the keys and values in one range response. The rest is left for the next page (`more`). */
  rangeBytesMax: 4 * 1024 * 1024,
  /** A batch, which becomes one Raft entry, is closed at this many commands or bytes. */
  batchCommandsMax: 512,
  batchBytesMax: 256 * 1024,
  /** Client sessions. Beyond this, the least recently used one expires. */
  sessionsMax: 64,
  /** A write's outcome is forgotten after this many later writes of its session, even if the client is still waiting for it. */
  sessionWritesMax: 16_384,
  /** A watch item is sent at this many events or bytes. A larger revision is never split. */
  watchItemEventsMax: 512,
  watchItemBytesMax: 256 * 1024,
  /** The items that a client's watch may have unread. It bounds the memory of a watch that is far behind. */
  watchCreditItems: 64,
  /** Revisions that a lagging watcher scans before it yields to others. */
  watchScanRevisionsMax: 20_000,
  /** Compacted revisions that are freed per tick, which takes a few milliseconds. */
  trimRevisionsMax: 2_000,
  /** The target size of a snapshot block, and the maximum number of keys scanned for one. */
  snapshotBlockBytes: 256 * 1024,
  snapshotKeysMax: 4_096,
  /** Total size of the entries in one cast to a peer. */
  castBytesMax: 4 * 1024 * 1024,
} as const

assert(bounds.requestBytesMax * 2 < limits.messageBytesMax, 'a transaction and its answer fit into one message')
assert(bounds.rangeBytesMax + bounds.requestBytesMax < limits.messageBytesMax, 'a page of a range fits into one message')
assert(bounds.castBytesMax + bounds.requestBytesMax < limits.messageBytesMax, 'what one cast carries fits into one message')
