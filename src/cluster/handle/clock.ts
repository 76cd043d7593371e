/** cluster.clock. */
import { parseDuration } from '../../api/meta/duration.js'
import { CodedError } from '../../base/errors.js'
import { controllerCatalog } from '../../controllers/catalog.js'
import type { AdvancePolicy, ClockHost } from '../../kernel/clock-advance.js'
import type { Connection } from './connection.js'
import type { ClusterClock } from './types.js'

const dayMs = 24 * 3_600_000
/** Well within the five years for which the cluster's certificates are valid. */
const daysMax = 1_000

const policy: AdvancePolicy = ({ name, role }) => {
  // Raft must keep its leader.
  if (role.startsWith('store-') || name === 'activator') return 'none'
  const own = controllerCatalog.find((one) => one.name === name)?.clockAdvance
  if (own) return own
  return ['controller', 'scheduler', 'kubelet'].includes(role) ? 'timers' : 'wall'
}

const offsetKey = Symbol.for('troupe.clockOffset')

/** The sum of all advances, in milliseconds. */
export const offsetOf = (clock: ClusterClock): number => Reflect.get(clock, offsetKey)

export function createClusterClock(
  connection: Connection,
  host: ClockHost,
  settle: (signal: AbortSignal) => Promise<unknown>,
): ClusterClock {
  let offsetMs = 0
  const clock: ClusterClock = {
    now: () => new Date(connection.clock.now() + offsetMs),
    advance: (duration, options = {}) =>
      connection.exclusive(`advance the clock by ${JSON.stringify(duration)}`, options, async (signal) => {
        const ms = typeof duration === 'string' ? parseDuration(duration.replace(/^(\d+)d/, (_, days) => `${days * 24}h`)) : duration
        if (typeof ms !== 'number' || !(ms >= 0))
          throw new CodedError('InvalidOption', 'expected a duration that is not negative, such as 90s, 1h30m or 7d')
        if (offsetMs + ms > daysMax * dayMs) throw new CodedError('InvalidOption', `the clock can be at most ${daysMax} days ahead`)
        // Controllers must first set their timers for what the caller has just written.
        await settle(signal)
        offsetMs += Math.round(ms)
        await host.advanceClock(Math.round(ms), policy)
        await settle(signal)
      }),
  }
  return Object.defineProperty(clock, offsetKey, { get: () => offsetMs })
}
