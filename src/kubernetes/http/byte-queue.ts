/** A byte queue with one reader and backpressure: writers wait while the buffer is full. */

/** The buffer size above which the writer waits. */
const heldBytesMax = 1024 * 1024

export class ByteQueue implements AsyncIterable<Uint8Array> {
  readonly #held: Uint8Array[] = []
  #size = 0
  #ended = false
  #error: unknown
  #wakeReader: () => void = () => {}
  readonly #waitingWriters: (() => void)[] = []

  /** Resolves when there is room for more. Bytes written after end() are dropped. */
  async put(bytes: Uint8Array): Promise<void> {
    if (this.#ended || bytes.length === 0) return
    this.#held.push(bytes)
    this.#size += bytes.length
    this.#wakeReader()
    if (this.#size > heldBytesMax) await new Promise<void>((resolve) => this.#waitingWriters.push(resolve))
  }

  /** Ends the queue. If `error` is given, the reader gets it after the buffered bytes. */
  end(error?: unknown): void {
    if (this.#ended) return
    this.#ended = true
    this.#error = error
    this.#wakeReader()
    this.#wakeWriters()
  }

  get isEnded(): boolean {
    return this.#ended
  }

  #wakeWriters(): void {
    for (const wake of this.#waitingWriters.splice(0)) wake()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const bytes = this.#held.shift()
        if (bytes) {
          this.#size -= bytes.length
          if (this.#size <= heldBytesMax) this.#wakeWriters()
          yield bytes
        } else if (this.#ended) {
          if (this.#error !== undefined) throw this.#error
          return
        } else await new Promise<void>((resolve) => (this.#wakeReader = resolve))
      }
    } finally {
      // The reader has stopped, so release a waiting writer.
      this.#held.length = 0
      this.end()
    }
  }
}
