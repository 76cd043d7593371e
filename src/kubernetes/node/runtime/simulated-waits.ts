/** The time that passes on a simulated machine. In the simulator its clock is not the kubelet's, so it reports its own timers. */
import { asHeartbeat, type Clock, type Timer } from '../../../base/clock.js'
import type { Task } from '../../../kernel/activity.js'

/** The default durations are shorter. A longer wait was scripted, and a test may want to skip it by advancing the clock. */
const awaitedMsMax = 999

export class SimulatedWaits {
  readonly #pending = new Set<{ readonly what: string; readonly ms: number; readonly dueAt: number }>()

  after(clock: Clock, ms: number, what: string, run: () => void): Timer {
    const wait = { what, ms, dueAt: clock.monotonic() + ms }
    const fire = (): void => {
      this.#pending.delete(wait)
      run()
    }
    const timer = clock.after(ms, fire, asHeartbeat)
    this.#pending.add(wait)
    return {
      cancel: () => {
        this.#pending.delete(wait)
        timer.cancel()
      },
    }
  }

  tasks(clock: Clock): Task[] {
    const now = clock.monotonic()
    return [...this.#pending].map(({ what, ms, dueAt }) => ({
      kind: ms <= awaitedMsMax ? 'container' : 'timer',
      what,
      inMs: Math.max(0, Math.ceil(dueAt - now)),
    }))
  }
}
