/** Clocks that do not run at the normal speed. Raft must be safe at any speed. */
import type { Timer } from '../../../base/clock.js'
import type { ActorContext } from '../../user-actors/types.js'

interface Waiting {
  readonly due: number
  readonly run: () => unknown
  /** The context's timer that replaces this entry after start(). */
  real?: Timer
}

/** One step runs at most this many timers that send nothing. */
const silentTimersMax = 100
/** Each restart sets an actor's clock this far ahead. That is more than a search advances it, so the clock never goes backwards. */
const restartMs = 3_600_000

type ClockFunctions = Pick<ActorContext, 'now' | 'after' | 'every' | 'sleep'>

/** Returns clock functions that run `speed` times as fast as the context's. */
export function clockAt(speed: number, { now, after, every, sleep }: ActorContext): ClockFunctions {
  const scaled = (ms: number): number => (ms > 0 ? Math.ceil(ms / speed) : ms)
  return {
    now: () => Math.floor(now() * speed),
    after: (ms, run) => after(scaled(ms), run),
    every: (ms, run) => every(scaled(ms), run),
    sleep: (ms) => sleep(scaled(ms)),
  }
}

/**
 * An actor's own clock, which is stopped until the search moves it. This way a search can time out one server in one step. To the model
 * checker, the actor always has one timer that is due.
 */
export class StoppedClock {
  readonly #context: ActorContext
  readonly #sent: () => number
  /** Earliest first. */
  #waiting: Waiting[] = []
  /** How far this clock is ahead of the context's. */
  #aheadMs: number
  #isRunning = false
  /** Whether the zero-delay timer, through which the search advances this clock, is pending. */
  #isOffered = false

  /** `sent` counts the actor's messages. */
  constructor(context: ActorContext, sent: () => number) {
    this.#context = context
    this.#sent = sent
    this.#aheadMs = (context.incarnation - 1) * restartMs
  }

  readonly functions: ClockFunctions = {
    now: () => this.#context.now() + Math.floor(this.#aheadMs),
    after: (ms, run) => this.#after(ms, run),
    every: (ms, run) => this.#every(ms, run),
    sleep: (ms) => new Promise((resolve) => this.#after(ms, async () => resolve())),
  }

  /** From now on, the clock runs at the normal speed. */
  start(): void {
    this.#isRunning = true
    for (const timer of this.#waiting.splice(0)) timer.real = this.#context.after(timer.due - this.#aheadMs, timer.run)
  }

  #after(ms: number, run: () => unknown): Timer {
    // An invalid delay is passed on to the context, which reports it.
    if (this.#isRunning || !Number.isFinite(ms) || ms < 0) return this.#context.after(ms, run)
    const timer: Waiting = { due: this.#aheadMs + ms, run }
    this.#waiting.splice(this.#waiting.findLastIndex(({ due }) => due <= timer.due) + 1, 0, timer)
    this.#offer()
    return {
      cancel: () => {
        timer.real?.cancel()
        this.#waiting = this.#waiting.filter((other) => other !== timer)
      },
    }
  }

  #every(ms: number, run: () => unknown): Timer {
    if (!Number.isFinite(ms) || ms < 1) return this.#context.every(ms, run)
    const repeat = (): unknown => {
      timer = this.#after(ms, repeat)
      return run()
    }
    let timer = this.#after(ms, repeat)
    return { cancel: () => timer.cancel() }
  }

  #offer(): void {
    if (this.#isOffered || this.#waiting.length === 0) return
    this.#isOffered = true
    this.#context.after(0, () => this.#advance())
  }

  /** Fires the waiting timers in order, until one of them sends a message or returns a promise. */
  #advance(): unknown {
    const sent = this.#sent()
    let result: unknown
    for (let i = 0; i < silentTimersMax && this.#sent() === sent && !(result instanceof Promise); i++) {
      const timer = this.#waiting.shift()
      if (!timer) break
      this.#aheadMs = timer.due
      result = timer.run()
    }
    this.#isOffered = false
    this.#offer()
    return result
  }
}
