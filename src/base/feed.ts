/**
 * An asynchronous sequence that can also be polled synchronously. Delivering an event to a thousand watchers then costs one call each,
 * without the promises of an AsyncIterable. A Feed is still usable as an AsyncIterable.
 */
export abstract class Feed<T> implements AsyncIterable<T> {
  /**
   * Returns the next value, `over` at the end of the feed, or `later` if no value is ready. After `later`, `wake` is called when it is
   * worth polling again: never before take() returns, and possibly more than once. Throws if the feed has failed.
   */
  abstract take(wake: () => void): T | typeof later | typeof over

  /** Releases the feed. The consumer must call it when it is done, for whatever reason. Idempotent. */
  abstract close(): void

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    let wake = (): void => {}
    try {
      for (;;) {
        const next = this.take(() => wake())
        if (next === over) return
        if (next !== later) yield next
        else
          await new Promise<void>((resolve) => {
            wake = resolve
          })
      }
    } finally {
      this.close()
    }
  }
}

export const later = Symbol('later')
export const over = Symbol('over')
