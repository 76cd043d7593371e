/**
 * An actor's clocks. Each layer wraps the one before it:
 *
 *   the platform's clock -> clock faults -> clock advances -> runCallback: `clock`
 *   the platform's clock -> clock faults -------------------> runCallback: `steadyClock`
 */
import type { Clock, Timer } from '../base/clock.js'
import type { FaultSet } from './faults.js'
import { createFaultyClock } from './faulty-clock.js'
import { OffsetClock } from './offset-clock.js'

export interface ActorClocks {
  /** The behaviour's clock. */
  readonly clock: Clock
  /** For the kernel's deadlines, which a test must not expire by advancing the clock. */
  readonly steadyClock: Clock
  /** The layer of `clock` that applies advances and knows the pending timers. */
  readonly offsetClock: OffsetClock
}

/** Actor.runCallback(), which postpones a callback while the actor is paused, and drops it once the actor has halted. */
type RunCallback = (run: () => void) => void

export function createActorClocks(platformClock: Clock, faults: FaultSet, runCallback: RunCallback): ActorClocks {
  const faultyClock = createFaultyClock(platformClock, faults)
  const offsetClock = new OffsetClock(faultyClock)
  return { clock: guardClock(offsetClock, runCallback), steadyClock: guardClock(faultyClock, runCallback), offsetClock }
}

function guardClock(clock: Clock, runCallback: RunCallback): Clock {
  /** A callback that a pause has postponed must not run if an earlier one cancels its timer. */
  function guard(run: () => void, start: (fire: () => void) => Timer): Timer {
    let isCancelled = false
    const timer = start(() => runCallback(() => isCancelled || run()))
    return {
      cancel() {
        isCancelled = true
        timer.cancel()
      },
    }
  }
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    after: (delayMs, run, purpose) => guard(run, (fire) => clock.after(delayMs, fire, purpose)),
    every: (periodMs, run) => guard(run, (fire) => clock.every(periodMs, fire)),
  }
}
