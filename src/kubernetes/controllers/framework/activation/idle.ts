/** A controller's side of going dormant: it tells the activator whether it has any work left. */

import { asHeartbeat, type Clock, sleep, type Timer } from '../../../../base/clock.js'
import { limits } from '../../../../base/limits.js'
import type { Context } from '../../../../kernel/context.js'
import type { Protocol } from '../../../../kernel/protocol.js'
import type { Scraped } from '../../../../kernel/scrape.js'
import type { Informer } from '../../../client/informer.js'
import type { ApiObject } from '../../../client/resources.js'

export interface ControllerProtocol extends Protocol {
  calls: {
    /**
     * True if the controller has seen everything written before this call, and has no work, no pending timer and no large cache. In place
     * of true, a built-in controller sends its metrics, which must outlive its thread.
     */
    idle: { params: Record<string, never>; result: boolean | Scraped }
  }
}

/** Time after the last reconcile in which its Events are sent. */
const quietMs = 1_000
/** The next test will probably need the controller again, and the C library keeps much of the memory of a thread that has ended. */
const afterResetMs = 30_000
const pollMs = 50

export class IdleTracker {
  readonly informers: Informer<ApiObject>[] = []
  /** The clock that the controller must use, so that its timers count as work. */
  readonly clock: Clock
  readonly #context: Context
  #pending = 0
  #lastWorkAt = Number.NEGATIVE_INFINITY

  constructor(context: Context) {
    this.#context = context
    const { clock } = context
    this.clock = {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after: (delayMs, run, purpose) =>
        this.#timer((done) =>
          clock.after(
            delayMs,
            () => {
              done()
              run()
            },
            purpose,
          ),
        ),
      every: (periodMs, run) => this.#timer(() => clock.every(periodMs, run)),
    }
  }

  /** Counts as work until the returned function is called. */
  begin(): () => void {
    let isDone = false
    this.#pending++
    return () => {
      if (isDone) return
      isDone = true
      this.#pending--
      this.#lastWorkAt = this.#context.clock.monotonic()
    }
  }

  #timer(set: (done: () => void) => Timer): Timer {
    const done = this.begin()
    const timer = set(done)
    return {
      cancel() {
        done()
        timer.cancel()
      },
    }
  }

  #isQuiet(): boolean {
    const { clock, faults, resets } = this.#context
    if (resets.lastAt && clock.now() - resets.lastAt < afterResetMs) return false
    return this.#pending === 0 && clock.monotonic() - this.#lastWorkAt >= quietMs && !faults.any()
  }

  /** An empty queue proves nothing while a watch lags, so every informer lists again first. Lists are linearizable. */
  async isIdle(signal: AbortSignal): Promise<boolean> {
    // After a release, its next job would wait for a large list.
    if (!this.#isQuiet() || this.informers.some(({ cache }) => cache.size > limits.cheapListMax)) return false
    const asked = this.informers.map((informer) => ({ informer, lists: informer.progress().listsAsked }))
    for (const informer of this.informers) informer.refresh()
    const { clock, signal: stopping } = this.#context
    const isCancelled = (): boolean => signal.aborted || stopping.aborted
    do await sleep(clock, pollMs, stopping, asHeartbeat).catch(() => {})
    while (!isCancelled() && asked.some(({ informer, lists }) => informer.progress().listSeen <= lists))
    return !isCancelled() && this.#isQuiet()
  }
}
