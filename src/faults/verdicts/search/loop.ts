/**
 * The loop of the searches that run in real time: chaos search and hunt. A candidate is something to test, such as a fault plan, and a try
 * is the test of one candidate. The loop keeps three rules:
 *
 * - Once the time budget is spent, only an `owed` candidate is tried. Nothing starts after the deadline.
 * - A failure is recorded and saved when it is seen, before any time is spent on confirming it.
 * - Each finding is announced once, when it has been saved.
 */

export interface SearchLimits {
  readonly isOutOfTime: () => boolean
  /** Aborted when the tries that are still running must end. */
  readonly deadline?: AbortSignal
  /** Called after each finished try. Until the first call, the deadline may be postponed so that the search has something to report. */
  readonly onFirstResult?: () => void
}

export interface SearchReporter {
  /** Saves the result so far. Calls never overlap. */
  save(): unknown
  findings(): readonly { readonly id: string; readonly title: string }[]
  announce(title: string): void
}

/** One cluster, which tries one candidate at a time. */
export interface SearchWorker<Candidate, Result> {
  next(): Candidate | undefined
  /** Returns a candidate that takes priority over next(), and is tried even after the budget is spent. */
  owed(): Candidate | undefined
  /** Tries a candidate. It passes a failure to `suspect` before confirming it, so that the failure is kept even if the try never ends. */
  test(candidate: Candidate, suspect: (result: Result) => Promise<void>): Promise<Result>
  /** A later result of a candidate replaces an earlier one. */
  record(candidate: Candidate, result: Result, isFinal: boolean): void
  /** Called between tries. Resolves with whether the worker goes on. */
  rest(): Promise<boolean>
}

export class SearchLoop {
  readonly #limits: SearchLimits
  readonly #reporter: SearchReporter
  readonly #running = new Set<Promise<void>>()
  readonly #announced = new Set<string>()
  #saved: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(limits: SearchLimits, reporter: SearchReporter) {
    this.#limits = limits
    this.#reporter = reporter
  }

  /** The number of tries in progress. */
  get running(): number {
    return this.#running.size
  }

  /**
   * Runs one worker until it has nothing left to try. Several workers can run at once. An idle worker waits while other tries run, because
   * those can put candidates back.
   */
  async work<Candidate, Result>(worker: SearchWorker<Candidate, Result>): Promise<void> {
    const { deadline, isOutOfTime } = this.#limits
    do {
      if (deadline?.aborted) return
      const candidate = worker.owed() ?? (isOutOfTime() ? undefined : worker.next())
      if (candidate === undefined && this.running === 0) return
      await (candidate === undefined ? Promise.race(this.#running) : this.track(this.#try(worker, candidate)))
    } while (await worker.rest())
  }

  /** Counts `work` as a running try until it settles. Callers also use this for a try that began outside the loop. */
  track(work: Promise<void>): Promise<void> {
    const running: Promise<void> = work.finally(() => this.#running.delete(running))
    this.#running.add(running)
    return running
  }

  /** Saves the result so far, and announces its new findings. Once a save has failed, all later calls reject. */
  publish(): Promise<void> {
    this.#saved = this.#saved.then(async () => {
      if (this.#isClosed) return
      const fresh = this.#reporter.findings().filter(({ id }) => !this.#announced.has(id))
      await this.#reporter.save()
      for (const { id, title } of fresh) {
        this.#announced.add(id)
        this.#reporter.announce(title)
      }
    })
    return this.#saved
  }

  /** Waits for a save in progress and prevents further saves, so that a try that is still ending cannot overwrite the final result. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled([this.#saved])
  }

  async #try<Candidate, Result>(worker: SearchWorker<Candidate, Result>, candidate: Candidate): Promise<void> {
    const keep = (result: Result, isFinal: boolean): Promise<void> => {
      worker.record(candidate, result, isFinal)
      return this.publish()
    }
    await keep(await worker.test(candidate, (seen) => keep(seen, false)), true)
    this.#limits.onFirstResult?.()
  }
}
