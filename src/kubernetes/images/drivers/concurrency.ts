/** Keeps concurrent callers in one process from doing the same work twice, and long work from blocking them. */
import { setImmediate } from 'node:timers/promises'

const itemsPerTurn = 256

/** Runs `work` for each item in turn, and lets the event loop run in between: the same thread relays the pods' DNS and API traffic. */
export async function forEachYielding<T>(items: readonly T[], signal: AbortSignal, work: (item: T) => Promise<void> | void): Promise<void> {
  for (const [index, item] of items.entries()) {
    if (index % itemsPerTurn === itemsPerTurn - 1) await setImmediate()
    signal.throwIfAborted()
    const pending = work(item)
    if (pending) await pending
  }
}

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
