/** Limits on concurrent work within one process. */

/** Rejects as soon as `signal` aborts; `promise` itself runs on. */
function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    void promise.then(resolve, reject).then(() => signal.removeEventListener('abort', abort))
  })
}

/** Runs one task at a time for each key, so that many pods that need one image download and unpack it once. */
export class KeyedMutex {
  readonly #running = new Map<string, Promise<unknown>>()

  async run<T>(key: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    while (this.#running.has(key)) await abortable(Promise.allSettled([this.#running.get(key)]), signal)
    const result = task().finally(() => this.#running.delete(key))
    this.#running.set(key, result)
    return result
  }
}

/** Lets concurrent callers with the same key share one run. If the caller that started it aborts, another starts again. */
export class SingleFlight<T> {
  readonly #flights = new Map<string, { result: Promise<T>; aborted: boolean }>()

  async run(key: string, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    for (let shared = this.#flights.get(key); shared !== undefined; shared = this.#flights.get(key)) {
      await abortable(Promise.allSettled([shared.result]), signal)
      if (!shared.aborted) return shared.result
    }
    const land = () => {
      flight.aborted = signal.aborted
      this.#flights.delete(key)
    }
    const flight = { result: task().finally(land), aborted: false }
    this.#flights.set(key, flight)
    return flight.result
  }
}

/** Runs `task` for each item, `limit` at a time. After a failure it starts no more, waits for the running ones, and throws. */
export async function forEachLimited<T>(items: readonly T[], limit: number, task: (item: T) => Promise<void>): Promise<void> {
  const queue = items.values()
  const failures: unknown[] = []
  const worker = async () => {
    for (const item of queue) if (failures.length === 0) await task(item).catch((error: unknown) => failures.push(error))
  }
  await Promise.all(Array.from({ length: limit }, worker))
  if (failures.length > 0) throw failures[0]
}
