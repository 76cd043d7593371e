/** Follows the actors' timers in a simulation, and continues the run until its `eventually` properties are decided. */
import { type Clock, sleep, type Timer } from '../../base/clock.js'
import { limits } from '../../base/limits.js'
import type { WorkerContext } from './behaviour.js'
import {
  afterRest,
  afterTimer,
  type Convergence,
  decideConvergence,
  type PendingTimer,
  settleMs,
  startConvergence,
  undecided,
} from './convergence.js'
import type { StateWatch } from './state-watch.js'

/** Longer than a message takes. It is no round number, so that the polls do not keep step with a timer. */
const pollMs = 13.7
/** Fast timers leave no quiet poll. A property then counts as broken after this many polls in a row. */
const busyPollsMax = 10
const stepsMax = 200_000

export class ConvergenceWatch {
  readonly #states: StateWatch
  readonly #timers = new Set<PendingTimer & { readonly signal: AbortSignal }>()
  #seen: Convergence | undefined
  #steps = 0
  #wake: (() => void) | undefined

  constructor(states: StateWatch) {
    this.#states = states
  }

  /** Call it whenever an actor's code runs. */
  step(): void {
    this.#steps++
    this.#wake?.()
  }

  /** The same context, with its timers and the deadlines of its calls tracked. */
  tracking(context: WorkerContext): WorkerContext {
    const { self, clock, random, log, signal } = context
    const track = (ms: number): (() => void) => {
      const timer = { due: clock.monotonic() + ms, ms, signal }
      this.#timers.add(timer)
      return () => {
        if (this.#timers.delete(timer) && clock.monotonic() >= timer.due) this.#seen &&= afterTimer(this.#seen, ms)
        this.step()
      }
    }
    const timerOf =
      (kind: 'after' | 'every') =>
      (ms: number, run: () => void): Timer => {
        let end = track(ms)
        const timer = clock[kind](ms, () => {
          end()
          if (kind === 'every') end = track(ms)
          run()
        })
        return {
          cancel() {
            end()
            timer.cancel()
          },
        }
      }
    return {
      self,
      random,
      log,
      signal,
      spawn: (...args) => context.spawn(...args),
      monitor: (...args) => context.monitor(...args),
      finish: () => context.finish(),
      clock: { now: () => clock.now(), monotonic: () => clock.monotonic(), after: timerOf('after'), every: timerOf('every') },
      actor: (name) => ({
        cast: (method, message) => context.actor(name).cast(method, message),
        call: (method, message, options) =>
          context
            .actor(name)
            .call(method, message, options)
            .finally(track(options?.timeoutMs ?? limits.callTimeoutMsDefault)),
      }),
    }
  }

  /**
   * Rejects if a property fails, and resolves with a reason if the run is inconclusive. `hiddenMs` is the longest wait that is no timer of
   * an actor, such as the delay of a restart.
   */
  async settle(clock: Clock, hiddenMs: number): Promise<string | undefined> {
    const states = this.#states
    states.liftTimeLimit()
    this.#seen = startConvergence(clock.monotonic() + hiddenMs)
    this.#steps = 0
    for (let busyPolls = 0, changes = states.changes; ;) {
      const before = this.#steps
      await sleep(clock, pollMs)
      const now = clock.monotonic()
      const steps = this.#steps
      const unmet = states.unmet()
      busyPolls = unmet ? busyPolls + 1 : 0
      if (unmet && steps > before && busyPolls < busyPollsMax) continue
      for (const timer of this.#timers) if (timer.signal.aborted) this.#timers.delete(timer)
      const rest = { unmet, steps, timers: [...this.#timers] }
      if (changes !== states.changes) this.#seen = { ...this.#seen, changedAt: now }
      changes = states.changes
      this.#seen = afterRest(this.#seen, rest, now)
      const isLast = steps >= stepsMax
      const isIdle = rest.timers.length === 0
      if (isIdle && !isLast && (await this.#nextStep(clock, hiddenMs + settleMs))) continue
      const decision = isIdle || now >= this.#seen.startedAt + settleMs || isLast ? decideConvergence(this.#seen, rest, isLast) : undefined
      if (decision === 'held') return undefined
      if (decision) throw new Error(decision.message)
      if (isLast) return undecided(this.#seen, rest, now)
      await this.#nextStep(clock, Math.min(...rest.timers.map(({ ms }) => ms)) + pollMs)
    }
  }

  /** Resolves with whether an actor ran within `ms`. */
  #nextStep(clock: Clock, ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = clock.after(ms, () => resolve(false))
      this.#wake = () => {
        this.#wake = undefined
        timer.cancel()
        resolve(true)
      }
    })
  }
}
