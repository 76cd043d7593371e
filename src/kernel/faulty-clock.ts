/**
 * A Clock that applies skew, jump and drift faults. Monotonic time never goes backwards, even when a fault starts or is healed: a jump is
 * permanent, and time continues from wherever a drift left it. Timers set before the actor's first clock fault are unaffected. A periodic
 * timer follows the faulty clock from its next tick.
 */
import { type Clock, effectiveDelayMs, type Timer } from '../base/clock.js'
import type { Faults } from './faults.js'

interface PendingTimer {
  readonly run: () => void
  /** On the faulty monotonic clock. */
  readonly dueAt: number
  timer: Timer
}

/** Wraps `clock` with the faults of the 'clock' layer. Until the first such fault, calls pass straight through. */
export function createFaultyClock(clock: Clock, faults: Faults): Clock {
  /** Faulty monotonic time = own + (real - at) * rate. */
  let anchor = { at: 0, own: 0, rate: 1 }
  let wallOffset = 0
  let wasFaulted = false
  const jumped = new Set<string>()
  const pending = new Set<PendingTimer>()

  const monotonic = (): number => (wasFaulted ? anchor.own + (clock.monotonic() - anchor.at) * anchor.rate : clock.monotonic())

  faults.onChange(() => {
    const active = faults.of('clock')
    if (active.length === 0 && !wasFaulted) return
    // Another run of the same plan uses the same ids.
    for (const id of jumped) if (!active.some((fault) => fault.id === id)) jumped.delete(id)
    const now = monotonic()
    let jumpMs = 0
    let rate = 1
    wallOffset = 0
    for (const fault of active) {
      if (fault.type === 'skew') wallOffset += fault.offsetMs
      else if (fault.type === 'drift') rate *= fault.rate
      else if (!jumped.has(fault.id)) {
        jumped.add(fault.id)
        jumpMs += fault.byMs
        faults.hit(fault.id)
      }
    }
    wasFaulted = true
    anchor = { at: clock.monotonic(), own: now + jumpMs, rate }
    // Reschedule pending timers for the new offset and rate.
    for (const entry of [...pending]) {
      entry.timer.cancel()
      arm(entry)
    }
  })

  /** Counts a use of the clock for each fault that changes its result. */
  function countUse(isWallTime: boolean): void {
    for (const fault of faults.of('clock'))
      if (fault.type === 'drift' ? fault.rate !== 1 : fault.type === 'skew' && isWallTime && fault.offsetMs !== 0) faults.hit(fault.id)
  }

  function arm(entry: PendingTimer): void {
    entry.timer = clock.after(Math.max(0, (entry.dueAt - monotonic()) / anchor.rate), () => {
      pending.delete(entry)
      entry.run()
    })
  }

  function after(delayMs: number, run: () => void): Timer {
    if (!wasFaulted) return clock.after(delayMs, run)
    countUse(false)
    const entry: PendingTimer = { run, dueAt: monotonic() + effectiveDelayMs(delayMs), timer: noTimer }
    pending.add(entry)
    arm(entry)
    return {
      cancel() {
        pending.delete(entry)
        entry.timer.cancel()
      },
    }
  }

  return {
    now() {
      if (!wasFaulted) return clock.now()
      countUse(true)
      return Math.floor(clock.now() + monotonic() - clock.monotonic() + wallOffset)
    },
    monotonic() {
      if (wasFaulted) countUse(false)
      return monotonic()
    },
    after,
    every(periodMs, run) {
      let timer: Timer
      const tick = (): void => {
        timer = after(periodMs, tick)
        run()
      }
      timer = after(periodMs, tick)
      return { cancel: () => timer.cancel() }
    },
  }
}

const noTimer: Timer = { cancel() {} }
