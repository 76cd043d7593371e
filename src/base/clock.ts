/**
 * The Clock port is a component's only source of time. On threads it is the machine's clock. In the simulator it is virtual, and advances
 * only when no other event is pending.
 */

/** A timer that was set with Clock.after or Clock.every. */
export interface Timer {
  /** Idempotent. The callback never runs afterwards. */
  cancel(): void
}

/**
 * What an actor is doing, as the barrier (client/barrier.ts) tells it apart:
 * - 'cache': a cache lacks a change that is in the store.
 * - 'work': work that is queued or running.
 * - 'container': a container is starting or stopping.
 * - 'removal': a pod that a reset has removed is still on its node.
 * - 'timer': nothing happens until a timer fires.
 * - 'check': the timer of a periodic check that has something to write. Only settled() asks for these, because finding out can take requests.
 * - 'expiry': the time at which the oldest Event expires. Only settled() asks for it.
 * - 'watch': a watch that a client wants, or that a server holds. It is no work. Only the check at rest (faults/rest/) asks for these.
 */
export type TaskKind = 'cache' | 'work' | 'container' | 'removal' | 'timer' | 'check' | 'expiry' | 'watch'

/** Why a timer is set. It does not affect when the timer fires. */
export interface TimerPurpose {
  /** A heartbeat repeats for ever in an idle cluster, and is not reported. */
  readonly kind: TaskKind | 'heartbeat'
  /** Describes the timer in reports of pending work. */
  readonly what: string
  /** If the timer is one step of a longer wait: when that wait ends, on Clock.monotonic(). */
  readonly dueAt?: number
}

export const asHeartbeat: TimerPurpose = { kind: 'heartbeat', what: '' }
export const asWork = (what: string): TimerPurpose => ({ kind: 'work', what })
export const asTimer = (what: string): TimerPurpose => ({ kind: 'timer', what })

/** A periodic check. It counts as a heartbeat unless `mayWrite` holds when the barrier asks. */
export const asCheck = (what: string, mayWrite: () => boolean = () => true, dueAt?: number): TimerPurpose => ({
  what,
  ...(dueAt !== undefined && { dueAt }),
  get kind() {
    return mayWrite() ? 'check' : 'heartbeat'
  },
})

export interface Clock {
  /** Wall time, whole milliseconds since the Unix epoch. May jump. Use for timestamps only. */
  now(): number
  /** Milliseconds from an arbitrary start; never goes back. Use for durations and deadlines. */
  monotonic(): number
  /** Runs `run` once, no sooner than `delayMs` from now. Without a purpose, a short delay counts as work and a long one as a timer. */
  after(delayMs: number, run: () => void, purpose?: TimerPurpose): Timer
  /** Runs `run` every `periodMs`, starting after one period. Missed ticks are skipped. It counts as a heartbeat. */
  every(periodMs: number, run: () => void): Timer
}

/** Resolves after `delayMs`, or rejects with the signal's reason when it is aborted first. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal, purpose?: TimerPurpose): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason)
    const abort = () => {
      timer.cancel()
      reject(signal?.reason)
    }
    const fire = (): void => {
      signal?.removeEventListener('abort', abort)
      resolve()
    }
    const timer = clock.after(delayMs, fire, purpose)
    signal?.addEventListener('abort', abort, { once: true })
  })
}

/**
 * Raises a positive delay to at least a microsecond. In virtual time a smaller one can vanish when it is added to the current time, and
 * code that waits for the rest of a period would then run again at the same instant for ever.
 */
export const effectiveDelayMs = (delayMs: number): number => (delayMs > 0 ? Math.max(delayMs, 0.001) : 0)
