/** Lets a fault bring the workload's next change forward, by cutting short the waits before it. */
export class Hurry {
  #wanted = new AbortController()
  #waiting: (() => void)[] = []
  #hasEnded = false

  /** Resolves when the next change is stored, or when there is none. */
  request(): Promise<void> {
    if (this.#hasEnded) return Promise.resolve()
    this.#wanted.abort()
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Undefined if the wait was skipped or cut short. */
  async unlessWanted<T>(signal: AbortSignal, wait: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    const wanted = this.#wanted.signal
    try {
      return wanted.aborted ? undefined : await wait(AbortSignal.any([signal, wanted]))
    } catch (error) {
      if (wanted.aborted && !signal.aborted) return undefined
      throw error
    }
  }

  /** If the change was requested, returns the function to call once it is stored. */
  beginChange(): (() => void) | undefined {
    const waiting = this.#waiting.splice(0)
    this.#wanted = new AbortController()
    if (waiting.length === 0) return undefined
    return () => {
      for (const resolve of waiting) resolve()
    }
  }

  /** The workload has no more changes. */
  end(): void {
    this.#hasEnded = true
    this.beginChange()?.()
  }
}
