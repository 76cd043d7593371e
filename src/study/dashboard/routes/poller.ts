/** Reads actors through their control channels, which pauses and partitions do not affect. It never waits, so a hung actor delays nothing. */
import type { Clock } from '../../../base/clock.js'
import type { Incarnation } from '../../../kernel/host.js'
import type { ActorHealth } from '../../../kernel/running-actor.js'

interface Reading<T> {
  value?: T
  responds: boolean
  isPending: boolean
  requestedAt: number
}

export type Poller<T> = (actor: Incarnation) => Readonly<Pick<Reading<T>, 'value' | 'responds'>>

/** The poller returns an incarnation's last reading, and requests the next if that is older than `ageMsMax`. */
export function createPoller<T>(clock: Clock, ageMsMax: number, read: (actor: Incarnation, last: T | undefined) => Promise<T>): Poller<T> {
  const readings = new WeakMap<Incarnation, Reading<T>>()
  return (actor) => {
    const reading = readings.get(actor) ?? { responds: true, isPending: false, requestedAt: Number.NEGATIVE_INFINITY }
    if (reading.isPending || clock.monotonic() - reading.requestedAt < ageMsMax) return reading
    readings.set(actor, Object.assign(reading, { isPending: true, requestedAt: clock.monotonic() }))
    read(actor, reading.value).then(
      (value) => Object.assign(reading, { value, responds: true, isPending: false }),
      () => Object.assign(reading, { responds: false, isPending: false }),
    )
    return reading
  }
}

export interface Traffic extends ActorHealth {
  readonly at: number
  /** Messages per second since the reading before, by sender. */
  readonly inflow: Readonly<Record<string, number>>
}

export function createTrafficPoller(clock: Clock): Poller<Traffic> {
  return createPoller<Traffic>(clock, 900, async (actor, last) => {
    const health = await actor.health()
    const at = clock.monotonic()
    const rate = (sender: string, count: number) => (last ? ((count - (last.handledFrom[sender] ?? 0)) * 1000) / (at - last.at || 1) : 0)
    return {
      ...health,
      at,
      inflow: Object.fromEntries(Object.entries(health.handledFrom).map(([sender, count]) => [sender, rate(sender, count)])),
    }
  })
}
