/**
 * Limits shared by several folders. Each name includes its unit, and relations between limits are asserted on load. A queue, batch, retry
 * or wait without a limit is a bug.
 */
import { assert } from './assert.js'

export const limits = {
  /** Listing more objects than this takes longer than starting a thread, so a controller that has cached them stays active. */
  cheapListMax: 500,
  /** Default deadline of a call between actors. */
  callTimeoutMsDefault: 10_000,
  /** The default number of items by which a stream's sender may be ahead of its reader. */
  streamCreditItemsDefault: 256,
  /** Messages queued in one actor's mailbox. Beyond it, calls fail with Overloaded and casts become dead letters. */
  mailboxMessagesMax: 8_192,
  /** Encoded size of one message between actors. */
  messageBytesMax: 16 * 1024 * 1024,
  /** A request body, as kube-apiserver's --max-request-bytes (3 MiB). */
  requestBodyBytesMax: 3 * 1024 * 1024,
  /** The body of a call of the test API over HTTPS, which can hold many manifests. */
  testCallBytesMax: 64 * 1024 * 1024,
  /** The nesting depth of a JSON or YAML document, as in Go's encoding/json. */
  documentDepthMax: 10_000,
  /** Objects in a cluster. Each has an entry on the heap of the API server and of some controllers. */
  objectsMax: 500_000,
  /** An actor's initial heap limit, and the maximum to which it grows after out-of-memory restarts. */
  heapMiBDefault: 512,
  heapMiBMax: 8_192,
  /** The initial limit of a busy thread. From 2 GiB on, V8 lets a heap grow fourfold between full collections, and below that by about half. */
  heapMiBBusy: 2_048,
  /** Nodes in a cluster on the sim runtime. */
  simulatedNodesMax: 2_000,
} as const

assert(limits.requestBodyBytesMax < limits.messageBytesMax, 'a request body fits into one message')
