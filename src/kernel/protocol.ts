/**
 * Protocol describes an actor's messages as types. Each component declares one in its protocol.ts. The behaviour implements it and peers
 * use it through an ActorRef, so neither imports the other.
 *
 * - calls: a request with one response. A call always settles as ok, failed or unknown.
 * - casts: a one-way message, which may be lost if the peer dies.
 * - streams: a bidirectional sequence of items, with credit-based flow control.
 *
 * Params, results and items are plain data: JSON values and Uint8Array. Dates, Maps, class instances and functions are not allowed.
 */

export interface Protocol {
  calls: Record<string, { params: unknown; result: unknown }>
  casts: Record<string, unknown>
  streams: Record<string, { params: unknown; down: unknown; up: unknown }>
}

/** The protocol of an actor that handles no messages. */
export interface NoProtocol extends Protocol {
  calls: Record<never, never>
  casts: Record<never, never>
  streams: Record<never, never>
}

/**
 * The error codes that the kernel raises. "Failed" means that the peer did not act on the message, and "unknown" that it may have. See
 * docs/internals/messages.md.
 */
type KernelErrorCode =
  /** Failed: the actor is not running, so the message was not sent. */
  | 'ActorNotRunning'
  /** Unknown: the peer died after the message was sent. */
  | 'ActorDown'
  /** Unknown: no response arrived before the deadline. */
  | 'DeadlineExceeded'
  /** Unknown: the caller cancelled. */
  | 'Cancelled'
  /** Unknown: the call was aborted to break a deadlock. */
  | 'Deadlock'
  /** Failed: the message is parked because it crashed the peer several times. */
  | 'PoisonMessage'
  /** Failed: the peer's mailbox is full. */
  | 'Overloaded'
  /** Failed: the peer has no such call, cast or stream. */
  | 'NoSuchMethod'
  /** Failed: the message could not be encoded or decoded, or exceeds the size limit. */
  | 'BadMessage'

const unknownOutcomes: ReadonlySet<string> = new Set<KernelErrorCode>(['ActorDown', 'DeadlineExceeded', 'Cancelled', 'Deadlock'])

/** Whether the peer may have acted on a call that failed with this code. */
export function isOutcomeUnknown(code: string | undefined): boolean {
  return code !== undefined && unknownOutcomes.has(code)
}
