/**
 * A Stream carries ordered items between two actors, in both directions, with credit-based flow control. A sender can be only a bounded
 * number of items ahead of its reader, so a slow reader slows the sender instead of filling the heap. A stream closes exactly once, and
 * both ends learn the outcome (StreamEnd).
 */

/** The outcome of a closed stream. On failure, `error.code` is the peer's code or a KernelErrorCode. */
export interface StreamEnd {
  readonly error?: { readonly code: string; readonly message: string; readonly details?: unknown }
}

/**
 * One end of a stream that receives `In` and sends `Out`.
 *
 * Iterate it once to read. Iteration finishes when the peer has ended its direction and all items are read, and throws a CodedError if the
 * stream failed. Breaking out of the loop closes the stream.
 */
export interface Stream<In, Out> extends AsyncIterable<In> {
  /**
   * Sends an item, waiting for credit if necessary. Items are sent in call order. Rejects if the stream is closed or this end has ended.
   */
  send(item: Out): Promise<void>
  /** Sends an item only if credit is available now. Returns whether it was sent. */
  trySend(item: Out): boolean
  /** Half-closes the stream: this end sends no more items, but the peer still may. Idempotent. */
  end(): void
  /** Closes both directions immediately. The peer sees `error`, or a clean end if there is none. Idempotent. */
  close(error?: unknown): void
  /** Resolves when both directions have ended, for any reason. Never rejects. */
  readonly closed: Promise<StreamEnd>
}
