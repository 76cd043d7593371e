/**
 * Limits and delays restarts: OTP's maximum restart intensity per period, and an exponential backoff with jitter that resets once a child
 * has run long enough (like Pekko's BackoffSupervisor).
 */
import type { Random } from '../../base/random.js'
import type { Backoff } from './child-spec.js'

export interface RestartWindow {
  /** Records a restart. Returns false if it exceeds the intensity. */
  allow(nowMs: number): boolean
}

export function createRestartWindow({ intensity, periodMs }: { readonly intensity: number; readonly periodMs: number }): RestartWindow {
  let restarts: number[] = []
  return {
    allow(nowMs) {
      restarts = restarts.filter((at) => nowMs - at < periodMs)
      restarts.push(nowMs)
      return restarts.length <= intensity
    },
  }
}

export interface BackoffCounter {
  /** Returns the delay before restarting a child that ran for `ranMs`. */
  next(ranMs: number): number
  /** Makes the next delay the first of a series. */
  reset(): void
}

export function createBackoff({ minMs, maxMs, jitter, resetAfterMs }: Backoff, random: Random): BackoffCounter {
  let failures = 0
  return {
    next(ranMs) {
      if (ranMs >= resetAfterMs) failures = 0
      // The first delay is minMs, which may be 0. Later delays double, starting from at least 10 ms.
      const base = failures === 0 ? minMs : Math.min(maxMs, Math.max(minMs, 10) * 2 ** (failures - 1))
      failures++
      return Math.round(base * (1 + jitter * random.float()))
    },
    reset() {
      failures = 0
    },
  }
}
