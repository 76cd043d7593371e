/**
 * Divides the server's seats among priority levels. Each level gets its nominal share, and borrows idle seats from others according to its
 * demand (apiserver/pkg/util/flowcontrol/conc_alloc.go).
 */
import type { PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.js'

export interface LevelLimits {
  readonly nominal: number
  /** The seats that remain if all lendable ones are lent. */
  readonly min: number
  readonly max: number
}

/** Returns the limits by level name, in the order of `levels`. */
export function nominalLimits(levels: readonly PriorityLevelConfiguration[], total: number): Map<string, LevelLimits> {
  const sharesOf = ({ spec }: PriorityLevelConfiguration): number =>
    (spec?.type === 'Exempt' ? spec.exempt?.nominalConcurrencyShares : spec?.limited?.nominalConcurrencyShares) ?? 0
  const sum = Math.max(
    1,
    levels.reduce((shares, level) => shares + sharesOf(level), 0),
  )
  return new Map(
    levels.map((level) => {
      const { spec } = level
      const nominal = Math.ceil((total * sharesOf(level)) / sum)
      const lendable = Math.round(
        (nominal * ((spec?.type === 'Exempt' ? spec.exempt?.lendablePercent : spec?.limited?.lendablePercent) ?? 0)) / 100,
      )
      const percent = spec?.limited?.borrowingLimitPercent
      const borrowing = percent === undefined || percent === null ? total : Math.round((nominal * percent) / 100)
      return [level.metadata?.name ?? '', { nominal, min: nominal - lendable, max: Math.min(total, nominal + borrowing) }]
    }),
  )
}

/** Computes each level's seats for the next period: proportional to its peak demand in the last period, within its bounds. */
export function currentLimits(
  limits: ReadonlyMap<string, LevelLimits>,
  demand: ReadonlyMap<string, number>,
  total: number,
): Map<string, number> {
  const levels = [...limits].map(([name, { nominal, min, max }]) => {
    const wanted = demand.get(name) ?? 0
    const least = Math.max(min, Math.min(nominal, wanted))
    return { name, least, most: Math.max(max, least), target: Math.max(least, wanted, 1e-3) }
  })
  const at = (fraction: number) => levels.map(({ least, most, target }) => Math.min(most, Math.max(least, target * fraction)))
  const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
  let low = 0
  let high = total / 1e-3
  // The total grows with the fraction, so bisect for the fraction that uses all seats.
  for (let i = 0; i < 60; i++) {
    const middle = (low + high) / 2
    if (sum(at(middle)) > total) high = middle
    else low = middle
  }
  const seats = at(low)
  return new Map(levels.map(({ name }, i) => [name, Math.max(1, Math.round(seats[i] ?? 1))]))
}
