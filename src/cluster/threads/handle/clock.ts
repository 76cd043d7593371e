/** cluster.clock. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { parseDuration } from '../../../kubernetes/api/meta/duration.js'
import type { AdvancedTime } from '../advanced-time.js'
import type { Connection } from './connection.js'
import type { ClusterClock } from './types.js'

const dayMs = 24 * 3_600_000
/** Well within the five years for which the cluster's certificates are valid. */
const daysMax = 1_000

const offsetKey = Symbol.for('troupe.clockOffset')

/** The sum of all advances, in milliseconds. */
export const offsetOf = (clock: ClusterClock): number => Reflect.get(clock, offsetKey)

function millisecondsOf(duration: string | number): number {
  const ms = typeof duration === 'string' ? parseDuration(duration.replace(/^(\d+)d/, (_, days) => `${days * 24}h`)) : duration
  if (typeof ms === 'number' && ms >= 0) return ms
  throw new CodedError('InvalidOption', 'expected a duration that is not negative, such as 90s, 1h30m or 7d')
}

export function createClusterClock(
  connection: Connection,
  time: AdvancedTime,
  settle: (signal: AbortSignal) => Promise<unknown>,
): ClusterClock {
  const clock: ClusterClock = {
    now: () => new Date(connection.clock.now() + time.offsetMs),
    sleep: (duration, options = {}) =>
      connection.call(`sleep for ${JSON.stringify(duration)}`, { ...options, timeoutMs: Number.POSITIVE_INFINITY }, (signal) => {
        const ms = millisecondsOf(duration)
        if (ms > dayMs) throw new CodedError('InvalidOption', 'a sleep can last at most a day; use clock.advance()')
        return sleep(connection.clock, ms, signal)
      }),
    advance: (duration, options = {}) =>
      connection.exclusive(`advance the clock by ${JSON.stringify(duration)}`, options, async (signal) => {
        const ms = millisecondsOf(duration)
        if (time.offsetMs + ms > daysMax * dayMs) throw new CodedError('InvalidOption', `the clock can be at most ${daysMax} days ahead`)
        // Controllers must first set their timers for what the caller has just written.
        await settle(signal)
        await time.advance(Math.round(ms))
        await settle(signal)
      }),
  }
  return Object.defineProperty(clock, offsetKey, { get: () => time.offsetMs })
}
