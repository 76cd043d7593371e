/**
 * Lets virtual time pass only while a call of the handle is in progress, and none waits for the machine. Between its calls a test can
 * then take any real time, and the run is still the same.
 */
import { AsyncResource } from 'node:async_hooks'
import { isInTurn, nextTurn } from '../../base/platform/event-loop.js'
import type { Timeline } from '../../cluster/sim/timeline.js'
import type { Outside } from '../../faults/active-runs.js'
import { realTime } from '../../kernel/thread/real-time.js'

/** After this much real time without a call, the test is taken to wait for something that needs virtual time. */
export const idleMsMax = 20_000

export class TimeGate {
  /** The number of calls that have begun. */
  calls = 0
  readonly #timeline: Timeline
  /** The async context from before the test began, so that Troupe's own work is not attributed to the test. */
  readonly #own = new AsyncResource('troupe')
  #pending = 0
  #release: (() => void) | undefined
  #idleTimer: NodeJS.Timeout | undefined
  /** From the call that releases the time until the next turn. */
  #isWaking = false
  #outsideWork: Promise<unknown> = Promise.resolve()

  constructor(timeline: Timeline) {
    this.#timeline = timeline
  }

  /** Whether the running code was woken by a real timer or I/O while time was passing. The seed does not decide when that happens. */
  get isInterrupted(): boolean {
    return this.#pending > 0 && !this.#isWaking && !isInTurn()
  }

  /** Stops the time until the first call. */
  close(onIdle: () => void): void {
    this.#idleTimer = realTime.setTimeout(() => (this.#pending > 0 ? undefined : onIdle()), idleMsMax)
    this.#release = this.#timeline.hold()
  }

  /** From now on, time passes without calls. */
  open(): void {
    realTime.clearTimeout(this.#idleTimer)
    this.#idleTimer = undefined
    this.asTroupe(() => this.#wake())
  }

  asTroupe<T>(run: () => T): T {
    return this.#own.runInAsyncScope(run)
  }

  /** Lets time pass until the promise has settled. */
  during<T>(call: Promise<T>): Promise<T> {
    this.calls++
    if (this.#pending++ === 0) this.asTroupe(() => this.#wake())
    return call.finally(() => this.asTroupe(() => this.#end()))
  }

  /** The results are handed over in the order of the requests, each in a turn of its own, however long each one took. */
  readonly outside: Outside = async (work) => {
    const release = this.#timeline.hold()
    const result = work()
    this.#outsideWork = Promise.allSettled([result, this.#outsideWork]).then(() => new Promise<void>(nextTurn))
    await this.#outsideWork
    release()
    return result
  }

  #wake(): void {
    if (!this.#release) return
    this.#isWaking = true
    nextTurn(() => (this.#isWaking = false))
    this.#release()
    this.#release = undefined
  }

  #end(): void {
    if (--this.#pending > 0 || !this.#idleTimer) return
    this.#release = this.#timeline.hold()
    this.#idleTimer.refresh()
  }
}
