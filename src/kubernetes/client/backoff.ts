/**
 * Exponential backoff with jitter, so that clients that lost the same server do not all return at once. The jitter comes from the context's
 * Random, and so follows the seed.
 */
import type { Random } from '../../base/random.js'

export interface BackoffOptions {
  readonly firstMs: number
  readonly maxMs: number
  readonly factor?: number
  /** The largest random addition to a delay, as a fraction of it. Default: 1. */
  readonly jitter?: number
}

export interface Backoff {
  /** The next delay in milliseconds. */
  next(): number
  /** Returns to the first delay. */
  reset(): void
}

export function createBackoff(random: Random, { firstMs, maxMs, factor = 2, jitter = 1 }: BackoffOptions): Backoff {
  let delay = firstMs
  return {
    next() {
      const now = delay
      delay = Math.min(maxMs, delay * factor)
      return Math.round(now * (1 + random.float() * jitter))
    },
    reset() {
      delay = firstMs
    },
  }
}
